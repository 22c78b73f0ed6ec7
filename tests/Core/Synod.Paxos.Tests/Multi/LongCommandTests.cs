using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>A command whose transfer takes longer than three election timeouts.</summary>
public sealed class LongCommandTests
{
    private static readonly string Command = new('x', 1600);
    private static readonly TimeSpan Transfer = TimeSpan.FromSeconds(3.5);

    private readonly ReplicaCluster _cluster =
        new(3, new ReplicaOptions { BytesPerRetransmitInterval = 100 }) { RereadEvery = 50 };

    [Fact]
    public void It_is_sent_once_and_the_leader_stays()
    {
        var leader = Elect();
        _cluster.Delays = (_, _, kind) => kind == MessageKind.Accept ? Transfer : TimeSpan.Zero;
        _cluster.Propose(leader, Command);
        _cluster.RunUntil(() => _cluster.TextsOf(leader).Length == 1, Transfer * 2);
        Assert.Equal((2, 0), (Count(MessageKind.Accept), Count(MessageKind.Prepare)));
    }

    [Fact]
    public void It_is_sent_again_when_it_is_lost()
    {
        var leader = Elect();
        _cluster.Drops = (_, _, kind) => kind == MessageKind.Accept && Count(kind) <= 2;
        _cluster.Propose(leader, Command);
        _cluster.RunUntil(() => _cluster.TextsOf(leader).Length == 1, Transfer * 2);
        Assert.Equal((4, 0), (Count(MessageKind.Accept), Count(MessageKind.Prepare)));
    }

    [Fact]
    public void The_next_leader_waits_for_the_promise_that_carries_it()
    {
        var leader = Elect();
        _cluster.Drops = (_, to, kind) => kind == MessageKind.Accepted && to == leader;
        _cluster.Delays = (_, _, kind) => kind == MessageKind.Promise ? Transfer : TimeSpan.Zero;
        _cluster.Propose(leader, Command);
        _cluster.Run(TimeSpan.FromMilliseconds(50));
        _cluster.Kill(leader);
        _cluster.RunUntil(() => _cluster.TextsOf((leader + 1) % 3).Length == 1, Transfer * 2);
        Assert.Equal(1, Count(MessageKind.Promise));
    }

    private int Elect()
    {
        _cluster.Run(TimeSpan.FromSeconds(3));
        _cluster.Sent.Clear();
        return Assert.Single(_cluster.Leaders);
    }

    private int Count(MessageKind kind) => _cluster.Sent.Count(sent => sent.Which.Kind == kind);
}
