using System.Collections.Immutable;
using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>
/// What the cluster knows about the copies of its chunks, with the pure rules that change it. It lies in one register,
/// and <see cref="Tolerance"/> computes the status from it. docs/internals/algorithms/placement-of-chunks.md has the
/// argument.
/// </summary>
/// <remarks>
/// A version is <i>settled</i> when each of its readers has read it, or has lost the lease on the earlier versions.
/// </remarks>
internal sealed record CopyLedger
{
    public static CopyLedger Empty { get; } = new();

    /// <summary>The origin of the list of members. After a recovery, an earlier ledger says nothing.</summary>
    public ulong Origin { get; init; }

    /// <summary>Counts the versions.</summary>
    public ulong Number { get; init; }

    /// <summary>
    /// The last version that has voided the confirmations of running stores. A store counts only within one epoch.
    /// </summary>
    public ulong Epoch { get; init; }

    /// <summary>The last version that has voided all checks. A check counts only if it began later.</summary>
    public ulong ChecksFrom { get; init; }

    /// <summary>The newest list of members with which a reader has registered.</summary>
    public ulong Roll { get; init; }

    /// <summary>The number of the layout that uploads and checks use; 0 for none.</summary>
    public ulong Layout { get; init; }

    /// <summary>The owners of each chunk in that layout.</summary>
    public int Copies { get; init; }

    /// <summary>The copies of each chunk among the keepers, unless some of these are doubted or skipped.</summary>
    public int Assured { get; init; }

    /// <summary>
    /// Whether uploads can have left out copies without a skip. Content can be older than its ledger, so this holds
    /// until all members have answered together.
    /// </summary>
    public bool HasUnknownSkips { get; init; } = true;

    /// <summary>The members that may hold a lease on the ledger.</summary>
    public ImmutableSortedSet<NodeId> Readers { get; init; } = [];

    /// <summary>The members with a share in the layout.</summary>
    public ImmutableSortedSet<NodeId> Holders { get; init; } = [];

    /// <summary>The holders whose running process has checked that it has its share, except for the skips.</summary>
    public ImmutableSortedSet<NodeId> Complete { get; init; } = [];

    /// <summary>
    /// The holders that have been complete in this layout, also if they have restarted since. The status ignores them.
    /// They let a move go on although there is no moment in which all holders are complete.
    /// </summary>
    public ImmutableSortedSet<NodeId> OnceComplete { get; init; } = [];

    /// <summary>The holders of all layouts since every holder was last complete.</summary>
    public ImmutableSortedSet<NodeId> Keepers { get; init; } = [];

    /// <summary>The keepers that have since then restarted or lost a chunk. Their old shares can be gone.</summary>
    public ImmutableSortedSet<NodeId> Doubted { get; init; } = [];

    /// <summary>The keepers that uploads have skipped under the earlier ones of these layouts.</summary>
    public ImmutableSortedSet<NodeId> SkippedEarlier { get; init; } = [];

    public ImmutableSortedSet<Skip> Skips { get; init; } = [];

    public bool IsConsistent => Epoch <= Number && ChecksFrom <= Epoch && Assured <= Copies && Copies <= Holders.Count
        && Complete.IsSubsetOf(OnceComplete) && OnceComplete.IsSubsetOf(Holders) && Holders.IsSubsetOf(Keepers)
        && Doubted.IsSubsetOf(Keepers) && SkippedEarlier.IsSubsetOf(Keepers)
        && Skips.All(skip => Holders.Contains(skip.Owner));

    public bool WasCompleteUnder(ulong layout, NodeId holder) => layout == Layout && OnceComplete.Contains(holder);

    /// <summary>Whether that version, or one between it and this one, can have a layout with more copies.</summary>
    /// <param name="earlier">Null stands for all earlier versions.</param>
    public bool MayHaveFewerCopiesThan(CopyLedger? earlier) =>
        earlier is null || Layout > earlier.Layout + 1 || Copies < earlier.Copies;

    /// <summary>
    /// Whether a round that has stored a majority counts. In a later epoch, a holder can have lost its copy after it
    /// has confirmed it. After a skip was closed, the check of its owner can have come too early for the chunk.
    /// </summary>
    /// <param name="epoch">The epoch from before the round.</param>
    /// <param name="skips">See <see cref="Skip.NeededFor"/>.</param>
    public bool Admits(ulong epoch, IEnumerable<Skip> skips) => epoch == Epoch && skips.All(Skips.Contains);

