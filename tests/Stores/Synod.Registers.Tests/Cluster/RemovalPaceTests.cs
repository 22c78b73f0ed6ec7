using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

public sealed class RemovalPaceTests
{
    private static readonly RegisterOptions Options = new()
    {
        RemoveAfter = TimeSpan.FromMilliseconds(100),
        CatchUpEvery = TimeSpan.FromHours(1),
    };

    private readonly TestCluster _cluster = new(3, Options);

    [Fact]
    public void A_backlog_of_tombstones_is_removed_in_limited_parts()
    {
        const int Keys = 1200;
        const int AttemptsMax = 256;
        ChangeAll(Keys, "set a");
        ChangeAll(Keys, "delete");
        _cluster.Network.Isolate(new NodeId(3));
        _cluster.Pass(400);
        _cluster.Network.Rejoin(new NodeId(3));

        var mostInOneTurn = 0L;
        var removed = 0L;
        _cluster.Run(() =>
        {
            mostInOneTurn = Math.Max(mostInOneTurn, _cluster[1].Counters.Removed - removed);
            removed = _cluster[1].Counters.Removed;
            return _cluster[1].Count == 0;
        });

        Assert.Equal(AttemptsMax, mostInOneTurn);
    }

    /// <summary>A horizon moves the directory to a newer format, and refuses ballots that are in use.</summary>
    [Fact]
    public void Without_a_tombstone_a_lack_of_memory_raises_no_horizon()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Kill(3);
        _cluster[1].BytesMax = 1;

        _cluster.Pass(500);

        Assert.False(_cluster[1].HasStoredHorizons);
    }

    /// <summary>The tombstone must be chosen, and every later quorum must include an acceptor with a horizon.</summary>
    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void A_removal_without_some_voters_needs_a_quorum_of_both_phases(int phase1Size, int phase2Size)
    {
        var quorums = QuorumSystem.Flexible(4, phase1Size, phase2Size);
        var cluster = new TestCluster(4, Options with { WaitingTombstonesMax = 1 }, quorums: quorums);
        cluster.Change(1, "key", "set a");
        cluster.Change(1, "key", "delete");
        cluster.Pass(5);
        cluster.Kill(3);
        cluster.Kill(4);

        cluster.Pass(1000);

        Assert.Equal((1, 1), (cluster[1].Count, cluster[2].Count));
    }

    private void ChangeAll(int keys, string change)
    {
        var changes = Enumerable.Range(0, keys).Select(key => _cluster.Begin(1, $"key{key}", change)).ToList();
        _cluster.Run(() => changes.TrueForAll(static each => each.HasEnded));
        _cluster.Pass(5);
    }
}
