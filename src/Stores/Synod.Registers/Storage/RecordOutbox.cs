using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Deletion;
using Synod.Registers.Membership;
using Synod.Storage.Journals;

namespace Synod.Registers.Storage;

/// <summary>
/// Collects the new states of a turn in journal records, posts them to the journal, and tracks which are durable.
/// </summary>
/// <param name="journal">The queues of the journal.</param>
/// <param name="recordBytesMax">A record gets no further state above this size.</param>
/// <param name="lastRecord">The number of the last record in the journal.</param>
/// <param name="carry">The recovered mark, floor and running time.</param>
internal sealed class RecordOutbox(JournalMailboxes journal, int recordBytesMax, ulong lastRecord, RegisterCarry carry)
{
    /// <summary>The journal stream of register states.</summary>
    public const byte Stream = 2;

    /// <summary>The most batches that wait at the journal: enough that it never waits for this actor.</summary>
    private const int BatchesAheadMax = 4;

    /// <summary>The most batches that wait here. Above it, the node takes no input until the disk has caught
    /// up.</summary>
    private const int UnpostedBatchesMax = 4;

    private readonly ByteWriter _record = new();
    private readonly ByteWriter _carryBytes = new(64);
    private readonly List<JournalBatch> _unposted = [];
    private readonly ulong[] _recordOfKey = new ulong[1 << 16];
    private RegisterCarry _carry = carry;
    private RegisterCarry _carried = carry;

    /// <summary>The bytes of all values that were recorded as patches since the start.</summary>
    private long _patchedBytes;

    /// <summary>Every record up to this number is durable.</summary>
    public ulong PersistedUpTo { get; private set; } = lastRecord;

    /// <summary>The number of the last complete record.</summary>
    public ulong LastRecord { get; private set; } = lastRecord;

    /// <summary>Whether the next record has begun.</summary>
    public bool HasOpenRecord => _record.Length > 0;

    /// <summary>The bytes of all complete records since the start.</summary>
    public long Bytes { get; private set; }

    /// <summary>The work to replay all records since the start, in bytes of ordinary records.</summary>
    public long ReplayBytes => Bytes + (_patchedBytes / StateRecordCodec.CopiedPerReplayedByte);

    /// <summary>The number of the configuration in force.</summary>
    public ulong Configuration { get; set; }

    /// <summary>Whether there is room for more records.</summary>
    public bool HasRoom => _unposted.Count <= UnpostedBatchesMax;

    /// <summary>Marks the records up to this number as durable.</summary>
    public void Persisted(ulong upTo)
    {
        Check.That(upTo >= PersistedUpTo && upTo <= LastRecord);
        PersistedUpTo = upTo;
    }

    /// <summary>Records the new state of a register.</summary>
    /// <returns>The number of the record.</returns>
    public ulong Add(ReadOnlySpan<byte> key, ulong hash, in RegisterState state, Patch? patch = null) => Add(
        hash, new RegisterView(key, state.Promised, state.AcceptedBallot, state.AcceptedValue.GetValueOrDefault().Span),
        patch);

    /// <summary>Records the new state of a register. The base of a patch is its last recorded value.</summary>
    /// <returns>The number of the record.</returns>
    public ulong Add(ulong hash, in RegisterView register, Patch? patch = null)
    {
        if (patch is { } difference)
        {
            _patchedBytes += register.Value.Length;
            MakeRoom(register.Key.Length + difference.Pieces.Length);
            StateRecordCodec.WritePatched(_record, register, difference);
        }
        else
        {
            MakeRoom(register.Key.Length + register.Value.Length);
            StateRecordCodec.WriteState(_record, register);
        }
        return _recordOfKey[PlaceOf(hash)] = LastRecord + 1;
    }

    /// <summary>
    /// Records that a register was removed. The floor that replaces its promise must have been added before.
    /// </summary>
    /// <returns>The number of the record.</returns>
    public ulong AddRemoved(ReadOnlySpan<byte> key, ulong hash)
    {
        MakeRoom(key.Length);
        StateRecordCodec.WriteRemoved(_record, key);
        return _recordOfKey[PlaceOf(hash)] = LastRecord + 1;
    }

    /// <summary>Records the ballot mark.</summary>
    /// <returns>The number of the record.</returns>
    public ulong AddMark(ulong mark)
    {
        MakeRoom(0); // Each message of a peer can raise the mark.
        StateRecordCodec.WriteMark(_record, mark);
        _carry = _carry with { Mark = Math.Max(_carry.Mark, mark) };
        return LastRecord + 1;
    }

