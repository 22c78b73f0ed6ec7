using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// Compares versions for a sorted read. Equal versions are ordered by key, so the result does not depend on the sort
/// algorithm.
/// </summary>
internal readonly struct VersionOrder(KeySpace space, SortTarget target, bool descending) : IComparer<uint>
{
    /// <inheritdoc/>
    public int Compare(uint left, uint right)
    {
        ref var one = ref space.Versions[left];
        ref var other = ref space.Versions[right];
        var order = target switch
        {
            SortTarget.Version => NumbersOf(in one).Version.CompareTo(NumbersOf(in other).Version),
            SortTarget.CreateRevision => NumbersOf(in one).CreateRevision.CompareTo(NumbersOf(in other).CreateRevision),
            SortTarget.ModRevision => one.ModRevision.CompareTo(other.ModRevision),
            SortTarget.Value => space.Values.Of(in one).SequenceCompareTo(space.Values.Of(in other)),
            _ => 0,
        };
        if (order != 0)
        {
            return descending ? -order : order;
        }
        return space.Bytes[one.Key].SequenceCompareTo(space.Bytes[other.Key]);
    }

    private VersionNumbers NumbersOf(in VersionRecord record) => space.Versions.NumbersOf(in record);
}
