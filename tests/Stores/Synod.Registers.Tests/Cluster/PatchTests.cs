using Synod.Paxos;
using Synod.Registers.Contents;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A short change of a long register moves its value only to a member that needs it.</summary>
public sealed class PatchTests
{
    private const int ValueBytes = 20_000;

    private static readonly NodeId Third = new(3);

    private readonly TestCluster _cluster = new();

    /// <summary>The receiver of each whole value.</summary>
    private readonly List<NodeId> _moved = [];

    public PatchTests()
    {
        _cluster.Change(1, "key", $"big {ValueBytes}");
        _cluster.Pass(10);
        _cluster.Network.Passes = (_, to, packet) =>
        {
            _moved.AddRange(Enumerable.Repeat(to, packet.Length / ValueBytes));
            return true;
        };
    }

    [Fact]
    public void Changes_through_all_nodes_move_no_value_and_survive_a_power_failure()
    {
        for (var i = 0; i < 9; i++)
        {
            Add(1 + (i % 3), $"{i}");
        }
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Kill(node);
            _cluster.Restart(node);
            Assert.InRange(_cluster[node].Table.ResolvedBytes, 8 * ValueBytes, long.MaxValue);
        }

        AssertAllHold("012345678");
        Assert.Empty(_moved);
    }

    [Fact]
    public void A_transaction_moves_no_value()
    {
        var transaction = new TestChanges("add a", "another", "key");
        _cluster[1].Submit(transaction);
        _cluster.Pass(100);

        AssertAllHold("a");
        Assert.Empty(_moved);
    }

    [Fact]
    public void A_forwarded_change_that_contains_the_payload_does_not_move_it()
    {
        for (var i = 0; i < 6; i++)
        {
            _cluster.Change(1 + (i % 3), "key", $"add {i} {new string('x', ValueBytes)}");
            _cluster.Pass(10);
        }

        Assert.Contains([1, 2, 3], node => _cluster[node].Counters.Forwarded > 0);
        AssertAllHold("012345");
        Assert.Empty(_moved);
    }

    [Fact]
    public void Reads_beside_a_writer_move_no_value()
    {
        var random = new Random(1);
        _cluster.Network.Delay = () => random.Next(2);
        for (var i = 0; i < 30; i++)
        {
            _cluster.Begin(1, "key", "add a");
            _cluster.Pass(i % 2);
            Assert.InRange(_cluster.Read(1 + (i % 3), "key")!.Length - ValueBytes, i, i + 1);
            _cluster.Pass(10);
        }

        Assert.Empty(_moved);
    }

    [Fact]
    public void A_member_that_has_missed_a_change_gets_the_value_once()
    {
        MissChange();
        Add(1, "b");
        Add(1, "c");

        AssertAllHold("abc");
        Assert.Equal([Third], _moved);
    }

    [Fact]
    public void A_member_that_answers_after_several_rounds_gets_the_value_once()
    {
        MissChange();
        _cluster.DelayTurn(3, () =>
        {
            Add(1, "b");
            Add(1, "c");
        });
        _cluster.Pass(10);

        AssertAllHold("abc");
        Assert.Equal([Third], _moved);
    }

    [Fact]
    public void A_member_that_has_missed_a_change_reads_it_without_a_write()
    {
        MissChange();

        Assert.EndsWith("xa", _cluster.Read(3, "key"), StringComparison.Ordinal);
        Assert.Equal(0, _cluster[3].Counters.ReadsWrittenBack);
    }

    private void MissChange()
    {
        _cluster.Network.Isolate(Third);
        Add(1, "a");
        _cluster.Network.Rejoin(Third);
    }

    private void Add(int node, string text)
    {
        _cluster.Change(node, "key", $"add {text}");
        _cluster.Pass(10);
    }

    private void AssertAllHold(string end) => Assert.All([1, 2, 3], node => Assert.Equal(
        Value.FromText(new string('x', ValueBytes) + end).Span,
        ContentHead.PayloadOf(_cluster[node].Table.Find("key"u8).AcceptedValue!.Value.Span)));
}
