using System.Globalization;
using RocksDbSharp;
using Synod.Objects.Storage;

namespace Synod.Objects.RocksDb;

/// <summary>
/// A map in RocksDB. It does not use RocksDB's own log, because the log of the cluster has all commands: after a crash, the
/// map has the state of its last flush, and the later commands are applied again.
/// </summary>
/// <remarks>
/// Each state has a column family of its own. Usually there is one. While the state of a snapshot is built, there are two.
/// An entry in the default column family names the one in use.
/// </remarks>
public sealed class RocksDbMap : IOrderedMap
{
    private static readonly byte[] InUseKey = "in use"u8.ToArray();
    private static readonly WriteOptions Unlogged = new WriteOptions().DisableWal(1);
    private static readonly FlushOptions Waiting = RocksDbSettings.ForFlush();
    private static readonly WriteOptions Synced = new WriteOptions().SetSync(true);

    private readonly Shared _shared;
    private readonly ulong _state;
    private readonly ColumnFamilyHandle _entries;
    private readonly RocksDbReader _present;
    private bool _isDisposed;

    private RocksDbMap(Shared shared, ulong state)
    {
        (_shared, _state) = (shared, state);
        _entries = shared.Open(state);
        _present = new RocksDbReader(shared.Database, shared.Guard, _entries, null);
    }

    /// <inheritdoc/>
    public bool IsPersistent => true;

    /// <summary>Opens a directory, or creates it.</summary>
    /// <param name="directory">The directory. Nothing else may use it.</param>
    /// <param name="memoryBytes">The memory for blocks of the files, and as much for new entries.</param>
    /// <exception cref="InvalidDataException">The files are damaged. Every other method can throw it too.</exception>
    public static RocksDbMap Open(string directory, long memoryBytes)
    {
        var shared = new Shared(directory, memoryBytes);
        shared.DropClosed();
        return new RocksDbMap(shared, shared.InUse);
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => _present.TryGet(key, out value);

    /// <inheritdoc/>
    public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry) => _present.TryFindFirst(from, out entry);

    /// <inheritdoc/>
    public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key) =>
        _present.TryFindFirstKey(from, out key);

    /// <inheritdoc/>
    public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry) => _present.TryFindLast(upTo, out entry);

    /// <inheritdoc/>
    public void Write(MapChanges changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        using var batch = new WriteBatch();
        foreach (var change in changes.All)
        {
            if (change.IsPrefix)
            {
                var end = EndOf(change.Key);
                batch.DeleteRange(change.Key, (ulong)change.Key.Length, end, (ulong)end.Length, _entries);
            }
            else if (change.Value is { } value)
            {
                batch.Put(change.Key, value.Span, _entries);
            }
            else
            {
                batch.Delete(change.Key, _entries);
            }
        }
        _shared.Guard.Run(() => _shared.Database.Write(batch, Unlogged));
    }

    /// <inheritdoc/>
    public IMapReader Freeze() => OpenReader(_shared.Database.CreateSnapshot());

    /// <inheritdoc/>
    public IMapReader Share() => OpenReader(null);

    /// <inheritdoc/>
    public void Flush() => _shared.Guard.Run(
        () => Native.Instance.rocksdb_flush_cf(_shared.Database.Handle, Waiting.Handle, _entries.Handle));

    /// <inheritdoc/>
    public IOrderedMap CreateEmpty() => new RocksDbMap(_shared, _shared.UnusedState());

    /// <inheritdoc/>
    public void Replace()
    {
        Flush();
        _shared.Database.Put(InUseKey, BitConverter.GetBytes(_state), writeOptions: Synced);
        _shared.InUse = _state;
        _shared.DropClosed();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }
        _isDisposed = true;
        _shared.Close(_state); // RocksDB flushes when it is closed. If it cannot, the log has the commands.
    }

    private RocksDbReader OpenReader(Snapshot? snapshot)
    {
        _shared.Open(_state); // Another thread may read it after this map is closed.
        return new RocksDbReader(_shared.Database, _shared.Guard, _entries, snapshot, () => _shared.Close(_state));
    }

    /// <summary>The first key after all keys with a prefix.</summary>
    private static byte[] EndOf(byte[] prefix)
    {
        var end = prefix.ToArray();
        var last = end.Length - 1;
        while (end[last] == byte.MaxValue)
        {
            last--; // No prefix consists of such bytes only.
        }
        end[last]++;
        return end[..(last + 1)];
    }

    /// <summary>The database, which all states share.</summary>
    private sealed class Shared
    {
        private readonly SortedSet<ulong> _states = [];

        /// <summary>How many maps and frozen readers use each state.</summary>
        private readonly Dictionary<ulong, int> _open = [];

        private readonly Lock _lock = new();

        public Shared(string directory, long memoryBytes)
        {
            Directory.CreateDirectory(directory);
            Guard = new DamageGuard(directory);
            Guard.CheckDirectory();
            var options = RocksDbSettings.ForDatabase();
            FamilyOptions = RocksDbSettings.ForEntries(memoryBytes);
            var families = new ColumnFamilies();
            if (RocksDbSharp.RocksDb.TryListColumnFamilies(options, directory, out var names))
            {
                foreach (var name in names.Where(static name => name != ColumnFamilies.DefaultName))
                {
                    families.Add(name, FamilyOptions);
                    _states.Add(ulong.Parse(name, CultureInfo.InvariantCulture));
                }
            }
            try
            {
                Database = RocksDbSharp.RocksDb.Open(options, directory, families);
                InUse = Database.Get(InUseKey) is { } bytes ? BitConverter.ToUInt64(bytes) : 0;
            }
            catch (RocksDbException error) when (DamageGuard.IsDamage(error))
            {
                Database?.Dispose();
                throw Guard.Describe(error.Message);
            }
        }

        public DamageGuard Guard { get; }

        public RocksDbSharp.RocksDb Database { get; }

        public ulong InUse { get; set; }

        private ColumnFamilyOptions FamilyOptions { get; }

        public ulong UnusedState()
        {
            lock (_lock)
            {
                return _states.Max + 1;
            }
        }

        public ColumnFamilyHandle Open(ulong state)
        {
            lock (_lock)
            {
                _open[state] = _open.GetValueOrDefault(state) + 1;
                return _states.Add(state)
                    ? Database.CreateColumnFamily(FamilyOptions, NameOf(state))
                    : Database.GetColumnFamily(NameOf(state));
            }
        }

        /// <summary>Deletes all states that are neither in use nor open.</summary>
        public void DropClosed()
        {
            lock (_lock)
            {
                foreach (var state in _states.Where(state => state != InUse && !_open.ContainsKey(state)).ToList())
                {
                    Database.DropColumnFamily(NameOf(state));
                    _states.Remove(state);
                }
            }
        }

        /// <summary>Ends one use of a state. The last use of any state closes the database.</summary>
        public void Close(ulong state)
        {
            lock (_lock)
            {
                if (--_open[state] == 0)
                {
                    _open.Remove(state);
                }
                DropClosed();
                if (_open.Count == 0)
                {
                    Database.Dispose();
                }
            }
        }

        private static string NameOf(ulong state) => state.ToString(CultureInfo.InvariantCulture);
    }
}
