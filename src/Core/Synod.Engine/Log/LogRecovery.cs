using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Engine.Log;

/// <summary>
/// Restores a replica from its journal: its promise, its accepted decrees, and all decrees that are known to be chosen.
/// Chosen decrees are passed on as they are found, so that memory holds only the last ones.
/// </summary>
/// <param name="replica">An empty replica.</param>
/// <param name="output">Its output.</param>
/// <param name="apply">Applies chosen decrees in slot order.</param>
internal sealed class LogRecovery(Replica replica, ReplicaOutput output, Action<LearnedDecree> apply) : IRecordVisitor
{
    private const string WhatToDo =
        " A snapshot file is missing or damaged, or the stored state is, so this node cannot tell what it has applied.";
    private const byte CarryVersion = 2;
    private const byte CarryVersionWithoutSlot = 1;

    /// <summary>Statements of leaders from <see cref="ChosenFile"/>. Set it before the first record.</summary>
    public IReadOnlyList<Chosen> ChosenStatements { get; set; } = [];

    private readonly ByteWriter _payload = new();
    private readonly ByteBlocks _blocks = new();
    private Slot _snapshot;
    private ulong _last;

    /// <inheritdoc/>
    public void VisitCarry(ReadOnlySpan<byte> carry)
    {
        if (carry.Length == 0)
        {
            return;
        }
        var reader = new ByteReader(carry.ToArray());
        var version = reader.U8();
        reader.U64();
        var promised = reader.Ballot();
        TrimmedUpTo = version == CarryVersion ? reader.Slot() : Slot.Zero;
        if (version is not (CarryVersion or CarryVersionWithoutSlot) || reader.IsBad)
        {
            throw new JournalRefusedException(
                null,
                "The journal's carry record was written by another version of Synod. Start that version, or upgrade step by step.");
        }
        replica.RecoverPromise(promised);
        if (replica.ChosenUpTo < TrimmedUpTo)
        {
            throw JournalRefusedException.Damage(
                $"The journal begins after slot {TrimmedUpTo}, and no sound snapshot reaches so far (the best one ends at "
                + $"slot {replica.ChosenUpTo}).{WhatToDo}");
        }
    }

    /// <inheritdoc/>
    public void Visit(in JournalRecord record, ReadOnlySpan<byte> payload)
    {
        if (record.Stream != LogHost.Stream || !TryRead(payload, out var state))
        {
            throw new JournalRefusedException(
                null,
                $"Record {record.Number} of the journal is sound but not known to this version of Synod. Start the version that wrote it.");
        }
        EnterConfigurationOf(record);
        replica.Recover(state, record.Number, output);
        _last = record.Number;
        if (state.Kind == StateRecordKind.Accepted && state.Slot > replica.ChosenUpTo && IsStatedChosen(state))
        {
            replica.RecoverChosen(state.Slot);
        }
        if (state.Kind is StateRecordKind.ChosenUpTo or StateRecordKind.Jumped && replica.ChosenUpTo < state.Slot)
        {
            throw JournalRefusedException.Damage(
                $"Record {record.Number} of the journal says that this node had everything up to slot {state.Slot}, "
                + $"but its snapshots and the journal reach only to slot {replica.ChosenUpTo}.{WhatToDo}");
        }
        foreach (var decree in output.Decrees)
        {
            apply(decree);
        }
        output.Clear();
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> BuildCarry()
    {
        var writer = new ByteWriter(64);
        WriteCarry(writer, replica.Configuration.Number, replica.Promised, TrimmedUpTo);
        return writer.Memory;
    }

    /// <summary>The state begins with a snapshot of this slot; zero if there is none.</summary>
    public void BeginAfter(Slot snapshot, Configuration? configuration = null)
    {
        if (snapshot > Slot.Zero)
        {
            replica.RecoverSnapshot(snapshot, configuration);
            _snapshot = snapshot;
        }
    }

    /// <summary>
    /// Hands the recovered replica to its host, which numbers new records after those that were found.
    /// </summary>
    /// <param name="lastRecord">The journal's last record.</param>
    /// <param name="group">The group that the log belongs to.</param>
    /// <param name="journal">The queues of the journal.</param>
    /// <param name="peers">The links to the other members.</param>
    public LogHost Complete(ulong lastRecord, uint group, JournalMailboxes journal, IPeers peers)
    {
        Check.That(lastRecord >= _last);
        output.ContinueAfter(lastRecord);
        return new LogHost(group, replica, output, journal, peers);
    }

    /// <summary>The slot up to which the journal may be trimmed, because snapshots cover it.</summary>
    public Slot TrimmedUpTo { get; private set; }

    /// <summary>
    /// Reads and checks a record. Its decree is copied only if it comes after the snapshot, because the replica ignores
    /// all others.
    /// </summary>
    private bool TryRead(ReadOnlySpan<byte> payload, out StateRecord state)
    {
        _payload.Clear();
        payload.CopyTo(_payload.Take(payload.Length));
        var isKnown = RecordCodec.TryRead(_payload.Memory, out state);
        var value = state.Slot > _snapshot ? state.Decree.Value.Span : default;
        var copy = _blocks.Take(value.Length);
        value.CopyTo(copy.Span);
        state = state with { Decree = state.Decree with { Value = new Value(copy) } };
        return isKnown;
    }

    private void EnterConfigurationOf(in JournalRecord record)
    {
        if (record.Configuration == replica.NextConfiguration?.Number)
        {
            replica.Reconfigure();
        }
        else if (record.Configuration > (replica.NextConfiguration ?? replica.Configuration).Number)
        {
            throw JournalRefusedException.Damage(
                $"Record {record.Number} of the journal belongs to configuration {record.Configuration}, which "
                + $"neither the snapshots nor the records before it reach.{WhatToDo}");
        }
    }

    private bool IsStatedChosen(in StateRecord accepted)
    {
        for (var i = 0; i < ChosenStatements.Count; i++)
        {
            if (ChosenStatements[i].Ballot == accepted.Ballot && ChosenStatements[i].UpTo >= accepted.Slot)
            {
                return true;
            }
        }
        return false;
    }

    internal static void WriteCarry(ByteWriter writer, ulong configuration, Ballot promised, Slot trimmedUpTo)
    {
        writer.U8(CarryVersion);
        writer.U64(configuration);
        writer.Ballot(promised);
        writer.Slot(trimmedUpTo);
    }
}
