using Synod.Paxos;
using Synod.Registers.Deletion;

namespace Synod.Registers.Tests.Core;

public sealed class HorizonRuleTests
{
    private static readonly NodeId Peer = new(2);

    private readonly AcceptorBench _bench = new();

    private Horizons Horizons => _bench.Acceptor.Horizons;

    /// <summary>Each packet repeats them, and each rise aborts the watches of missing registers.</summary>
    [Fact]
    public void Known_and_lower_horizons_of_a_peer_are_no_rise()
    {
        Horizons.Take(Peer, 1, new HorizonState(Own: 9, Common: 4));
        var rises = Horizons.Rises;

        Horizons.Take(Peer, 1, new HorizonState(Own: 9, Common: 4));
        Horizons.Take(Peer, 1, new HorizonState(Own: 8, Common: 3));

        Assert.Equal((2, 2), (rises, Horizons.Rises));
        Assert.Equal((9UL, 9UL, 4UL), (Horizons.Of(Peer, 1), Horizons.Highest, Horizons.State.Common));
    }

    /// <summary>Otherwise one pass would follow the other without a pause.</summary>
    [Fact]
    public void A_horizon_is_wanted_only_until_it_is_reached_or_abandoned()
    {
        Horizons.Want(9);
        Horizons.Want(5);
        Assert.Equal(9UL, Horizons.Wanted);

        Horizons.RaiseOwn(9);
        Assert.Equal(0UL, Horizons.Wanted);

        Horizons.Want(12);
        Horizons.Abandon();
        Assert.Equal(0UL, Horizons.Wanted);
    }

    [Fact]
    public void Peers_learn_of_a_horizon_only_when_it_is_durable()
    {
        Horizons.RaiseOwn(9);
        Assert.Equal((false, 0UL), (Horizons.TryTakeRaised(), Horizons.State.Own));

        _bench.Persist();

        Assert.Equal((true, 9UL, 1), (Horizons.TryTakeRaised(), Horizons.State.Own, Horizons.Rises));
        Assert.False(Horizons.TryTakeRaised());
    }

    [Theory]
    [InlineData(0, 9, false)]
    [InlineData(9, 9, true)]
    [InlineData(10, 9, false)]
    [InlineData(4, 0, true)]
    [InlineData(5, 0, false)]
    public void A_value_is_dead_up_to_the_horizon_of_its_acceptor_or_the_common_one(
        ulong round, ulong horizon, bool isDead)
    {
        Horizons.RaiseCommon(4);

        Assert.Equal(isDead, Horizons.IsDead(new Ballot(round, Peer, 1), horizon));
    }

    [Fact]
    public void The_horizon_of_a_former_directory_is_forgotten()
    {
        Horizons.Take(Peer, 1, new HorizonState(9, 0));
        Horizons.Take(new NodeId(4), 1, new HorizonState(9, 0));

        Horizons.KeepOnly(Configuration.OfMajority(3));

        Assert.Equal((9UL, 0UL, 0UL), (Horizons.Of(Peer, 1), Horizons.Of(Peer, 2), Horizons.Of(new NodeId(4), 1)));
    }
}
