using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Remote;

/// <summary>
/// Keeps the newest records of objects until others change them. If it is full, it forgets the records that were not
/// used since the last time.
/// </summary>
/// <param name="bytesMax">The most bytes.</param>
internal sealed class RecordCache(long bytesMax)
{
    /// <summary>An estimate of what an entry takes beside its record.</summary>
    private const int EntryBytes = 100;

    private readonly Lock _lock = new();
    private Dictionary<ulong, StoredObject> _recent = [];
    private Dictionary<ulong, StoredObject> _older = [];
    private long _recentBytes;

    /// <summary>Returns the newest record of an object; null if it is not known.</summary>
    public StoredObject? Find(ulong oid)
    {
        lock (_lock)
        {
            if (!_recent.TryGetValue(oid, out var stored) && _older.TryGetValue(oid, out stored))
            {
                Put(oid, stored);
            }
            return stored;
        }
    }

    /// <summary>Adds a record.</summary>
    public void Add(ulong oid, StoredObject stored)
    {
        lock (_lock)
        {
            Put(oid, stored);
        }
    }

    /// <summary>Forgets objects, because they have new records.</summary>
    public void Remove(IReadOnlyList<ulong> oids)
    {
        lock (_lock)
        {
            foreach (var oid in oids)
            {
                _recent.Remove(oid);
                _older.Remove(oid);
            }
        }
    }

    /// <summary>Forgets all objects.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            (_older, _recent, _recentBytes) = ([], [], 0);
        }
    }

    private void Put(ulong oid, StoredObject stored)
    {
        _recent[oid] = stored;
        _recentBytes += stored.Data.Length + EntryBytes;
        if (_recentBytes > bytesMax / 2)
        {
            (_older, _recent, _recentBytes) = (_recent, [], 0);
        }
    }
}
