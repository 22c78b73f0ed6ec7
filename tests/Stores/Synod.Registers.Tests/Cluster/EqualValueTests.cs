using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A repair sends no long value to a member that has it, whatever the ballots of the two copies.</summary>
public sealed class EqualValueTests
{
    private const int ValueBytes = 10_000;

    private readonly TestCluster _cluster = new(3, new RegisterOptions { CatchUpEvery = TimeSpan.FromSeconds(1) });
    private int _moved;

    public EqualValueTests()
    {
        _cluster.Change(1, "key", $"big {ValueBytes}");
        _cluster.Pass(100);
    }

    /// <summary>The Prepare is repeated, and its second promise arrives before the Accept is repeated.</summary>
    [Fact]
    public void A_promise_that_arrives_in_phase_2_does_not_make_the_accept_carry_the_value()
    {
        CountValues();
        _cluster.Network.Delay = static () => 150;
        _cluster.ChangeMembers(1, 2);
        _cluster.CompleteChange();
        Assert.Equal(0, _moved);
    }

    /// <summary>The first round times out after only its proposer has accepted.</summary>
    [Fact]
    public void A_rescan_that_repeats_a_round_moves_no_value()
    {
        var healsAt = _cluster.Now + TimeSpan.FromSeconds(5.1);
        CountValues(kind => kind == MessageKind.AcceptKnown && _cluster.Now < healsAt);
        _cluster.ChangeMembers(1, 2);
        _cluster.CompleteChange();
        Assert.True(_cluster.Now > healsAt);
        Assert.Equal(0, _moved);
    }

    [Fact]
    public void A_member_that_has_missed_only_a_rewrite_does_not_fetch_the_value()
    {
        _cluster.Network.Isolate(new NodeId(3));
        _cluster.ChangeMembers(1, 2, 3);
        _cluster.Run(() => _cluster[1].Membership.IsComplete && _cluster[2].Membership.IsComplete);
        CountValues();
        _cluster.Network.Rejoin(new NodeId(3));
        _cluster.Run(() => _cluster[3].Counters.CaughtUp > 0);
        Assert.Equal(0, _moved);
    }

    [Fact]
    public void A_member_with_another_value_of_the_same_length_fetches_the_newer_one()
    {
        var newer = new string('y', ValueBytes);
        _cluster.Change(1, "key", $"set {new string('x', ValueBytes)}");
        _cluster.Pass(100);
        _cluster.Network.Isolate(new NodeId(3));
        _cluster.Change(1, "key", $"set {newer}");
        _cluster.Network.Rejoin(new NodeId(3));
        _cluster.Run(() => _cluster[3].Counters.CaughtUp > 0);
        Assert.Equal(newer, _cluster.Read(3, "key"));
    }

    private void CountValues(Func<MessageKind, bool>? isLost = null) =>
        _cluster.Network.Passes = (_, _, packet) =>
        {
            _moved += packet.Length / ValueBytes;
            return isLost?.Invoke((MessageKind)packet.Span[RegisterPacketHeader.Length]) != true;
        };
}
