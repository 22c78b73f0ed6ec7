using Synod.Contracts.Index;
using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <content>
/// Snapshots. Versions are immutable, so a cursor can write the store at a revision while commands are applied. Only
/// the versions that were readable when the cursor was opened must not be reclaimed.
/// </content>
internal sealed partial class KeySpace
{
    private readonly List<long> _pins = []; // In ascending order.

    /// <summary>The open cursors need the versions from this revision on.</summary>
    private long Pinned => _pins.Count > 0 ? _pins[0] : long.MaxValue;

    /// <summary>The version that was installed last.</summary>
    public uint LastInstalled { get; private set; }

    /// <summary>Keeps all versions that can be read now, until <see cref="Unpin"/>.</summary>
    /// <returns>The compacted revision.</returns>
    public long Pin()
    {
        Check.That(!HasChanged);
        return PinFrom(CompactedRevision);
    }

    /// <summary>Like <see cref="Pin"/>, for a read that can run in a pause.</summary>
    public long PinForRead() => Pauses.IsPaused ? PinFrom(CompactedRevision) : Pin();

    /// <summary>Releases the versions that the events below a revision have superseded.</summary>
    /// <returns>The revision, for <see cref="Unpin"/>.</returns>
    public long MovePin(long from, long to)
    {
        Unpin(from);
        return PinFrom(to);
    }

    /// <summary>Releases the versions of a closed cursor.</summary>
    public void Unpin(long compactedRevision)
    {
        var found = _pins.Remove(compactedRevision);
        Check.That(found);
    }

    /// <summary>Raises the revision and compacts everything before it.</summary>
    public void SkipRevisions(long count)
    {
        Check.That(count >= 0 && !HasChanged);
        if (count > 0)
        {
            Revision = checked(Revision + count);
            var error = Compact(Revision);
            Check.That(error == StoreError.None);
        }
    }

    /// <summary>Adds a count to all revisions above one, and compacts everything before the last.</summary>
    public void MoveRevisions(long above, long count)
    {
        Versions.MoveRevisions(above, count);
        SkipRevisions(count);
    }

    /// <summary>
    /// The last version of a key before a revision, or 0. Adds the number of versions passed to <paramref
    /// name="visits"/>.
    /// </summary>
    public uint Before(uint newest, long revision, ref int visits)
    {
        var number = newest;
        while (number != 0 && Versions[number].ModRevision >= revision)
        {
            number = Versions[number].Previous;
            visits++;
        }
        return number;
    }

    /// <summary>Starts to fill an empty key space from a snapshot.</summary>
    public void InstallHead(long revision, long compactedRevision, ulong effectSum, long firstEvent)
    {
        Check.That(Events.End == 0 && _index.Keys == 0 && Revision == 1);
        Revision = revision;
        CompactedRevision = compactedRevision;
        _effectSum = effectSum;
        Events.StartAt(firstEvent);
    }

    /// <summary>Installs a key as it was just below the compacted revision. Keys must come in key order.</summary>
    /// <returns>False if the record is invalid.</returns>
    public bool InstallKey(in VersionNumbers made, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var position = _index.LocateNearby(key);
        if (position.Found || made.ModRevision >= CompactedRevision || made.Version < 1)
        {
            return false;
        }
        var number = Versions.Add(in made);
        ref var record = ref Versions[number];
        record.Key = Bytes.Store(key);
        Values.Add(number, ref record, value);
        LastInstalled = number;
        _index.Insert(position, record.Key, number);
        return true;
    }

    /// <summary>Installs an event. Events must come in the order of revisions.</summary>
    /// <returns>False if the event is invalid.</returns>
    public bool InstallEvent(
        bool isDelete, long revision, long lease, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var position = _index.LocateNearby(key);
        var newest = position.Found ? _index.Leaf(position.Leaf).Newest[position.Slot] : 0;
        var exists = newest != 0 && !Versions[newest].IsDeleted;
        var inOrder = Events.First == Events.End || Versions[Events[Events.End - 1]].ModRevision <= revision;
        if (!inOrder || revision > Revision || revision < CompactedRevision || (isDelete && !exists))
        {
            return false;
        }
        var number = Versions.Add(
            isDelete ? VersionNumbers.OfDeletion(revision) : NumbersOfPut(exists ? newest : 0, revision, lease));
        ref var record = ref Versions[number];
        record.Previous = newest;
        Values.Add(number, ref record, isDelete ? default : value);
        LastInstalled = number;
        if (newest != 0)
        {
            record.Key = Versions[newest].Key;
            HistoryBytes += (exists ? BytesOf(in Versions[newest]) : 0) + (isDelete ? BytesOf(in record) : 0);
            _index.SetNewest(position, number, live: !isDelete);
        }
        else
        {
            record.Key = Bytes.Store(key);
            _index.Insert(position, record.Key, number);
        }
        Events.Append(number);
        return true;
    }

    /// <summary>Ends the installation: attaches each existing key to its lease.</summary>
    /// <returns>False if a key names a lease that does not exist.</returns>
    public bool EndInstall()
    {
        _firstOfRequest = Events.End;
        var position = _index.Seek(default);
        while (position.Leaf != 0)
        {
            ref var leaf = ref _index.Leaf(position.Leaf);
            for (var slot = position.Slot; slot < leaf.Count; slot++)
            {
                var newest = leaf.Newest[slot];
                var lease = Versions.LeaseOf(newest);
                if (lease != 0 && Leases.Find(lease) == 0)
                {
                    return false;
                }
                if (lease != 0)
                {
                    Leases.AttachKey(newest);
                }
            }
            position = new KeyPosition(leaf.Next, 0, false);
        }
        return true;
    }

    private long PinFrom(long revision)
    {
        _pins.Insert(_pins.FindLastIndex(pin => pin <= revision) + 1, revision);
        return revision;
    }
}
