using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Versions;

/// <summary>
/// Keeps all versions and events that could be read when it was taken, also after a compaction. An answer can then
/// name them by number, and copy them while its client reads. Only the apply actor may read through it.
/// </summary>
internal sealed class VersionHold(KeySpace space)
{
    private KeySpace? _space = space;
    private int _users;

    public long CompactedRevision { get; } = space.PinForRead();

    /// <summary>Whether the store has taken the versions back. The hold cannot be read any more.</summary>
    public bool IsRevoked => _space is null;

    public bool IsUnused => Volatile.Read(ref _users) == 0;

    public KeyValueView KeyOf(uint version, bool withoutValue) =>
        new(_space!, in _space!.Versions[version], withoutValue) { Number = version };

    public EventView EventAt(long position) =>
        new(_space!, in _space!.Versions[_space.Events[position]]) { Position = position };

    public VersionHold AddUser()
    {
        Interlocked.Increment(ref _users);
        return this;
    }

    /// <summary>Each user calls it once, on any thread.</summary>
    public void Release() => Interlocked.Decrement(ref _users);

    public void Revoke()
    {
        _space!.Unpin(CompactedRevision);
        _space = null;
    }
}

/// <summary>The holds of a store. Answers share one for each compacted revision, so there are few.</summary>
internal sealed class VersionHolds(KeySpace space)
{
    private readonly List<VersionHold> _holds = [];

    /// <summary>Returns a hold that the caller must release.</summary>
    public VersionHold Take()
    {
        if (_holds.Count == 0 || _holds[^1].CompactedRevision != space.CompactedRevision)
        {
            _holds.Add(new VersionHold(space));
        }
        return _holds[^1].AddUser();
    }

    /// <summary>Lets the store reclaim the versions of released holds.</summary>
    public void RevokeUnused() => Revoke(static (hold, _) => hold.IsUnused);

    /// <summary>Revokes the holds that keep compacted versions, because writes need their space.</summary>
    public void RevokeCompacted() => Revoke(static (hold, compacted) => hold.CompactedRevision < compacted);

    public void RevokeAll() => Revoke(static (_, _) => true);

    private void Revoke(Func<VersionHold, long, bool> isRevoked)
    {
        for (var index = _holds.Count - 1; index >= 0; index--)
        {
            if (isRevoked(_holds[index], space.CompactedRevision))
            {
                _holds[index].Revoke();
                _holds.RemoveAt(index);
            }
        }
    }
}
