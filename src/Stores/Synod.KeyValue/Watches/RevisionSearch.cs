using Synod.Contracts.Index;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Watches;

/// <summary>
/// Finds the revisions that have changed a range, from the versions of its keys. A watcher of few keys can then skip
/// the rest of the history. The object is reused.
/// </summary>
internal sealed class RevisionSearch
{
    /// <summary>After a successful search: the revision of each event, in ascending order.</summary>
    public List<long> Revisions { get; } = [];

    /// <summary>The versions that the last search has visited.</summary>
    public int Steps { get; private set; }

    /// <returns>False if the versions cannot tell, or if that would take more steps.</returns>
    public bool TryRun(KeySpace space, in WatchRange range, long fromRevision, int stepsMax)
    {
        Revisions.Clear();
        Steps = 0;
        if (fromRevision < space.CompactedRevision)
        {
            return false; // A compaction removes deleted keys from the index.
        }
        var position = space.Index.Seek(range.First.Span);
        while (position.Leaf != 0)
        {
            ref var leaf = ref space.Index.Leaf(position.Leaf);
            if (position.Slot == leaf.Count)
            {
                position = new KeyPosition(leaf.Next, 0, false);
                continue;
            }
            if (!range.Contains(space.Index.KeyAt(position)))
            {
                break;
            }
            if (!TryAddKey(space.Versions, leaf.Newest[position.Slot], fromRevision, stepsMax))
            {
                return false;
            }
            position = position with { Slot = position.Slot + 1 };
        }
        Revisions.Sort();
        return true;
    }

    private bool TryAddKey(VersionTable versions, uint newest, long fromRevision, int stepsMax)
    {
        for (var number = newest; number != 0; number = versions[number].Previous)
        {
            if (Steps >= stepsMax)
            {
                return false;
            }
            Steps++;
            if (versions[number].ModRevision < fromRevision)
            {
                break;
            }
            Revisions.Add(versions[number].ModRevision);
        }
        return true;
    }
}
