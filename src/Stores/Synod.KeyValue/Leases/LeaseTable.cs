using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using Synod.Contracts.Memory;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>All leases: by id, by the time of their next check, and with their attached keys.</summary>
/// <remarks>
/// A snapshot contains the leases as they are when it begins, because leases have no past revisions to read from later.
/// Attachments are not part of it, because they follow from the keys. The installer reads the leases first (<see
/// cref="ReadFrom"/>) and then the keys. It calls <see cref="AttachKey"/> for the newest version of each existing key
/// that names a lease. The order of the heap and the lists is not part of the snapshot, because no result depends on
/// it.
/// </remarks>
internal sealed class LeaseTable
{
    /// <summary>
    /// Bytes of one lease in a snapshot: id, time to live, checkpoint and slot of the grant, in little-endian order.
    /// </summary>
    public const int RecordBytes = 4 * sizeof(ulong);

    /// <summary>Bytes of one lease in a snapshot of the first format: id, time to live, deadline.</summary>
    private const int FirstRecordBytes = 3 * sizeof(ulong);

    private const int ChunkLog = 8;

    private readonly StructTable<LeaseRecord> _records = new(ChunkLog);
    private readonly LeaseIndex _index;
    private readonly LeaseQueue _queue;
    private readonly LeaseAttachments _attachments;
    private readonly VersionTable _versions;
    private uint _free;

    /// <summary>Creates an empty table.</summary>
    /// <param name="versions">The versions of the keys.</param>
    public LeaseTable(VersionTable versions)
    {
        _versions = versions;
        _index = new LeaseIndex(_records);
        _queue = new LeaseQueue(_records);
        _attachments = new LeaseAttachments(_records, versions);
        Schedule = new LeaseSchedule(this);
    }

    /// <summary>The deadlines of the leases, on the clock of the leader. They are not replicated.</summary>
    public LeaseSchedule Schedule { get; }

    /// <summary>
    /// The ballot of the leader whose clock determines when leases expire; none before the first such leader.
    /// Checkpoints and expiries that were proposed under another ballot have no effect.
    /// </summary>
    public Ballot Leader { get; set; }

    /// <summary>Local: grows by one with each new <see cref="Leader"/>.</summary>
    public int Term { get; set; } = 1;

    public int Count => _queue.Count;

    /// <summary>The record numbers of all leases, in no particular order.</summary>
    public ReadOnlySpan<uint> All => _queue.All;

    /// <summary>The record number of the lease to check first, or 0.</summary>
    public uint First => _queue.First;

    /// <inheritdoc cref="LeaseAttachments.Large"/>
    public ImmutableSortedSet<long> Large => _attachments.Large;

    public ref LeaseRecord this[uint number] => ref _records[number];

    public int Arrays => _records.Arrays + _attachments.Arrays + 2;

    public long AllocatedBytes =>
        _records.AllocatedBytes + _attachments.AllocatedBytes + _index.AllocatedBytes + _queue.AllocatedBytes;

    /// <summary>The record number of a lease, or 0.</summary>
    public uint Find(long id) => _index.Find(id);

    /// <summary>Adds a lease. Its id must not be in use.</summary>
    public void Add(long id, long ttlSeconds, Slot grantedIn, ulong checkpoint = 0)
    {
        Check.That(id != 0 && Find(id) == 0);
        var number = _free != 0 ? _free : _records.Add();
        ref var record = ref _records[number];
        _free = number == _free ? record.NextFree : _free;
        record = new LeaseRecord { Id = id, TtlSeconds = ttlSeconds, GrantedIn = grantedIn, Checkpoint = checkpoint };
        _index.Add(number);
        _queue.Add(number);
        Schedule.Add(number);
    }

    /// <summary>
    /// Clears the leader and the checkpoints. The leader can have renewed leases after the checkpoints or after the
    /// snapshot, so the recorded times may be too short.
    /// </summary>
    public void ForgetLeader()
    {
        Leader = Ballot.None;
        foreach (var number in All)
        {
            _records[number].Checkpoint = 0;
        }
    }

    /// <summary>
    /// Sets the deadline on the clock of data directory format 1. It no longer counts once a leader has called <see
    /// cref="LeaseSchedule.Restart"/>.
    /// </summary>
    public void SetFirstFormatDeadline(uint number, ulong deadline)
    {
        ref var record = ref _records[number];
        (record.Deadline, record.NextDue) = (deadline, deadline);
        Moved(number);
    }

