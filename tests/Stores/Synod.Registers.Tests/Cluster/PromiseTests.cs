using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A promise has no record of its own. The ballot mark of the acceptor covers it.</summary>
public sealed class PromiseTests
{
    private static readonly NodeId Proposer = new(1);
    private static readonly NodeId Acceptor = new(2);

    private readonly TestCluster _cluster = new();
    private readonly List<MessageKind> _answers = [];

    public PromiseTests() => _cluster.Network.Passes = (from, _, packet) =>
    {
        if (from == Acceptor)
        {
            _answers.Add((MessageKind)packet.Span[RegisterPacketHeader.Length]);
        }
        return true;
    };

    [Checklist("6")]
    [Fact]
    public void A_promise_waits_for_the_disk_only_if_its_round_is_above_the_mark()
    {
        Assert.Equal(MessageKind.Promise, Prepare("a", 10));
        _cluster.StalledDisks.Add(2);
        Assert.Equal(MessageKind.Promise, Prepare("b", 20));
        Assert.Null(Prepare("c", 1_000_000));
        _cluster.StalledDisks.Clear();
        _cluster.Run(() => _answers.Contains(MessageKind.Promise));
    }

    [Checklist("6")]
    [Fact]
    public void A_promise_is_kept_after_a_loss_of_power()
    {
        Assert.Equal(MessageKind.Promise, Prepare("a", 10));
        Assert.Equal(MessageKind.Promise, Prepare("b", 20));
        Assert.Equal(MessageKind.Promise, Prepare("c", 1_000_000));
        _cluster.Kill(2);
        _cluster.Restart(2);
        Assert.Equal(MessageKind.Nack, Prepare("b", 19));
        Assert.Equal(MessageKind.Nack, Prepare("c", 999_999));
        Assert.Equal(MessageKind.Promise, Prepare("c", 2_000_000));
    }

    [Checklist("6")]
    [Fact]
    public void A_promise_in_a_register_with_a_value_is_kept_after_a_loss_of_power()
    {
        _cluster.Change(1, "key", "set a");
        Assert.Equal(MessageKind.Promise, Prepare("key", 1000));
        _cluster.Kill(2);
        _cluster.Restart(2);
        Assert.Equal(MessageKind.Nack, Prepare("key", 999));
    }

    [Checklist("6")]
    [Fact]
    public void A_condition_is_confirmed_only_when_a_durable_mark_covers_its_round()
    {
        Prepare("a", 10);
        _cluster.StalledDisks.Add(2);
        Assert.Equal(MessageKind.ConditionHolds, AcceptConditionally("b", 20));
        Assert.Null(AcceptConditionally("c", 1_000_000));
        _cluster.Kill(2);
        _cluster.StalledDisks.Clear();
        _cluster.Restart(2);
        Assert.Equal(MessageKind.Nack, AcceptConditionally("b", 19));
    }

    [Checklist("6")]
    [Fact]
    public void A_condition_is_confirmed_only_when_the_former_value_is_durable()
    {
        Prepare("a", 10);
        _cluster.StalledDisks.Add(2);
        Assert.Equal(MessageKind.ConditionHolds, AcceptConditionally("key", 20));
        Assert.Null(AcceptConditionally("key", 30, basis: new Ballot(20, Proposer, 1)));
        _cluster.StalledDisks.Clear();
        _cluster.Run(() => _answers.Contains(MessageKind.ConditionHolds));
    }

    [Fact]
    public void A_condition_is_not_confirmed_below_a_promise()
    {
        Prepare("key", 30);
        AcceptConditionally("key", 20);
        Assert.Equal([MessageKind.Nack], _answers);
    }

    [Fact]
    public void A_repeated_conditional_Accept_is_confirmed_again()
    {
        AcceptConditionally("key", 20);
        Assert.Equal(MessageKind.ConditionHolds, AcceptConditionally("key", 20));
    }

    [Fact]
    public void A_basis_that_is_not_below_its_ballot_is_malformed()
    {
        Assert.Null(AcceptConditionally("key", 20, basis: new Ballot(20, Proposer, 1)));
        Assert.Single(_cluster.Network.Refusals);
    }

    /// <summary>Node 3 refuses the old rounds after its restart, but node 1 has a quorum without it.</summary>
    [Fact]
    public void A_node_that_has_restarted_takes_part_in_changes_again()
    {
        _cluster.Change(3, "mark", "set a");
        _cluster.Change(1, "old", "set a");
        _cluster.Kill(3);
        _cluster.Restart(3);
        _cluster.Change(1, "first", "set a");
        _cluster.Kill(2);
        _cluster.Change(1, "old", "set b");
        _cluster.Change(1, "new", "set b");
        Assert.Equal(0, _cluster[1].Counters.Refusals);
    }

    [Fact]
    public void Many_marks_in_one_turn_do_not_make_a_record_too_large()
    {
        Refuse(Enumerable.Range(1, 40_000).Select(static i => (ulong)i << 17));
        _cluster.Change(1, "key", "set a");
    }

    /// <summary>The refusal names the highest round that is plausible in a new cluster.</summary>
    [Fact]
    public void A_round_that_was_plausible_stays_so_after_a_restart()
    {
        _cluster.Change(1, "first", "set a");
        _cluster.Change(1, "second", "set a");
        Refuse([1UL << 53]);
        _cluster.Change(1, "third", "set a");
        _cluster.Kill(2);
        _cluster.Restart(2);
        _cluster.Kill(3);
        _cluster.Change(1, "third", "set b");
        Assert.Empty(_cluster.Network.Refusals);
    }

    /// <summary>Sends node 1 one packet with refusals that belong to no request.</summary>
    private void Refuse(IEnumerable<ulong> promisedRounds)
    {
        var packet = new ByteWriter();
        new RegisterPacketHeader(_cluster.Configuration.Number, 1).Write(packet);
        foreach (var round in promisedRounds)
        {
            packet.U8((byte)MessageKind.Nack);
            packet.U64(0); // The ticket.
            packet.U64(1);
            packet.Ballot(new Ballot(round, Acceptor, 1));
        }
        _cluster.Network.Forge(Acceptor, Proposer, packet.Span);
        _cluster.Step();
    }

    private MessageKind? Prepare(string key, ulong round) => Ask(MessageKind.Prepare, round, packet =>
    {
        packet.Ballot(Ballot.None);
        packet.Bytes(Encoding.UTF8.GetBytes(key));
    });

    private MessageKind? AcceptConditionally(string key, ulong round, Ballot basis = default) =>
        Ask(MessageKind.ConditionalAccept, round, packet =>
        {
            packet.U64(round + 1); // The next ballot.
            packet.Bytes(Encoding.UTF8.GetBytes(key));
            packet.Bytes(new RegisterContent { Version = round, Payload = "a"u8.ToArray() }.Write().Span);
            packet.Ballot(basis);
        });

    /// <summary>Returns the first message in the last packet of node 2, or null if it sends none.</summary>
    private MessageKind? Ask(MessageKind kind, ulong round, Action<ByteWriter> writeRest)
    {
        _cluster.Step(); // Earlier packets arrive.
        var packet = new ByteWriter();
        new RegisterPacketHeader(_cluster.Configuration.Number, 1).Write(packet);
        packet.U8((byte)kind);
        packet.U64(0); // The ticket.
        packet.U64(round);
        writeRest(packet);
        _cluster.Network.Forge(Proposer, Acceptor, packet.Span);
        _answers.Clear();
        for (var step = 0; step < 10; step++)
        {
            _cluster.Step();
        }
        return _answers.Count == 0 ? null : _answers[^1];
    }
}
