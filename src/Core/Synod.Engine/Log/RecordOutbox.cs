using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Log;

/// <summary>
/// Collects the records of each turn in batches, posts them to the journal, and tracks which are durable.
/// </summary>
internal sealed class RecordOutbox(
    uint group, Replica replica, ReplicaOutput output, JournalMailboxes journal, LogCounters counters)
{
    /// <summary>The most batches that wait at the journal: enough that it never waits for the core.</summary>
    private const int BatchesAheadMax = 4;

    /// <summary>
    /// The most batches that wait here. Above it, the core takes no input until the disk has caught up.
    /// </summary>
    private const int UnpostedBatchesMax = 4;

    /// <summary>
    /// The most bytes of records in one turn before the core takes no more input. The last input may exceed it.
    /// </summary>
    private const long TurnRecordBytesMax = 8 << 20;

    /// <summary>The bytes of a record without a value.</summary>
    private const int RecordBytesMin = 96;

    private readonly ByteWriter _record = new();
    private readonly ByteWriter _carry = new(64);
    private readonly List<JournalBatch> _unposted = [];
    private Ballot _carried;
    private Slot _carriedTrim;
    private ulong _oldestUnsyncedRecord;
    private int _recordsCounted;
    private long _bytesCounted;

    /// <summary>When the last turn has begun.</summary>
    private Instant _turnBegan;

    /// <summary>Every record up to this number is durable.</summary>
    public ulong PersistedUpTo { get; private set; } = output.LastRecord;

    /// <summary>When the oldest record that is not durable yet was written.</summary>
    public Instant OldestUnsynced { get; private set; } = Instant.Never;

    /// <summary>Whether there is room for more records, including those of this turn.</summary>
    public bool HasRoom => _unposted.Count <= UnpostedBatchesMax && BytesOfTurn() < TurnRecordBytesMax;

    /// <summary>
    /// A longer step from turn to turn means that the core was busy or had no processor. The rest of that step does not
    /// count as a wait for the disk, because the journal may have got the records only at its end.
    /// </summary>
    public void BeginTurn(Instant now, TimeSpan stepMax)
    {
        var excess = now - _turnBegan - stepMax;
        _turnBegan = now;
        if (excess > TimeSpan.Zero && OldestUnsynced != Instant.Never)
        {
            OldestUnsynced = Instant.Min(OldestUnsynced + excess, now);
        }
    }

    /// <summary>The journal has made the records up to this number durable.</summary>
    public void Persisted(Instant now, ulong upTo)
    {
        Check.That(upTo >= PersistedUpTo);
        PersistedUpTo = upTo;
        if (upTo >= _oldestUnsyncedRecord)
        {
            // The time at which the later records were written is not known. The current time is used, so the reported
            // wait is too short rather than too long.
            OldestUnsynced = upTo >= output.LastRecord ? Instant.Never : now;
            _oldestUnsyncedRecord = output.LastRecord;
        }
    }

    /// <summary>Takes the records of the turn that ends.</summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="trimmedUpTo">Snapshots cover all slots up to here.</param>
    public void Write(Instant now, Slot trimmedUpTo)
    {
        var count = output.Records.Count;
        if (count > 0)
        {
            var number = output.LastRecord - (ulong)count;
            foreach (var record in output.Records)
            {
                number++;
                RecordCodec.Write(_record, record);
                var key = record.Kind is StateRecordKind.Accepted or StateRecordKind.Learned ? record.Slot.Number : 0;
                BatchFor(_record.Length).Add(
                    number, group, LogHost.Stream, replica.Configuration.Number, key, _record.Span);
                _record.Clear();
            }
            counters.RecordsWritten += count;
            if (OldestUnsynced == Instant.Never)
            {
                OldestUnsynced = now;
                _oldestUnsyncedRecord = output.LastRecord;
            }
        }
        KeepCarry(trimmedUpTo);
        PostBatches();
    }

    /// <summary>Ends the turn.</summary>
    public void EndTurn()
    {
        _recordsCounted = 0;
        _bytesCounted = 0;
    }

    /// <summary>The bytes of the records of this turn. Each record is counted once.</summary>
    private long BytesOfTurn()
    {
        for (; _recordsCounted < output.Records.Count; _recordsCounted++)
        {
            _bytesCounted += RecordBytesMin + output.Records[_recordsCounted].Decree.Value.Length;
        }
        return _bytesCounted;
    }

    /// <summary>
    /// Sets the carry of all unposted batches to the present promise. Any of these batches can be the last one of its
    /// segment, and the next segment starts with its carry. The carry can contain a higher promise than the records
    /// before it, but never a lower one.
    /// </summary>
    private void KeepCarry(Slot trimmedUpTo)
    {
        if (replica.Promised == _carried && trimmedUpTo == _carriedTrim)
        {
            return;
        }
        _carried = replica.Promised;
        _carriedTrim = trimmedUpTo;
        _carry.Clear();
        LogRecovery.WriteCarry(_carry, replica.Configuration.Number, _carried, trimmedUpTo);
        if (_unposted.Count == 0)
        {
            _unposted.Add(journal.Rent());
        }
        foreach (var batch in _unposted)
        {
            batch.SetCarry(_carry.Span);
            batch.Trim(group, trimmedUpTo.Number);
        }
    }

    /// <summary>
    /// The batch that is being filled. While the disk is slow, one batch takes the records of many turns. The backlog
    /// is limited in bytes and not in turns, so a leader with a slow disk can continue with the votes of its followers.
    /// </summary>
    private JournalBatch BatchFor(int payloadBytes)
    {
        if (_unposted.Count == 0 || !_unposted[^1].Fits(payloadBytes))
        {
            _unposted.Add(journal.Rent());
        }
        return _unposted[^1];
    }

    private void PostBatches()
    {
        var posted = 0;
        while (posted < _unposted.Count && journal.Batches.Count < BatchesAheadMax &&
            journal.Batches.TryPost(_unposted[posted]))
        {
            posted++;
            counters.BatchesWritten++;
        }
        _unposted.RemoveRange(0, posted);
    }
}
