using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>Says that uploads can have left an owner without its copies.</summary>
/// <param name="Owner">The owner.</param>
/// <param name="Uploader">
/// The member whose uploads may go on without that owner. It is none after the owner has closed the skip.
/// </param>
/// <param name="IsMajor">Whether such a chunk can be on less than a majority of its owners.</param>
internal readonly record struct Skip(NodeId Owner, NodeId Uploader, bool IsMajor) : IComparable<Skip>
{
    public bool IsClosed => Uploader == NodeId.None;

    /// <summary>The skips that must be in the ledger before a chunk counts as stored.</summary>
    /// <param name="owners">The owners of the chunk.</param>
    /// <param name="stored">The holders that have confirmed it, including substitutes.</param>
    /// <param name="uploader">The member that stores it.</param>
    public static List<Skip> NeededFor(IReadOnlyList<NodeId> owners, IEnumerable<NodeId> stored, NodeId uploader)
    {
        var skipped = owners.Except(stored).ToList();
        var isMajor = skipped.Count > Tolerance.SkippedCopiesMax(owners.Count);
        return skipped.ConvertAll(owner => new Skip(owner, uploader, isMajor));
    }

    public int CompareTo(Skip other) =>
        (Owner, Uploader, IsMajor).CompareTo((other.Owner, other.Uploader, other.IsMajor));
}
