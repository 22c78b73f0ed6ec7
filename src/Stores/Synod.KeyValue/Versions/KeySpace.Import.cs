using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <content>
/// Import of another product's snapshot. Below the last revision only the newest version of each key is kept, as after
/// a compaction. The changes of the last revision become events, because a compacted store still shows them to
/// watchers.
/// </content>
internal sealed partial class KeySpace
{
    /// <summary>
    /// Imports a put. Puts and deletions must come in the order of revisions, up to <see cref="Revision"/>.
    /// </summary>
    /// <returns>False if the record contradicts the ones before it.</returns>
    public bool ImportPut(in VersionNumbers made, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        AddEffect(in made, key, value);
        if (made.ModRevision < Revision)
        {
            return RemoveImported(key) && InstallKey(in made, key, value);
        }
        var position = _index.Locate(key);
        var before = position.Found ? _index.Leaf(position.Leaf).Newest[position.Slot] : 0;
        var exists = before != 0 && !Versions[before].IsDeleted;
        var follows = made == NumbersOfPut(exists ? before : 0, made.ModRevision, made.Lease);
        return (follows || ReplaceBefore(in made, key, value))
            && InstallEvent(isDelete: false, made.ModRevision, made.Lease, key, value);
    }

    /// <summary>
    /// Imports a deletion. The key can be absent, if a compaction had removed it before the snapshot.
    /// </summary>
    /// <returns>False if the record contradicts the ones before it.</returns>
    public bool ImportDelete(long revision, ReadOnlySpan<byte> key)
    {
        AddEffect(VersionNumbers.OfDeletion(revision), key, default);
        return revision < Revision
            ? RemoveImported(key)
            : FindNow(key) == 0 || InstallEvent(isDelete: true, revision, 0, key, default);
    }

    /// <summary>
    /// Recreates the previous version of a key that was put at the last revision, if a compaction had removed it.
    /// Events take their version and create revision from the previous version. Its value is unknown, so the new value
    /// is used.
    /// </summary>
    private bool ReplaceBefore(in VersionNumbers made, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var isFirst = made.Version == 1;
        if (isFirst != (made.CreateRevision == made.ModRevision) || !RemoveImported(key))
        {
            return false;
        }
        var before = made with
        {
            Version = made.Version - 1,
            ModRevision = made.Version == 2 ? made.CreateRevision : made.ModRevision - 1,
        };
        return isFirst || InstallKey(in before, key, value);
    }

    /// <summary>Removes an imported key. It fails if an event refers to the key.</summary>
    private bool RemoveImported(ReadOnlySpan<byte> key)
    {
        var position = _index.Locate(key);
        if (!position.Found)
        {
            return true;
        }
        var number = _index.Leaf(position.Leaf).Newest[position.Slot];
        if (Versions[number].ModRevision == Revision)
        {
            return false;
        }
        var name = Versions[number].Key;
        _index.SetNewest(position, number, live: false);
        _index.Remove(position);
        Values.Free(number);
        Versions.Free(number);
        Bytes.Free(name);
        return true;
    }
}
