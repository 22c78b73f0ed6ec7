using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <content>
/// Compaction. Each event refers to the version that it superseded. To reclaim everything below a revision, the store
/// therefore walks the oldest events and not all keys. It can do so in small steps. Until then the old versions only
/// take space, because reads below the compacted revision are refused.
/// </content>
internal sealed partial class KeySpace
{
    /// <summary>The most events that <see cref="RevisionThatFrees"/> examines. They take some milliseconds.</summary>
    private const int ExaminedEventsMax = 256 * 1024;

    /// <summary>Whether <see cref="Reclaim"/> can free something now.</summary>
    public bool CanReclaim =>
        Events.First < Events.End && Oldest.ModRevision < Math.Min(CompactedRevision, Pinned);

    /// <summary>
    /// Whether superseded versions are still in memory, because <see cref="Reclaim"/> has not reached them or an open
    /// cursor needs them.
    /// </summary>
    public bool HasWaste => Events.First < Events.End && Oldest.ModRevision < CompactedRevision;

    private ref VersionRecord Oldest => ref Versions[Events[Events.First]];

    /// <summary>
    /// Refuses reads below a revision from now on. Reads and watches at the revision itself stay possible.
    /// </summary>
    public StoreError Compact(long revision)
    {
        if (revision <= CompactedRevision)
        {
            return StoreError.Compacted;
        }
        if (revision > Revision)
        {
            return StoreError.FutureRevision;
        }
        CompactedRevision = revision;
        var hash = new EffectHash(_effectSum);
        hash.Add((ulong)revision);
        _effectSum = hash.Sum;
        return StoreError.None;
    }

    /// <summary>
    /// The lowest revision whose compaction frees this many bytes. It frees less if the history is shorter, or if it
    /// would need very many events.
    /// </summary>
    /// <param name="bytes">The bytes to free.</param>
    /// <param name="countsFiles">Whether values in files count, or only memory.</param>
    public long RevisionThatFrees(long bytes, bool countsFiles)
    {
        var revision = Math.Max(CompactedRevision, 1);
        var end = Math.Min(Events.End, Events.First + ExaminedEventsMax);
        for (var at = Events.First; at < end && bytes > 0; at++)
        {
            ref var record = ref Versions[Events[at]];
            var supersedes = record.Previous != 0 && !Versions[record.Previous].IsDeleted;
            bytes -= sizeof(uint) + (record.IsDeleted ? BytesOf(in record) : 0)
                + (supersedes ? Freed(in Versions[record.Previous]) : 0);
            revision = Math.Max(revision, record.ModRevision);
        }
        return Math.Min(revision + 1, Revision);

        long Freed(in VersionRecord version) =>
            countsFiles ? BytesOf(in version) : VersionTable.SizeOf(in version) + version.Value.Length;
    }

    /// <summary>
    /// The bytes of the keys that the compacted revision itself has deleted. They stay for watchers of that revision.
    /// </summary>
    public long BytesDeletedAtCompaction()
    {
        var bytes = 0L;
        for (var at = Events.First; at < Events.End && Versions[Events[at]].ModRevision <= CompactedRevision; at++)
        {
            ref var record = ref Versions[Events[at]];
            if (record.IsDeleted && record.Previous != 0 && record.ModRevision == CompactedRevision)
            {
                bytes += BytesOf(in record) + BytesOf(in Versions[record.Previous]);
            }
        }
        return bytes;
    }

    /// <summary>Frees the versions that the oldest events superseded.</summary>
    public void Reclaim(int eventsMax)
    {
        for (var count = 0; count < eventsMax && CanReclaim; count++)
        {
            var number = Events[Events.First];
            ref var record = ref Versions[number];
            if (record.Previous != 0)
            {
                Forget(record.Previous);
                record.Previous = 0;
            }
            if (record.IsDeleted)
            {
                ForgetKey(number, record.Key);
            }
            Events.DropFirst();
        }
    }

    private void Forget(uint number)
    {
        Check.That(Versions[number].Previous == 0);
        HistoryBytes -= BytesOf(in Versions[number]);
        Values.Free(number);
        Versions.Free(number);
    }

    /// <summary>
    /// Removes a deleted key. If the key was put again, it stays. The deletion is then the previous version of the
    /// later put, and is freed with the event of that put.
    /// </summary>
    private void ForgetKey(uint deletion, SlabRef key)
    {
        var position = _index.Locate(Bytes[key]);
        Check.That(position.Found);
        if (_index.Leaf(position.Leaf).Newest[position.Slot] != deletion)
        {
            return;
        }
        _index.Remove(position);
        HistoryBytes -= BytesOf(in Versions[deletion]);
        Versions.Free(deletion);
        Bytes.Free(key);
    }
}
