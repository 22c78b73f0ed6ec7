using System.Globalization;
using Synod.Objects.RocksDb.Native;
using Synod.Objects.Storage;
using Synod.Primitives;

namespace Synod.Objects.RocksDb;

/// <summary>
/// A map in RocksDB. It does not use RocksDB's own log, because the log of the cluster has all commands: after a crash, the
/// map has the state of its last flush, and the later commands are applied again.
/// </summary>
/// <remarks>
/// Each state has a column family of its own. Usually there is one. While the state of a snapshot is built, there are two.
/// An entry in the default column family names the one in use.
/// </remarks>
internal sealed class RocksDbMap : IOrderedMap
{
    /// <summary>The most files that a map keeps open by default.</summary>
    public const int OpenFilesDefault = 576;

    private static readonly byte[] InUseKey = "in use"u8.ToArray();
    private static readonly RocksDbHandle Unlogged = RocksDbSettings.ForWrites(isSynced: false);
    private static readonly RocksDbHandle Synced = RocksDbSettings.ForWrites(isSynced: true);
    private static readonly RocksDbHandle Waiting = RocksDbSettings.ForFlush();

    private readonly Shared _shared;
    private readonly ulong _state;
    private readonly RocksDbHandle _entries;
    private readonly RocksDbReader _present;

    private RocksDbMap(Shared shared, ulong state)
    {
        (_shared, _state) = (shared, state);
        _entries = shared.Open(state);
        _present = new RocksDbReader(
            shared.Database, shared.Guard, _entries, isFrozen: false, () => shared.Close(state));
    }

    /// <inheritdoc/>
    public bool IsPersistent => true;

    /// <summary>Opens a directory, or creates it.</summary>
    /// <param name="directory">The directory. Nothing else may use it.</param>
    /// <param name="memoryBytes">The memory for blocks of the files, and as much for new entries.</param>
    /// <exception cref="InvalidDataException">The files are damaged. Every other method can throw it too.</exception>
    public static RocksDbMap Open(string directory, long memoryBytes) => Open(directory, memoryBytes, OpenFilesDefault);

    /// <summary>Opens a directory, or creates it, and keeps about this many of its files open at most.</summary>
    public static RocksDbMap Open(string directory, long memoryBytes, int openFiles) =>
        HeldFiles.Retry(() => OpenOnce(directory, memoryBytes, openFiles)); // RocksDB repeats no refused rename.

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
        _shared.Guard.Run(() => _shared.Database.Write(_entries, Unlogged, changes));
    }

    /// <inheritdoc/>
    public IMapReader Freeze() => OpenReader(isFrozen: true);

    /// <inheritdoc/>
    public IMapReader Share() => OpenReader(isFrozen: false);

    /// <inheritdoc/>
    public void Flush() => _shared.Guard.Run(() => _shared.Database.Flush(_entries, Waiting));

    /// <inheritdoc/>
    public IOrderedMap CreateEmpty() => new RocksDbMap(_shared, _shared.UnusedState());

    /// <inheritdoc/>
    public void Replace()
    {
        Flush();
        var changes = new MapChanges();
        changes.Put(InUseKey, BitConverter.GetBytes(_state));
        _shared.Database.Write(_shared.Default, Synced, changes);
        _shared.InUse = _state;
        _shared.DropClosed();
    }

    /// <summary>RocksDB flushes when it is closed. If it cannot, the log has the commands.</summary>
    public void Dispose() => _present.Dispose();

    private static RocksDbMap OpenOnce(string directory, long memoryBytes, int openFiles)
    {
        var shared = new Shared(directory, memoryBytes, openFiles);
        try
        {
            shared.DropClosed();
            return new RocksDbMap(shared, shared.InUse);
        }
        catch
        {
            shared.Database.Dispose(); // Otherwise the directory stays locked.
            throw;
        }
    }

    private RocksDbReader OpenReader(bool isFrozen)
    {
        _shared.Open(_state); // Another thread may read it after this map is closed.
        return new RocksDbReader(_shared.Database, _shared.Guard, _entries, isFrozen, () => _shared.Close(_state));
    }

    /// <summary>The database, which all states share.</summary>
    private sealed class Shared
    {
        private readonly SortedSet<ulong> _states = [];

        /// <summary>How many maps and frozen readers use each state.</summary>
        private readonly Dictionary<ulong, int> _open = [];

        private readonly Lock _lock = new();

        public Shared(string directory, long memoryBytes, int openFiles)
        {
            Directory.CreateDirectory(directory);
            Guard = new DamageGuard(directory);
            Guard.CheckDirectory();
            using var options = RocksDbSettings.ForDatabase(openFiles);
            FamilyOptions = RocksDbSettings.ForEntries(memoryBytes);
            try
            {
                Database = new Database(directory, options, FamilyOptions);
                Default = Database.Families[Database.DefaultFamily];
                using var present = Database.CreateReadOptions(isFrozen: false);
                InUse = Database.Get(Default, present, InUseKey) is { } bytes ? BitConverter.ToUInt64(bytes) : 0;
            }
            catch (RocksDbException error)
            {
                Database?.Dispose();
                if (DamageGuard.IsDamage(error))
                {
                    throw Guard.Describe(error.Message);
                }
                throw;
            }
            _states.UnionWith(Database.Families.Keys
                .Where(static name => name != Database.DefaultFamily)
                .Select(static name => ulong.Parse(name, CultureInfo.InvariantCulture)));
        }

        public DamageGuard Guard { get; }

        public Database Database { get; }

        public RocksDbHandle Default { get; }

        public ulong InUse { get; set; }

        private RocksDbHandle FamilyOptions { get; }

        public ulong UnusedState()
        {
            lock (_lock)
            {
                return _states.Max + 1;
            }
        }

        public RocksDbHandle Open(ulong state)
        {
            lock (_lock)
            {
                var family = _states.Contains(state)
                    ? Database.Families[NameOf(state)]
                    : Database.CreateFamily(NameOf(state), FamilyOptions);
                _states.Add(state); // Only now, because a failed call must not keep the database open.
                _open[state] = _open.GetValueOrDefault(state) + 1;
                return family;
            }
        }

        /// <summary>Deletes all states that are neither in use nor open.</summary>
        public void DropClosed()
        {
            lock (_lock)
            {
                foreach (var state in _states.Where(state => state != InUse && !_open.ContainsKey(state)).ToList())
                {
                    Database.DropFamily(NameOf(state));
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
                try
                {
                    DropClosed();
                }
                catch (RocksDbException)
                {
                    // The database must close nevertheless. The next start deletes the states, or reports the error.
                }
                if (_open.Count == 0)
                {
                    Database.Dispose();
                    FamilyOptions.Dispose();
                }
            }
        }

        private static string NameOf(ulong state) => state.ToString(CultureInfo.InvariantCulture);
    }
}