    /// <summary>Updates the queue after the time of a lease's next check has changed.</summary>
    public void Moved(uint number) => _queue.Moved(number);

    /// <summary>Removes a lease. No key may be attached to it.</summary>
    public void Remove(uint number)
    {
        Check.That(_records[number].Keys == 0);
        _index.Remove(number);
        _queue.Remove(number);
        _records[number] = new LeaseRecord { NextFree = _free };
        _free = number;
    }

    /// <summary>Updates the attachments after a put.</summary>
    /// <param name="before">The previous version of the key, or 0 if it did not exist.</param>
    /// <param name="now">The new version of the key.</param>
    public void KeyPut(uint before, uint now)
    {
        var lease = _versions.LeaseOf(now);
        var wasAttached = before != 0 && _versions.IsAttached(before);
        if (wasAttached && _versions.LeaseOf(before) == lease)
        {
            _attachments.Move(before, now);
            return;
        }
        if (wasAttached)
        {
            _attachments.Detach(before);
        }
        if (lease != 0)
        {
            AttachKey(now);
        }
    }

    /// <summary>Updates the attachments after a deletion.</summary>
    /// <param name="before">The previous version of the key.</param>
    public void KeyDeleted(uint before)
    {
        if (_versions.IsAttached(before))
        {
            _attachments.Detach(before);
        }
    }

    /// <summary>Attaches a key to the lease that its newest version names.</summary>
    public void AttachKey(uint version)
    {
        var number = Find(_versions.LeaseOf(version));
        Check.That(number != 0);
        _attachments.Attach(number, version);
    }

    /// <summary>Lists the newest versions of a lease's keys, in no particular order.</summary>
    public void ListKeys(uint number, VersionList into, Contracts.CommandPauses pauses) =>
        _attachments.List(number, into, pauses);

    /// <inheritdoc cref="LeaseAttachments.TrueForAll"/>
    public bool TrueForAllKeys(uint number, Predicate<uint> matches) => _attachments.TrueForAll(number, matches);

    /// <summary>Writes all leases for a snapshot.</summary>
    public void WriteTo(IBufferWriter<byte> output)
    {
        foreach (var number in All)
        {
            ref var record = ref _records[number];
            var into = output.GetSpan(RecordBytes);
            BinaryPrimitives.WriteInt64LittleEndian(into, record.Id);
            BinaryPrimitives.WriteInt64LittleEndian(into[sizeof(ulong)..], record.TtlSeconds);
            BinaryPrimitives.WriteUInt64LittleEndian(into[(2 * sizeof(ulong))..], record.Checkpoint);
            BinaryPrimitives.WriteUInt64LittleEndian(into[(3 * sizeof(ulong))..], record.GrantedIn.Number);
            output.Advance(RecordBytes);
        }
    }

    /// <summary>Reads leases from a snapshot, before its keys. It can be called for one part after another.</summary>
    /// <param name="bytes">Complete records.</param>
    /// <param name="isFirstFormat">
    /// Whether the snapshot has the first format. It has deadlines instead of checkpoints and slots.
    /// </param>
    /// <returns>False if a record is invalid. Some leases can have been added by then.</returns>
    public bool ReadFrom(ReadOnlySpan<byte> bytes, bool isFirstFormat = false)
    {
        var recordBytes = isFirstFormat ? FirstRecordBytes : RecordBytes;
        for (; bytes.Length >= recordBytes; bytes = bytes[recordBytes..])
        {
            var id = BinaryPrimitives.ReadInt64LittleEndian(bytes);
            var ttl = BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(ulong)..]);
            var rest = bytes[(2 * sizeof(ulong))..];
            var time = BinaryPrimitives.ReadUInt64LittleEndian(rest);
            var checkpoint = isFirstFormat ? 0 : time;
            var grantedIn = isFirstFormat ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(rest[sizeof(ulong)..]);
            if (id == 0 || Find(id) != 0 || Count >= LeaseLimits.LeasesMax
                || ttl is < LeaseLimits.TtlSecondsMin or > LeaseLimits.TtlSecondsMax
                || checkpoint > LeaseSchedule.FullTime(ttl))
            {
                return false;
            }
            Add(id, ttl, new Slot(grantedIn), checkpoint);
            if (isFirstFormat)
            {
                SetFirstFormatDeadline(Find(id), time);
            }
        }
        return bytes.IsEmpty;
    }
}
