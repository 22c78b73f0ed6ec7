using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>
/// A node gets a horizon while it lacks a register whose deletion is still in progress. No removal takes part, so the
/// record of that deletion must stay.
/// </summary>
public sealed class LoneHorizonTests
{
    private static readonly RegisterOptions Options = new()
    {
        RemoveAfter = TimeSpan.FromMilliseconds(800),
        ResendAfter = TimeSpan.FromMilliseconds(20),
        RequestTimeout = TimeSpan.FromSeconds(2),
        CatchUpEvery = TimeSpan.FromHours(1),
        WaitingTombstonesMax = 1,
    };

    private static readonly NodeId First = new(1);
    private static readonly NodeId Second = new(2);
    private static readonly NodeId Third = new(3);

    /// <summary>The second node is the preferred one of this key, so it forwards no change.</summary>
    private static readonly string Key = Enumerable.Range(0, 100).Select(static i => $"key{i}").First(static key =>
        new[] { First, Second, Third }.MaxBy(
            node => SplitMix64.Mix(KeyHash.Of(Encoding.UTF8.GetBytes(key)) ^ node.Number)) == Second);

    private readonly TestCluster _cluster = new(3, Options);

    [Fact]
    public void A_deletion_above_the_horizon_is_not_applied_twice()
    {
        SetWithoutFirst();
        _cluster.Network.Isolate(Third);
        LeaveATombstone(2); // Both nodes now draw the round of their first horizon.
        _cluster.Network.Passes = (_, to, packet) => to != First || !HasValueOfSecond(packet.Span);
        var delete = _cluster.Begin(2, Key, "delete");
        _cluster.Pass(300); // The first node has begun a pass for a horizon, but cannot fetch the tombstone.

        _cluster.Network.Passes = static (from, to, _) => from != Second && to != Second;
        _cluster.Network.Rejoin(Third);
        var between = _cluster.Read(3, Key);
        _cluster.Change(3, Key, "set new");
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => delete.HasEnded);

        AssertOneDeletionAtMost(between, _cluster.Read(3, Key), delete);
    }

    [Fact]
    public void A_chosen_deletion_is_not_applied_again_by_a_node_that_has_not_heard_of_the_horizon()
    {
        SetWithoutFirst();
        var old = ValueOf(3);
        _cluster.Network.Passes = (from, to, _) => to != First && (to != Second || ValueOf(2) == old);
        var delete = _cluster.Begin(2, Key, "delete");
        _cluster.Run(() => ValueOf(2) != old && ValueOf(3) != old);
        string? between = null;
        _cluster.DelayTurn(2, () =>
        {
            _cluster.Network.Isolate(Second);
            _cluster.Network.Passes = static (_, _, _) => true;
            LeaveATombstone(3);
            _cluster.StalledDisks.Add(3); // It answers the pass of the first node, but stores no horizon of its own.
            _cluster.Pass(220);
            _cluster.Kill(3);
            _cluster.StalledDisks.Clear();
            _cluster.Restart(3);
            between = _cluster.Read(3, Key);
            _cluster.Network.Isolate(Second); // Otherwise the next change would wait for that node.
            _cluster.Change(3, Key, "set new");
            _cluster.Kill(1);
        });
        Assert.False(delete.HasEnded);
        _cluster.Network.Rejoin(Second);
        _cluster.Run(() => delete.HasEnded);

        AssertOneDeletionAtMost(between, _cluster.Read(3, Key), delete);
    }

    [Fact]
    public void One_lost_question_gives_a_healthy_cluster_no_horizon()
    {
        var lost = 0;
        var cluster = new TestCluster(3, new RegisterOptions { CatchUpEvery = TimeSpan.FromHours(1) });
        cluster.Change(1, "large", "big 100000");
        cluster[2].BytesMax = 150_000;
        cluster.Change(1, Key, "set a");
        cluster.Change(1, Key, "delete");
        cluster.Network.Passes = (_, to, packet) => to != Third || KindOf(packet) != MessageKind.Query || lost++ > 0;
        cluster.Run(() => cluster[2].Count == 1);

        Assert.NotEqual(0, lost);
        Assert.False(cluster[2].HasStoredHorizons);
    }

    private static void AssertOneDeletionAtMost(string? between, string? last, TestChange delete) => Assert.False(
        between is null && last is null,
        $"One deletion (outcome {delete.Outcome}{delete.Failure}) has removed both the old value and the new one.");

    /// <summary>The kind of the first message after the horizons.</summary>
    private static MessageKind KindOf(ReadOnlyMemory<byte> packet)
    {
        var reader = new ByteReader(packet);
        RegisterPacketHeader.Read(ref reader);
        var kind = (MessageKind)reader.U8();
        if (kind != MessageKind.Horizons)
        {
            return kind;
        }
        reader.U64();
        HorizonState.Read(ref reader);
        return reader.IsAtEnd ? kind : (MessageKind)reader.U8();
    }

    private void SetWithoutFirst()
    {
        _cluster.Pass(50);
        _cluster.Network.Passes = static (_, to, _) => to != First;
        _cluster.Change(3, Key, "set old");
        _cluster.Pass(10);
        _cluster.Network.Passes = static (_, _, _) => true;
    }

    private void LeaveATombstone(int node)
    {
        _cluster.Change(node, "other", "set a");
        _cluster.Change(node, "other", "delete");
        _cluster.Pass(10);
    }

    private Value? ValueOf(int node) => _cluster[node].Table.Find(Encoding.UTF8.GetBytes(Key)).AcceptedValue;

    private bool HasValueOfSecond(ReadOnlySpan<byte> packet) =>
        ValueOf(2) is { } value && packet.IndexOf(value.Span) >= 0;
}
