using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

public sealed class FoundingTests
{
    private static readonly NodeId First = new(1);
    private static readonly MemberList Real = Lists.Founded(2).Grown().Grown().Grown();
    private static readonly MemberList Second = Lists.Founded(2, disks: 100);

    [Fact]
    public void Founders_that_meet_their_grown_cluster_rejoin_it() =>
        Assert.Equal(FoundingVerdict.Rejoin, Founding.Meet(First, Second, Real, hasQuorum: true));

    [Fact]
    public void An_old_member_without_a_quorum_does_not_end_a_restored_cluster() =>
        Assert.Equal(FoundingVerdict.Continue, Founding.Meet(First, Second, Real, hasQuorum: false));

    [Fact]
    public void A_sole_founder_stops_for_a_cluster_without_a_quorum_and_keeps_its_files() => Assert.Equal(
        FoundingVerdict.Stop,
        Founding.Meet(First, Lists.Founded(1, disks: 100), Lists.Founded(1).Grown(), hasQuorum: false));

    [Fact]
    public void Two_clusters_never_give_way_to_each_other()
    {
        MemberList[] real = [Lists.Founded(2), Real], second = [Second, Second.Grown()];
        Assert.All(real.SelectMany(one => second.Select(other => (one, other))), pair => Assert.Contains(
            FoundingVerdict.Continue,
            new[]
            {
                Founding.Meet(First, pair.one, pair.other, true), Founding.Meet(First, pair.other, pair.one, true),
            }));
    }

    [Fact]
    public void Only_the_old_cluster_takes_a_recovered_one_for_its_successor()
    {
        var recovered = (Real with { Origin = 7, Number = Real.Number + 8, Members = [Real.Members[0]] }).Grown();
        Assert.Equal(Real.Members[0], Founding.SurvivorIn(Real, recovered));
        Assert.Null(Founding.SurvivorIn(recovered, Real));
        Assert.Null(Founding.SurvivorIn(Real, Real.Grown()));
        Assert.Null(Founding.SurvivorIn(Second, recovered));
    }

    [Fact]
    public void A_cluster_with_another_id_or_another_address_for_the_founder_is_ignored()
    {
        var moved = Real.With(Real.Members[0] with { PeerUrl = "http://elsewhere:1" });
        Assert.Equal(FoundingVerdict.Continue, Founding.Meet(First, Second, moved, hasQuorum: true));
        Assert.Equal(
            FoundingVerdict.Continue, Founding.Meet(First, Second, Real with { ClusterId = 8 }, hasQuorum: true));
    }
}
