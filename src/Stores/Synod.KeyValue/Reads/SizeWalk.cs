using Synod.Contracts.Index;
using Synod.KeyValue.Access;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>Gets one version of a key. It must not use the store.</summary>
/// <param name="key">The key.</param>
/// <param name="bytes">The length of the key and the value.</param>
/// <param name="isCurrent">Whether an ordinary read returns this version.</param>
internal delegate void SizeVisitor(ReadOnlySpan<byte> key, long bytes, bool isCurrent);

/// <summary>
/// Visits the sizes of all versions of a range in key order, slice by slice. It holds no revision, so it delays no
/// compaction. Each key is seen as it is when the walk reaches it.
/// </summary>
internal sealed class SizeWalk(NameRange range, SizeVisitor visit)
{
    private byte[] _nextKey = range.First;

    /// <summary>The next version of that key, if a slice has ended within its history.</summary>
    private (KeySpace Space, uint Number, long Revision)? _within;

    /// <returns>Whether the walk has ended.</returns>
    public bool Step(KeySpace space, int versionsMax)
    {
        var within = _within;
        _within = null;
        for (var at = space.Index.Seek(_nextKey); at.Leaf != 0; at = Next(space, at))
        {
            var key = space.Index.KeyAt(at);
            if (range.IsPast(key))
            {
                return true;
            }
            var newest = space.Index.Leaf(at.Leaf).Newest[at.Slot];
            var number = within is { } paused && key.SequenceEqual(_nextKey) ? Resume(space, paused, key) : newest;
            within = null;
            for (; number != 0; number = space.Versions[number].Previous)
            {
                ref var version = ref space.Versions[number];
                if (versionsMax-- == 0)
                {
                    _nextKey = key.ToArray();
                    _within = number == newest ? null : (space, number, version.ModRevision);
                    return false;
                }
                visit(key, key.Length + space.Values.LengthOf(in version), number == newest && !version.IsDeleted);
            }
        }
        return true;
    }

    private static KeyPosition Next(KeySpace space, KeyPosition at)
    {
        ref var leaf = ref space.Index.Leaf(at.Leaf);
        return at.Slot + 1 < leaf.Count ? at with { Slot = at.Slot + 1 } : new KeyPosition(leaf.Next, 0, false);
    }

    /// <summary>Returns 0 if a compaction has freed the version, or a snapshot has replaced the store.</summary>
    private static uint Resume(
        KeySpace space, (KeySpace Space, uint Number, long Revision) paused, ReadOnlySpan<byte> key) =>
        paused.Space == space && space.Versions[paused.Number].ModRevision == paused.Revision
        && space.KeyOf(paused.Number).SequenceEqual(key)
            ? paused.Number
            : 0;
}
