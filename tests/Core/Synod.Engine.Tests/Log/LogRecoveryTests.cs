using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Engine.Tests;

/// <summary>
/// A replica from its journal: what does not fit together is refused, with words that an operator can use.
/// </summary>
public sealed class LogRecoveryTests
{
    private static readonly Ballot B = new(3, new NodeId(2), 1);
    private readonly Replica _replica = new(new NodeId(1), Configuration.OfMajority(3), new ReplicaOptions());
    private readonly ReplicaOutput _output = new();
    private readonly List<LearnedDecree> _applied = [];
    private readonly LogRecovery _recovery;
    private ulong _number;

    public LogRecoveryTests() => _recovery = new LogRecovery(_replica, _output, _applied.Add);

    [Checklist("28")]
    [Fact]
    public void A_chosen_prefix_beyond_snapshot_and_journal_is_refused_with_a_clear_message()
    {
        _replica.RecoverSnapshot(new Slot(5));
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(6), Decree.NoOp));
        Visit(new StateRecord(StateRecordKind.ChosenUpTo, default, new Slot(6), default));
        Assert.Equal(new Slot(6), Assert.Single(_applied).Slot);
        var refused = Assert.Throws<JournalRefusedException>(
            () => Visit(new StateRecord(StateRecordKind.ChosenUpTo, default, new Slot(9), default)));
        Assert.Contains("up to slot 9", refused.Message, StringComparison.Ordinal);
        Assert.Contains("reach only to slot 6", refused.Message, StringComparison.Ordinal);
        Assert.True(refused.IsDamage, refused.Message);
    }

    [Checklist("28")]
    [Fact]
    public void Acceptances_from_before_a_jump_to_a_snapshot_are_never_taken_for_chosen_when_that_snapshot_is_damaged()
    {
        // A leader that was cut off has accepted decrees of its own; others were chosen there, and it jumped over them.
        var loser = new Replica(new NodeId(1), Configuration.OfMajority(3), new ReplicaOptions());
        var written = new ReplicaOutput();
        var now = new Instant(1_000_000_000);
        var from = new Sender(B.Node, B.Incarnation, 1);
        for (var slot = 1UL; slot <= 3; slot++)
        {
            loser.Step(now, from, new Accept(B, new Slot(slot), Decree.NoOp, Slot.Zero), written);
        }
        Assert.True(loser.InstallSnapshot(now, new Slot(3), written));

        // At the next start the snapshot of slot 3 is damaged; the journal is all there is.
        var refused = Assert.Throws<JournalRefusedException>(() =>
        {
            foreach (var record in written.Records)
            {
                Visit(record);
            }
        });
        Assert.Empty(_applied);
        Assert.Contains("slot 3", refused.Message, StringComparison.Ordinal);
        Assert.True(refused.IsDamage, refused.Message);
    }

    [Fact]
    public void A_journal_with_a_jump_goes_on_behind_the_snapshot_that_was_jumped_to()
    {
        _replica.RecoverSnapshot(new Slot(3));
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(2), Decree.NoOp));
        Visit(new StateRecord(StateRecordKind.Jumped, default, new Slot(3), default));
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(4), Decree.NoOp));
        Visit(new StateRecord(StateRecordKind.ChosenUpTo, default, new Slot(4), default));
        Assert.Equal(new Slot(4), Assert.Single(_applied).Slot);
    }

    [Fact]
    public void A_journal_that_begins_behind_all_sound_snapshots_is_refused_with_a_clear_message()
    {
        _replica.RecoverSnapshot(new Slot(5));
        var carry = Carry(trimmedUpTo: new Slot(8));
        var refused = Assert.Throws<JournalRefusedException>(() => _recovery.VisitCarry(carry));
        Assert.Contains("begins after slot 8", refused.Message, StringComparison.Ordinal);
        Assert.Contains("ends at slot 5", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_carry_brings_back_the_promise_and_what_was_let_go_and_is_carried_on()
    {
        _replica.RecoverSnapshot(new Slot(8));
        _recovery.VisitCarry(Carry(trimmedUpTo: new Slot(5)));
        Assert.Equal(B, _replica.Promised);
        Assert.Equal(new Slot(5), _recovery.TrimmedUpTo);
        Assert.Equal(Carry(trimmedUpTo: new Slot(5)), _recovery.BuildCarry().ToArray());
    }

    [Checklist("28")]
    [Fact]
    public void A_leaders_statement_shows_only_what_the_journal_holds_under_its_ballot_to_be_chosen()
    {
        _recovery.ChosenStatements = [new Chosen(B, new Slot(9))];
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(1), Decree.NoOp));
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(2), Decree.NoOp));
        // Accepted under an earlier ballot: another decree may have been chosen here.
        Visit(new StateRecord(StateRecordKind.Accepted, B with { Round = 2 }, new Slot(3), Decree.NoOp));
        Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(4), Decree.NoOp));
        Assert.Equal([new Slot(1), new Slot(2)], _applied.Select(d => d.Slot));
        // Slots 5 to 9 are stated to be chosen too, and the journal has nothing there (CHECKLIST 28).
        Assert.Equal(new Slot(2), _replica.ChosenUpTo);
    }

    [Fact]
    public void A_decree_that_was_chosen_out_of_order_under_an_earlier_ballot_is_shown_after_a_killed_process()
    {
        // Slot 2 is accepted under an earlier ballot and learned to be chosen while slot 1 is missing.
        var earlier = B with { Round = 2 };
        var killed = new Replica(new NodeId(1), Configuration.OfMajority(3), new ReplicaOptions());
        var written = new ReplicaOutput();
        var records = new List<StateRecord>();
        var statements = new List<Chosen>();
        var now = new Instant(1_000_000_000);
        var from = new Sender(B.Node, B.Incarnation, 1);
        void EndTurn()
        {
            killed.Finish(now, 0, written);
            records.AddRange(written.Records);
            statements.AddRange(written.ChosenStatements);
            written.Clear();
        }

        killed.Step(now, from, new Accept(earlier, new Slot(2), Decree.NoOp, Slot.Zero), written);
        killed.Step(now, from, new Learn(new Slot(2), Decree.NoOp, EndsAnswer: true), written);
        EndTurn();
        // The next leader proposes in slot 1 only, and states that both are chosen.
        killed.Step(now, from, new Accept(B, new Slot(1), Decree.NoOp, Slot.Zero), written);
        EndTurn();
        killed.Step(now, from, new Chosen(B, new Slot(2)), written);
        EndTurn();
        Assert.Equal(new Slot(2), killed.ChosenUpTo);

        _recovery.ChosenStatements = statements;
        records.ForEach(record => Visit(record));
        Assert.Equal(new Slot(2), _replica.ChosenUpTo);
    }

    [Fact]
    public void Decrees_after_the_snapshot_keep_their_bytes_while_later_records_are_read()
    {
        _recovery.BeginAfter(new Slot(1));
        foreach (var (slot, text) in new[] { (1UL, "one"), (2UL, "two"), (3UL, "three") })
        {
            var decree = new Decree(DecreeKind.Command, Value.FromText(text));
            Visit(new StateRecord(StateRecordKind.Accepted, B, new Slot(slot), decree));
        }
        Visit(new StateRecord(StateRecordKind.ChosenUpTo, default, new Slot(3), default));
        Assert.Equal(["two", "three"], _applied.Select(learned => learned.Decree.Value.ToString()));
    }

    [Fact]
    public void A_record_that_the_snapshot_covers_still_raises_the_promise_and_allocates_nothing()
    {
        _recovery.BeginAfter(new Slot(5));
        _recovery.ChosenStatements = [new Chosen(B, new Slot(5))];
        var writer = new ByteWriter();
        var decree = new Decree(DecreeKind.Command, Value.FromText("command"));
        RecordCodec.Write(writer, new StateRecord(StateRecordKind.Accepted, B, new Slot(2), decree));
        _recovery.Visit(new JournalRecord(1, 0, LogHost.Stream, 1, 0), writer.Span);
        var before = GC.GetAllocatedBytesForCurrentThread();
        _recovery.Visit(new JournalRecord(2, 0, LogHost.Stream, 1, 0), writer.Span);
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
        Assert.Equal(B, _replica.Promised);
    }

    private static byte[] Carry(Slot trimmedUpTo)
    {
        var writer = new ByteWriter();
        LogRecovery.WriteCarry(writer, 1, B, trimmedUpTo);
        return writer.Span.ToArray();
    }

    private void Visit(in StateRecord state)
    {
        var writer = new ByteWriter();
        RecordCodec.Write(writer, state);
        _recovery.Visit(new JournalRecord(++_number, 0, LogHost.Stream, 1, 0), writer.Span);
    }
}
