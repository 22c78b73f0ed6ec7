using Synod.Contracts.Index;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// A hash over all versions up to a revision, without those that compaction has made obsolete. It covers the key,
/// value, revisions and lease of each version, in key order and newest first. Members with the same revision and
/// compacted revision get the same hash, even if they have not reclaimed the same versions. The hash is computed in
/// parts, so that other requests can run in between.
/// </summary>
/// <param name="revision">The last revision to include; 0 for the current one.</param>
internal sealed class HistoryHash(long revision)
{
    /// <summary>A long value counts as several versions, because it may come from the disk.</summary>
    private const int BytesPerVersion = 512;

    private byte[] _next = [];
    private ulong _sum;
    private bool _hasBegun;

    /// <summary>The last revision that is included. It is set by the first part.</summary>
    public long Revision { get; private set; }

    /// <summary>The compacted revision that the hash includes.</summary>
    public long CompactedRevision { get; private set; }

    /// <summary>The store's revision when the last part was computed.</summary>
    public long StoreRevision { get; private set; }

    /// <summary>Whether the hash is complete.</summary>
    public bool IsWhole { get; private set; }

    /// <summary>The hash.</summary>
    public uint Sum => (uint)(_sum ^ (_sum >> 32));

    /// <summary>Why the hash cannot be computed, or None.</summary>
    public StoreError Error { get; private set; }

    /// <summary>Adds the next part. Starts again if the store was compacted since the last part.</summary>
    internal void Step(KeySpace space, int versionsMax)
    {
        StoreRevision = space.Revision;
        if (!_hasBegun || CompactedRevision != space.CompactedRevision)
        {
            Begin(space);
        }
        var left = versionsMax;
        var position = space.Index.Seek(_next);
        while (Error == StoreError.None && position.Leaf != 0)
        {
            ref var leaf = ref space.Index.Leaf(position.Leaf);
            for (var slot = position.Slot; slot < leaf.Count; slot++)
            {
                if (left <= 0)
                {
                    _next = space.Bytes[leaf.Keys[slot]].ToArray();
                    return;
                }
                left -= 1 + AddKey(space, leaf.Newest[slot]);
            }
            position = new KeyPosition(leaf.Next, 0, false);
        }
        IsWhole = Error == StoreError.None;
    }

    private void Begin(KeySpace space)
    {
        if (!_hasBegun)
        {
            Revision = revision > 0 ? revision : space.Revision;
        }
        _hasBegun = true;
        CompactedRevision = space.CompactedRevision;
        _next = [];
        var hash = new EffectHash(0);
        hash.Add((ulong)CompactedRevision);
        _sum = hash.Sum;
        if (Revision > space.Revision)
        {
            Error = StoreError.FutureRevision;
        }
        else if (Revision < CompactedRevision)
        {
            Error = StoreError.Compacted;
        }
    }

    private int AddKey(KeySpace space, uint number)
    {
        var count = 0;
        var hash = new EffectHash(_sum);
        while (number != 0)
        {
            ref var record = ref space.Versions[number];
            var isOldest = record.ModRevision <= CompactedRevision;
            if (isOldest && record.IsDeleted)
            {
                break; // A member that has reclaimed its old events no longer has this key.
            }
            if (record.ModRevision <= Revision)
            {
                var numbers = space.Versions.NumbersOf(in record);
                hash.Add((ulong)numbers.ModRevision);
                hash.Add((ulong)numbers.CreateRevision);
                hash.Add((ulong)numbers.Version);
                hash.Add((ulong)numbers.Lease);
                hash.Add(space.Bytes[record.Key]);
                hash.Add(record.IsDeleted ? default : space.Values.Of(in record));
                count += 1 + (space.Values.LengthOf(in record) / BytesPerVersion);
            }
            if (isOldest)
            {
                break; // Reads at the compacted revision see this version. The versions before it are obsolete.
            }
            number = record.Previous;
        }
        _sum = hash.Sum;
        return count;
    }
}
