using Synod.Simulation.Registers;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Worlds of registers drawn from seeds.</summary>
public sealed class RegisterWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Registers_show_nothing_wrong_in_random_worlds() => TestSeeds.RunBatch(StoreWorlds.Registers, output);

    [Fact]
    public void A_running_time_that_recovery_has_discarded_ages_no_key() =>
        Assert.Empty(RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(900101)).Violations);

    /// <summary>The disk is too full for the record of a raised count.</summary>
    [Fact]
    public void A_count_in_a_checkpoint_is_durable() =>
        Assert.Empty(RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(80284622796)).Violations);

    [Theory]
    [InlineData(3)]
    [InlineData(60)]
    public void The_same_seed_gives_the_same_run(ulong seed)
    {
        var one = RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(seed));
        var other = RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(seed));
        Assert.Equal(one.Scheduler.TraceHash, other.Scheduler.TraceHash);
        Assert.Equal(one.Scheduler.Events, other.Scheduler.Events);
    }
}