    /// <summary>Records the floor.</summary>
    /// <returns>The number of the record.</returns>
    public ulong AddFloor(ulong floor)
    {
        StateRecordCodec.WriteFloor(_record, floor);
        _carry = _carry with { Floor = Math.Max(_carry.Floor, floor) };
        return LastRecord + 1;
    }

    /// <summary>What the node must remember about changes of its members.</summary>
    public MembershipState Membership => _carry.Membership;

    /// <summary>Records a change of the members.</summary>
    /// <returns>The number of the record.</returns>
    public ulong AddMembership(in MembershipState state)
    {
        StateRecordCodec.WriteMembership(_record, state);
        _carry = _carry with { Membership = _carry.Membership.Max(state) };
        return LastRecord + 1;
    }

    /// <summary>The recorded horizons, durable or not.</summary>
    public HorizonState Horizons => _carry.Horizons;

    /// <summary>Records higher horizons.</summary>
    /// <returns>The number of the record.</returns>
    public ulong AddHorizons(in HorizonState state)
    {
        MakeRoom(0);
        StateRecordCodec.WriteHorizons(_record, state);
        _carry = _carry with { Horizons = _carry.Horizons.Max(state) };
        return LastRecord + 1;
    }

    /// <summary>Records the running time of the node, in milliseconds.</summary>
    public void AddRunningTime(ulong time)
    {
        if (time > _carry.RunningTime)
        {
            MakeRoom(0);
            StateRecordCodec.WriteRunningTime(_record, time);
            _carry = _carry with { RunningTime = time };
        }
    }

    /// <summary>
    /// Records since when the node knows the time to live of the state that was added last, as a running time that is
    /// rounded up.
    /// </summary>
    public void AddExpiresSince(ulong time)
    {
        StateRecordCodec.WriteExpiresSince(_record, time);
        _carry = _carry with { RunningTime = Math.Max(_carry.RunningTime, time - 1) };
    }

    /// <summary>Allows the journal to delete the records up to this number, because checkpoints contain them.</summary>
    public void Trim(ulong upTo) => _carry = _carry with { TrimmedUpTo = Math.Max(_carry.TrimmedUpTo, upTo) };

    /// <summary>
    /// The state of the key is durable when this record is. Several keys share an entry, so the number can be too high,
    /// but never too low.
    /// </summary>
    public ulong RecordOf(ulong hash) => _recordOfKey[PlaceOf(hash)];

    /// <summary>Ends the turn: passes its records to the journal, unless too many wait there.</summary>
    public void Flush()
    {
        Close();
        KeepCarry();
        var posted = 0;
        while (posted < _unposted.Count && journal.Batches.Count < BatchesAheadMax
            && journal.Batches.TryPost(_unposted[posted]))
        {
            posted++;
        }
        _unposted.RemoveRange(0, posted);
    }

    private int PlaceOf(ulong hash) => (int)(hash % (ulong)_recordOfKey.Length);

    private void MakeRoom(int bytes)
    {
        if (_record.Length + bytes + StateRecordCodec.EntryBytesMax > recordBytesMax)
        {
            Close();
        }
    }

    private void Close()
    {
        if (_record.Length == 0)
        {
            return;
        }
        if (_unposted.Count == 0 || !_unposted[^1].Fits(_record.Length))
        {
            _unposted.Add(journal.Rent());
        }
        LastRecord++;
        // The journal deletes a segment after all keys in it were trimmed. The number of a record is also its key.
        _unposted[^1].Add(LastRecord, 0, Stream, Configuration, LastRecord, _record.Span);
        Bytes += _record.Length;
        _record.Clear();
    }

    /// <summary>
    /// Adds a changed carry to all batches that were not posted yet. Any of them can be the last batch of the current
    /// journal segment, and the next segment begins with the carry of that batch. The carry may include later records,
    /// but it must not miss earlier ones.
    /// </summary>
    private void KeepCarry()
    {
        if (_carry == _carried)
        {
            return;
        }
        _carried = _carry;
        _carryBytes.Clear();
        _carry.Write(_carryBytes);
        if (_unposted.Count == 0)
        {
            _unposted.Add(journal.Rent());
        }
        foreach (var batch in _unposted)
        {
            batch.SetCarry(_carryBytes.Span);
            batch.Trim(0, _carry.TrimmedUpTo);
        }
    }
}
