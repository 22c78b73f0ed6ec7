using Synod.Simulation.Membership;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Worlds whose members change under all faults.</summary>
public sealed class MembershipWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Changes_of_members_show_nothing_wrong() => TestSeeds.RunBatch(LogWorlds.Members, output);

    [Theory]
    [InlineData(265)]
    [InlineData(825)]
    public void A_second_group_ends_with_a_process_that_refuses_to_start(ulong seed) =>
        Assert.Empty(MembershipWorld.Run(seed).Violations);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(631741080268)]
    [InlineData(900000259)]
    [InlineData(900000718)]
    public void Members_catch_up_by_snapshots_of_many_pieces(ulong seed) =>
        Assert.Empty(MembershipWorld.Run(seed).Violations);

    [Fact]
    public void A_late_request_adds_a_member_that_never_starts() =>
        Assert.Empty(MembershipWorld.Run(471597886285).Violations);

    [Fact]
    public void A_member_is_promoted_although_many_decrees_are_chosen_between_its_heartbeats() =>
        Assert.Empty(MembershipWorld.Run(704).Violations);
}
