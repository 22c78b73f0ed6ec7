using System.Globalization;
using RocksDbSharp;

/// <summary>
/// The database of a <see cref="RocksDbMap"/>. Each state has its entries in a column family of its own. Usually there
/// is one. While a snapshot is installed there are two, which share the database.
/// </summary>
internal sealed class MapDatabase
{
    private readonly RocksDb _database;
    private readonly SortedSet<ulong> _states = [];
    private int _users;

    public MapDatabase(string directory)
    {
        var options = new DbOptions().SetCreateIfMissing();
        var families = new ColumnFamilies();
        if (RocksDb.TryListColumnFamilies(options, directory, out var names))
        {
            foreach (var name in names.Where(name => name != ColumnFamilies.DefaultName))
            {
                families.Add(name, new ColumnFamilyOptions());
                _states.Add(ulong.Parse(name, CultureInfo.InvariantCulture));
            }
        }
        // RocksDB writes what it recovers to synced files, so all that is found now survives a crash.
        _database = RocksDb.Open(options, directory, families);
    }

    public RocksDb Open()
    {
        _users++;
        return _database;
    }

    /// <summary>Closes the database when no state uses it any more.</summary>
    public void Close()
    {
        _users--;
        if (_users == 0)
        {
            _database.Dispose();
        }
    }

    public ColumnFamilyHandle EntriesOf(ulong state)
    {
        if (_states.Contains(state))
        {
            return _database.GetColumnFamily(NameOf(state));
        }
        _states.Add(state);
        return _database.CreateColumnFamily(new ColumnFamilyOptions(), NameOf(state));
    }

    public void Drop(ulong state)
    {
        _database.DropColumnFamily(NameOf(state));
        _states.Remove(state);
    }

    public void DropAllExcept(ulong state)
    {
        foreach (var other in _states.Where(other => other != state).ToList())
        {
            Drop(other);
        }
    }

    private static string NameOf(ulong state) => state.ToString(CultureInfo.InvariantCulture);
}
