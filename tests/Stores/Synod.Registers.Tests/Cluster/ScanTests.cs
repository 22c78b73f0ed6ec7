using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class ScanTests
{
    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_scan_lists_the_keys_of_a_prefix_in_order()
    {
        string[] keys = [.. Enumerable.Range(0, 200).Select(static i => $"b{i:000}")];
        foreach (var key in keys.Reverse().Concat(["a", "b", "c"]))
        {
            _cluster.Change(1 + key.Length % 3, key, "set x");
        }
        Assert.Equal(["b", .. keys], _cluster.Scan(1, "b"));
        Assert.Equal(["a", "b", .. keys, "c"], _cluster.Scan(2, "", 1000));
        Assert.Empty(_cluster.Scan(3, "d"));
    }

    [Fact]
    public void A_scan_in_small_pages_ends_although_the_empty_key_exists()
    {
        foreach (var key in new[] { "", "\0", "a", "a\0", "b" })
        {
            _cluster.Change(1, key, "set x");
        }
        Assert.Equal(["", "\0", "a", "a\0", "b"], _cluster.Scan(2, "", 1));
        Assert.Equal(["a", "a\0"], _cluster.Scan(3, "a", 1));
    }

    [Fact]
    public void A_scan_contains_every_acknowledged_key_although_each_node_has_missed_some()
    {
        var keys = new List<string>();
        for (var missing = 1; missing <= 3; missing++)
        {
            _cluster.Network.Isolate(new NodeId((uint)missing));
            for (var i = 0; i < 20; i++)
            {
                keys.Add($"{i:00}-{missing}");
                _cluster.Change(1 + missing % 3, keys[^1], "set x");
            }
            _cluster.Network.Rejoin(new NodeId((uint)missing));
        }
        keys.Sort(StringComparer.Ordinal);
        for (var node = 1; node <= 3; node++)
        {
            Assert.Equal(keys, _cluster.Scan(node, ""));
        }
    }

    [Fact]
    public void A_deleted_key_is_not_listed_although_one_node_has_missed_the_deletion()
    {
        _cluster.Change(1, "a", "set x");
        _cluster.Change(1, "b", "set x");
        _cluster.Network.Isolate(new NodeId(3));
        Assert.Equal("1", _cluster.Change(1, "a", "delete"));
        _cluster.Network.Rejoin(new NodeId(3));
        for (var node = 1; node <= 3; node++)
        {
            Assert.Equal(["b"], _cluster.Scan(node, ""));
        }
    }

    [Fact]
    public void A_scan_that_meets_an_unfinished_deletion_decides_it()
    {
        _cluster.Network.Isolate(new NodeId(3));
        _cluster.Change(2, "a", "set x");
        _cluster.Network.Rejoin(new NodeId(3));
        // Node 2 proposes a deletion that reaches node 1 alone. Then it is gone.
        _cluster.Network.Isolate(new NodeId(2));
        _cluster.Network.Forge(new NodeId(2), new NodeId(1), Deletion("a"u8));
        _cluster.Step();
        var listed = _cluster.Scan(3, "");
        // The two others know only the value before the deletion, unless the scan has decided it.
        _cluster.Network.Isolate(new NodeId(1));
        _cluster.Network.Rejoin(new NodeId(2));
        _cluster.Network.Isolate(new NodeId(1));
        Assert.Equal(_cluster.Read(2, "a") is null ? [] : ["a"], listed);
    }

    [Fact]
    public void A_scan_lists_a_key_only_if_a_value_of_it_is_chosen()
    {
        _cluster.Change(1, "a", "set x");
        CutOff(3);
        _cluster.Change(1, "a", "delete");
        CutOff(1);
        var unchosen = _cluster.Begin(1, "a", "set y");
        _cluster.Run(() => unchosen.HasEnded);
        Assert.Equal(RegisterFailure.Unknown, unchosen.Failure);
        // Nodes 1 and 3 both have content, but the chosen value is the tombstone.
        CutOff(2);
        var listed = _cluster.Scan(3, "");
        CutOff(1);
        Assert.Equal(_cluster.Read(2, "a") is null ? [] : ["a"], listed);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_scan_asks_the_other_peer_soon_if_one_is_frozen(uint frozen)
    {
        _cluster.Network.Measured = static (_, _) => new LinkDelay { RoundTrip = TimeSpan.FromMilliseconds(1) };
        _cluster.Change(1, "a", "set x");
        _cluster.Pass(milliseconds: 5);
        _cluster.Network.Isolate(new NodeId(frozen), silently: true);
        var began = _cluster.Now;

        Assert.Equal(["a"], _cluster.Scan(1, ""));
        Assert.InRange(_cluster.Now - began, TimeSpan.Zero, new RegisterOptions().ResendAfter / 2);
    }

    private void CutOff(uint node) =>
        _cluster.Network.Passes = (from, to, _) => from.Number != node && to.Number != node;

    private static ReadOnlySpan<byte> Deletion(ReadOnlySpan<byte> key)
    {
        var packet = new ByteWriter();
        new RegisterPacketHeader(1, 1).Write(packet);
        packet.U8((byte)MessageKind.Accept);
        packet.U64(1);
        packet.U64(1000); // The round.
        packet.U64(0);
        packet.Bytes(key);
        packet.Bytes(new RegisterContent { Version = 1001 }.Write().Span);
        return packet.Span;
    }
}