    /// <summary>
    /// Each process does this first. It cannot know whether its disk is the one that its earlier process had, so the
    /// confirmations and the check of that process no longer count.
    /// </summary>
    public CopyLedger Register(NodeId member, ulong roll) => Next(Doubting(member) with
    {
        Readers = Readers.Add(member),
        Roll = Math.Max(Roll, roll),
        Epoch = Keepers.Contains(member) ? Number + 1 : Epoch,
    });

    /// <summary>Drops readers that have left the cluster. An older list could lack a reader that has joined.</summary>
    public CopyLedger Forget(IEnumerable<NodeId> gone, ulong roll) =>
        roll >= Roll && Readers.Overlaps(gone) ? Next(this with { Readers = Readers.Except(gone) }) : this;

    /// <summary>Begins a move. A handover leaves as many copies as its layout has, so no more stay assured.</summary>
    public CopyLedger Adopt(ulong layout, int copies, IEnumerable<NodeId> holders) => layout <= Layout ? this
        : Next(WithoutChecks() with
        {
            Layout = layout,
            Copies = copies,
            Assured = Math.Min(Assured, copies),
            Holders = [.. holders],
            Keepers = Keepers.Union(holders),
            SkippedEarlier = SkippedEarlier.Union(Skips.Select(static skip => skip.Owner)),
            Skips = [],
        });

    /// <summary>All members record their skips from now on. Each holder checks again for the earlier ones.</summary>
    public CopyLedger EndUnknownSkips() =>
        HasUnknownSkips ? Next(WithoutChecks() with { HasUnknownSkips = false }) : this;

    /// <summary>It always writes a version, so that no earlier withdrawal can take effect afterwards.</summary>
    public CopyLedger Open(Skip skip) =>
        Next(Holders.Contains(skip.Owner) ? this with { Skips = Skips.Add(skip) } : this);

    /// <summary>The uploader does this if the owner has confirmed every chunk for which the skip was used.</summary>
    public CopyLedger Withdraw(Skip skip) =>
        Skips.Contains(skip) ? Next((this with { Skips = Skips.Remove(skip) }).EndingMove()) : this;

    /// <summary>
    /// Closes the skips of an owner. When the result is settled, no further upload uses them, and the owner's pass can
    /// find all that it has missed.
    /// </summary>
    public CopyLedger BeginCheck(NodeId owner)
    {
        var open = Skips.Where(skip => skip.Owner == owner && !skip.IsClosed).ToList();
        var closed = open.Select(static skip => skip with { Uploader = NodeId.None });
        return open.Count == 0 ? this : Next(this with { Skips = Skips.Except(open).Union(closed) });
    }

    /// <summary>Records that a pass has left its owner with each chunk of its share that any member has.</summary>
    /// <param name="owner">The owner.</param>
    /// <param name="begun">
    /// The result of <see cref="BeginCheck"/>. Its layout, the owner's registration and its closed skips were settled
    /// before the pass began.
    /// </param>
    public CopyLedger EndCheck(NodeId owner, CopyLedger begun)
    {
        var closed = Skips.Where(skip => skip.Owner == owner && skip.IsClosed).ToList();
        if (begun.Number < ChecksFrom || !Holders.Contains(owner) || (Complete.Contains(owner) && closed.Count == 0))
        {
            return this;
        }
        var ended = this with
        {
            Complete = Complete.Add(owner),
            OnceComplete = OnceComplete.Add(owner),
            Skips = Skips.Except(closed),
        };
        return Next(ended.EndingMove());
    }

    /// <summary>Records that a member has lost a chunk while it was running.</summary>
    public CopyLedger Doubt(NodeId member) =>
        Complete.Contains(member) || (Keepers.Contains(member) && !Doubted.Contains(member))
            ? Next(Doubting(member))
            : this;

    private CopyLedger Doubting(NodeId member) => Keepers.Contains(member)
        ? this with { Complete = Complete.Remove(member), Doubted = Doubted.Add(member) }
        : this;

    private CopyLedger WithoutChecks() =>
        this with { Complete = [], OnceComplete = [], Epoch = Number + 1, ChecksFrom = Number + 1 };

    /// <summary>
    /// Only the end of the whole move lifts a doubt. A member that has fetched its new share can still have lost the
    /// chunks that it had yet to give away.
    /// </summary>
    private CopyLedger EndingMove() =>
        Complete.Count == Holders.Count && !HasUnknownSkips && !Skips.Any(static skip => skip.IsMajor)
            ? this with { Assured = Copies, Keepers = Holders, Doubted = [], SkippedEarlier = [] }
            : this;

    private CopyLedger Next(CopyLedger changed)
    {
        var next = changed with { Number = Number + 1 };
        Check.That(next.IsConsistent);
        Check.That(next.Epoch >= Epoch && next.Layout >= Layout);
        return next;
    }
}
