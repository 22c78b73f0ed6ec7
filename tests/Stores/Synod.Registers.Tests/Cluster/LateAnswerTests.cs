using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>An answer says what was true when it was sent, and its request may have ended since.</summary>
public sealed class LateAnswerTests
{
    private const int FirstMessageAt = PacketStart.Bytes + sizeof(ulong) + sizeof(uint);

    private readonly List<(NodeId From, NodeId To, ReadOnlyMemory<byte> Packet)> _held = [];
    private readonly TestCluster _cluster = new(options: new RegisterOptions
    {
        RequestTimeout = TimeSpan.FromMilliseconds(1000),
        ForwardPatience = TimeSpan.FromMilliseconds(600),
    });

    [Fact]
    public void Promises_do_not_show_a_later_request_that_the_register_is_empty()
    {
        Hold((to, _) => to == 1);
        _cluster.Begin(1, "key", "get");
        _cluster.Pass(milliseconds: 10);
        _cluster.Change(2, "key", "set a");
        var later = _cluster.Begin(1, "key", "get");
        _cluster.Pass(milliseconds: 1);
        Deliver();
        _cluster.Run(() => later.HasEnded);
        Assert.Equal("a", later.Outcome);
    }

    [Fact]
    public void A_change_that_found_the_register_empty_does_not_happen_through_its_earlier_attempt()
    {
        Hold((_, kind) => kind == MessageKind.Promise);
        var set = _cluster.Begin(1, "key", "set a");
        _cluster.Pass(milliseconds: 500);
        var replace = _cluster.Begin(1, "key", "replace b");
        // Only node 1 accepts "b". Its next promise waits for that record, so the next phase 1 finds no value.
        _cluster.StalledDisks.Add(1);
        Hold((_, kind) => kind == MessageKind.Accept);
        _cluster.Pass(milliseconds: 300);
        _cluster.Run(() => set.HasEnded);
        Hold((_, _) => false);
        _cluster.Run(() => replace.HasEnded);
        Assert.Equal("", replace.Outcome);
        _cluster.StalledDisks.Clear();
        _cluster.Kill(3);
        Assert.Null(_cluster.Read(1, "key"));
    }

    [Fact]
    public void Forwarding_ends_when_one_change_has_timed_out_and_the_other_is_answered()
    {
        var key = KeyThatNode1Forwards();
        Hold((_, kind) => kind == MessageKind.Outcome);
        _cluster.Begin(1, key, "set a");
        _cluster.Pass(milliseconds: 1);
        var older = _cluster.Begin(1, key, "append b");
        _cluster.Pass(milliseconds: 500);
        var newer = _cluster.Begin(1, key, "append c");
        Deliver();
        Hold((_, kind) => kind == MessageKind.Outcome);
        _cluster.Run(() => older.HasEnded);
        Deliver();
        _cluster.Run(() => newer.HasEnded);
        _cluster.Network.Isolate(new NodeId(1)); // The node takes back what it still regards as forwarded.
        _cluster.Network.Rejoin(new NodeId(1));
        _cluster.Pass(milliseconds: 1);
        Assert.Equal(RegisterFailure.Unknown, older.Failure);
        Assert.Equal("abc", newer.Outcome);
    }

    [Fact]
    public void Reads_and_scans_do_not_take_answers_from_before_a_restart()
    {
        Hold((to, _) => to == 1);
        _cluster[1].Submit(new TestRead("key"));
        _cluster[1].Submit(new TestScan("", "", 10));
        _cluster.Pass(milliseconds: 10);
        _cluster.Kill(1);
        _cluster.Change(2, "key", "set a");
        _cluster.Restart(1);
        var (read, scan) = (new TestRead("key"), new TestScan("", "", 10));
        _cluster[1].Submit(read);
        _cluster[1].Submit(scan);
        _cluster.Pass(milliseconds: 1);
        Deliver();
        _cluster.Run(() => read.HasEnded && scan.HasEnded);
        Assert.Equal("a", read.Text);
        Assert.Equal("key", Assert.Single(scan.Keys!));
    }

    private string KeyThatNode1Forwards() => Enumerable.Range(0, 100).Select(static i => $"key{i}").First(key =>
    {
        Array.ForEach([1, 2, 1], node => _cluster.Change(node, key, "set a"));
        return _cluster[1].Counters.Forwarded > 0;
    });

    /// <summary>Holds packets back, by their receiver and the kind of their first message.</summary>
    private void Hold(Func<uint, MessageKind, bool> isHeld) => _cluster.Network.Passes = (from, to, packet) =>
    {
        if (!isHeld(to.Number, (MessageKind)packet.Span[FirstMessageAt]))
        {
            return true;
        }
        _held.Add((from, to, packet));
        return false;
    };

    private void Deliver()
    {
        _held.ForEach(held => _cluster.Network.Forge(held.From, held.To, held.Packet.Span));
        _held.Clear();
        Hold((_, _) => false);
    }
}
