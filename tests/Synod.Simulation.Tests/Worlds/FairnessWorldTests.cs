using Synod.Simulator.Catalog;
using Synod.Simulator.Fairness;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class FairnessWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Each_request_on_a_contended_key_ends_in_time_and_a_holder_keeps_its_lock() =>
        TestSeeds.RunBatch(ApiWorlds.Fairness, output);

    [Fact]
    public void A_transaction_that_waits_for_seconds_behind_another_of_its_node_ends_in_time() =>
        Assert.Empty(new FairnessWorld(661575688526).Run());

    [Fact]
    public void Later_updates_of_a_process_do_not_take_the_turns_of_its_stalled_one() =>
        Assert.Empty(new FairnessWorld(299607950481).Run());

    [Fact]
    public void Plain_commands_of_distant_members_end_the_transaction_of_a_frozen_one() =>
        Assert.Empty(new FairnessWorld(7000868).Run());

    [Theory]
    [InlineData(7000826)]
    [InlineData(8000859)]
    [InlineData(8004350)]
    [InlineData(8005346)]
    [InlineData(20000252)]
    [InlineData(20002109)]
    [InlineData(20005760)]
    [InlineData(21006306)]
    [InlineData(21008624)]
    [InlineData(22000382)]
    [InlineData(23004681)]
    [InlineData(23005229)]
    [InlineData(24002657)]
    [InlineData(24003740)]
    [InlineData(24008195)]
    public void Requests_of_several_steps_end_in_time_on_slow_links(ulong seed) =>
        Assert.Empty(new FairnessWorld(seed).Run());
}
