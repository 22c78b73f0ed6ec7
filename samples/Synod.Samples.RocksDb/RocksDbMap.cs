using RocksDbSharp;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

/// <summary>
/// A replicated map whose state is in RocksDB. One record names the state in use, its last slot and its effect sum.
/// Each command writes its entry and this record in one batch, so after a crash they fit together.
/// </summary>
internal sealed class RocksDbMap : IStateMachine, IDisposable
{
    private const ulong CommandsPerSync = 256;
    private const ulong SumFactor = 0x100000001B3;
    private static readonly byte[] ProgressKey = "progress"u8.ToArray();
    private static readonly WriteOptions Synced = new WriteOptions().SetSync(true);
    private static readonly WriteOptions Unsynced = new();

    private readonly MapDatabase _shared;
    private readonly RocksDb _database;
    private readonly ColumnFamilyHandle _entries;
    private readonly ulong _number;
    private Slot _slot;
    private bool _isInUse;

    /// <summary>Opens the map with the state that it has stored.</summary>
    public RocksDbMap(string directory)
    {
        _shared = new MapDatabase(directory);
        _database = _shared.Open();
        if (_database.Get(ProgressKey) is { } bytes)
        {
            var progress = new ByteReader(bytes);
            _number = progress.U64();
            _slot = progress.Slot();
            EffectSum = progress.U64();
        }
        _shared.DropAllExcept(_number); // A state that was being built when the process ended.
        _entries = _shared.EntriesOf(_number);
        _isInUse = true;
        DurableUpTo = _slot;
    }

    /// <summary>Begins an empty state beside the one in use.</summary>
    private RocksDbMap(RocksDbMap present)
    {
        _shared = present._shared;
        _database = _shared.Open();
        _number = present._number + 1;
        _entries = _shared.EntriesOf(_number);
    }

    /// <summary>The number of commands that were applied since the map was opened.</summary>
    public ulong Applied { get; private set; }

    public Slot DurableUpTo { get; private set; }

    public ulong EffectSum { get; private set; }

    public byte FormatVersion => 1;

    public static byte[] Put(string key, string value)
    {
        var command = new ByteWriter();
        command.Bytes(System.Text.Encoding.UTF8.GetBytes(key));
        command.Bytes(System.Text.Encoding.UTF8.GetBytes(value));
        return command.Span.ToArray();
    }

    public string? Get(string key) => _database.Get(key, _entries);

    public int Count()
    {
        var count = 0;
        using var entries = _database.NewIterator(_entries);
        for (entries.SeekToFirst(); entries.Valid(); entries.Next())
        {
            count++;
        }
        return count;
    }

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        Applied++;
        var reader = new ByteReader(command.ToArray());
        var key = reader.Bytes();
        var value = reader.Bytes();
        var isSound = !reader.IsBad && reader.IsAtEnd;
        if (isSound)
        {
            using var batch = new WriteBatch();
            batch.Put(key.Span, value.Span, _entries);
            _slot = slot;
            foreach (var part in command)
            {
                EffectSum = unchecked((EffectSum ^ part) * SumFactor);
            }
            Write(batch, isSynced: Applied % CommandsPerSync == 0);
        }
        return wantOutcome ? new Done(isSound) : null;
    }

    public ISnapshotCursor OpenSnapshot()
    {
        // With the snapshot's commands on disk, the next start needs no entry of the snapshot.
        using var batch = new WriteBatch();
        Write(batch, isSynced: true);
        return new Cursor(_database.NewIterator(_entries).SeekToFirst(), _slot, EffectSum);
    }

    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion)
    {
        if (formatVersion != FormatVersion)
        {
            return null;
        }
        return new Builder(new RocksDbMap(this));
    }

    public void Dispose()
    {
        if (!_isInUse)
        {
            _shared.Drop(_number);
        }
        _shared.Close();
    }

    /// <summary>
    /// Writes a batch with the progress. The first one of a new state makes it the state in use, in the same atomic
    /// step.
    /// </summary>
    private void Write(WriteBatch batch, bool isSynced)
    {
        var progress = new ByteWriter();
        progress.U64(_number);
        progress.Slot(_slot);
        progress.U64(EffectSum);
        batch.Put(ProgressKey, progress.Span.ToArray());
        isSynced |= !_isInUse; // Otherwise the old state could be gone after a crash, and the new one not yet in use.
        _database.Write(batch, isSynced ? Synced : Unsynced);
        if (isSynced)
        {
            DurableUpTo = _slot;
        }
        if (!_isInUse)
        {
            _isInUse = true;
            _shared.DropAllExcept(_number);
        }
    }

    /// <summary>Whether the command was sound and has changed the map.</summary>
    internal sealed class Done(bool isSound) : Outcome
    {
        public bool IsSound => isSound;
    }

    /// <summary>
    /// Reads the entries as they were when the iterator was created: RocksDB keeps a snapshot for it.
    /// </summary>
    private sealed class Cursor(Iterator entries, Slot slot, ulong effectSum) : ISnapshotCursor
    {
        public long Written { get; private set; }

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            if (Written == 0)
            {
                into.Slot(slot);
                into.U64(effectSum);
                Written++;
            }
            while (entries.Valid() && into.Length < bytesMax)
            {
                into.Bytes(entries.GetKeySpan());
                into.Bytes(entries.GetValueSpan());
                Written++;
                entries.Next();
            }
            return entries.Valid();
        }

        public void Close() => entries.Dispose();
    }

    private sealed class Builder(RocksDbMap map) : ISnapshotBuilder, IDisposable
    {
        public long Taken { get; private set; }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            var reader = new ByteReader(slice);
            if (Taken == 0)
            {
                map._slot = reader.Slot();
                map.EffectSum = reader.U64();
                Taken++;
            }
            using var batch = new WriteBatch();
            while (!reader.IsAtEnd)
            {
                var key = reader.Bytes();
                var value = reader.Bytes();
                batch.Put(key.Span, value.Span, map._entries);
                Taken++;
            }
            if (reader.IsBad)
            {
                return "the map's snapshot has an incomplete entry";
            }
            map._database.Write(batch, Unsynced);
            return null;
        }

        public IStateMachine? Finish() => Taken > 0 ? map : null;

        public void Dispose() => map.Dispose();
    }
}
