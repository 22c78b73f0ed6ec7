using Synod.Blobs.Ledger;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>A rule that the members of a <see cref="LedgerWorld"/> break on purpose.</summary>
public enum LedgerBug
{
    None,
    OwnCheckLiftsDoubt,
    UploadIgnoresEpoch,
    SubstitutesCountAsOwners,
    CheckIgnoresRunningUploads,
    MoveForgetsSkips,
}

/// <summary>
/// One chunk on four members, with the product's ledger. Sets of members are bits. Each version is settled at once, and
/// at most one check and one handover run at a time.
/// </summary>
internal sealed record LedgerWorld(LedgerBug Bug, CopyLedger Ledger, int FaultsLeft)
{
    private const int Copies = 3;
    private const int Everyone = 0b11110;

    private static readonly NodeId[] Members = [new(1), new(2), new(3), new(4)];

    /// <summary>The member that runs the upload. It has no share, and never fails.</summary>
    private static readonly NodeId Uploader = new(9);

    private enum Stage
    {
        Idle,
        Storing,
        Skipping,
        Stored,
    }

    public bool HasMove { get; init; } = true;

    private int Disks { get; init; }

    private int Present { get; init; } = Everyone;

    private Stage Upload { get; init; }

    private ulong UploadEpoch { get; init; }

    /// <summary>The members that have confirmed the chunk to the upload.</summary>
    private int Confirmed { get; init; }

    private IReadOnlyList<Skip> Skips { get; init; } = [];

    private (NodeId Owner, CopyLedger Begun, bool HasFetched)? Check { get; init; }

    private (NodeId Giver, int Confirmed)? Handover { get; init; }

    /// <summary>The invariant: the running members have more copies than the status says that they can lose.</summary>
    public bool IsStatusTrue => Upload != Stage.Stored || Tolerated == 0 || Tolerated < int.PopCount(Disks & Present);

    /// <summary>Whether the upload has failed for good. The invariant then says nothing more.</summary>
    public bool IsOver => Upload is Stage.Storing or Stage.Skipping && !Admits;

    public int Tolerated => Tolerance.Of(Ledger, member => Has(Present, member));

    /// <summary>Equal for two states that differ only in the numbers of their versions.</summary>
    public (long Ledger, long Others) Key => (
        Pack(
            (int)Ledger.Layout, Ledger.Assured, BitsOf(Ledger.Complete), BitsOf(Ledger.Doubted),
            BitsOf(Ledger.SkippedEarlier), SkipBits(false, false), SkipBits(false, true), SkipBits(true, false),
            SkipBits(true, true), BitsOf(Skips.Select(static skip => skip.Owner)),
            Skips is [{ IsMajor: true }, ..] ? 1 : 0),
        Pack(
            FaultsLeft, Disks, Present, (int)Upload, UploadEpoch == Ledger.Epoch ? 1 : 0, Confirmed,
            (int)(Handover?.Giver.Number ?? 0), Handover?.Confirmed ?? 0, (int)(Check?.Owner.Number ?? 0),
            Check?.Begun.Number < Ledger.ChecksFrom ? 1 : 0, Check?.HasFetched == true ? 1 : 0));

    /// <summary>In the second layout, the fourth member takes the chunk over from the first.</summary>
    private NodeId[] Owners => Ledger.Layout == 1 ? Members[..3] : Members[1..];

    private bool Admits => Ledger.Admits(Bug == LedgerBug.UploadIgnoresEpoch ? Ledger.Epoch : UploadEpoch, Skips);

    public static LedgerWorld Settled(LedgerBug bug, int faults)
    {
        var ledger = Members.Aggregate(CopyLedger.Empty, static (each, member) => each.Register(member, roll: 1))
            .EndUnknownSkips()
            .Adopt(layout: 1, Copies, Members);
        return new(bug, Members.Aggregate(ledger, static (each, member) => each.EndCheck(member, each)), faults);
    }

    public LedgerWorld WithStoredChunk() => this with { Upload = Stage.Stored, Disks = BitsOf(Owners) };

    public IEnumerable<(string Step, LedgerWorld Next)> Steps()
    {
        if (HasMove && Ledger.Layout == 1)
        {
            var before = Bug == LedgerBug.MoveForgetsSkips ? Ledger with { Skips = [] } : Ledger;
            yield return ("a move begins", this with { Ledger = before.Adopt(layout: 2, Copies, Members) });
        }
        var steps = Members.SelectMany(member => Has(Present, member)
            ? FaultsOf(member).Concat(CheckStepsOf(member)).Concat(HandoverStepsOf(member))
            : [($"{member} registers", Registered(member))]);
        foreach (var step in steps.Concat(UploadSteps()))
        {
            yield return step;
        }
    }

    private static int Bit(NodeId member) => 1 << (int)member.Number;

    private static bool Has(int set, NodeId member) => (set & Bit(member)) != 0;

    private static int BitsOf(IEnumerable<NodeId> members) => members.Sum(Bit);

    /// <summary>Each field has five bits.</summary>
    private static long Pack(params int[] fields) => fields.Aggregate(0L, static (all, next) => (all << 5) + next);

    private int SkipBits(bool isClosed, bool isMajor) => BitsOf(
        Ledger.Skips.Where(skip => skip.IsClosed == isClosed && skip.IsMajor == isMajor).Select(static s => s.Owner));

    private LedgerWorld Registered(NodeId member) =>
        this with { Present = Present | Bit(member), Ledger = Ledger.Register(member, roll: 1) };

    /// <summary>A member that confirms a chunk gives up its own handover of it.</summary>
    private LedgerWorld Keeping(NodeId member) =>
        this with { Disks = Disks | Bit(member), Handover = Handover?.Giver == member ? null : Handover };

    private IEnumerable<(string, LedgerWorld)> FaultsOf(NodeId member)
    {
        if (FaultsLeft > 0)
        {
            var crashed = this with
            {
                FaultsLeft = FaultsLeft - 1,
                Present = Present & ~Bit(member),
                Check = Check?.Owner == member ? null : Check,
                Handover = Handover?.Giver == member ? null : Handover,
            };
            yield return ($"{member} crashes", crashed);
            yield return ($"{member} loses its disk", crashed with { Disks = Disks & ~Bit(member) });
        }
    }

    private IEnumerable<(string, LedgerWorld)> UploadSteps()
    {
        // A repeated round is not explored. It would differ only by further copies and further skips.
        if (Upload == Stage.Idle)
        {
            yield return ("a round begins", this with { Upload = Stage.Storing, UploadEpoch = Ledger.Epoch });
        }
        if (Upload == Stage.Storing && int.PopCount(Confirmed) < Copies)
        {
            foreach (var member in Members.Where(member => Has(Present & ~Confirmed, member)))
            {
                yield return ($"{member} stores", Keeping(member) with { Confirmed = Confirmed | Bit(member) });
            }
        }
        if (Upload == Stage.Storing && int.PopCount(Confirmed) > Copies / 2)
        {
            var skips = Skip.NeededFor(Owners, Members.Where(member => Has(Confirmed, member)), Uploader)
                .ConvertAll(skip => Bug == LedgerBug.SubstitutesCountAsOwners ? skip with { IsMajor = false } : skip);
            var opened = skips.Aggregate(Ledger, static (ledger, skip) => ledger.Open(skip));
            var skipping = this with { Upload = Stage.Skipping, Confirmed = 0, Skips = skips, Ledger = opened };
            yield return ("skips open", skipping);
        }
        if (Upload == Stage.Skipping && Admits)
        {
            yield return ("the chunk is stored", this with { Upload = Stage.Stored, UploadEpoch = 0 });
        }
        foreach (var skip in Skips.Where(_ => Upload == Stage.Stored))
        {
            if (Has(Confirmed, skip.Owner))
            {
                yield return ($"{skip} is withdrawn", this with { Ledger = Ledger.Withdraw(skip) });
            }
            else if (Has(Present, skip.Owner))
            {
                var late = Keeping(skip.Owner) with { Confirmed = Confirmed | Bit(skip.Owner) };
                yield return ($"{skip.Owner} stores late", late);
            }
        }
    }

    private IEnumerable<(string, LedgerWorld)> CheckStepsOf(NodeId member)
    {
        if (Check is not var (owner, begun, hasFetched))
        {
            var closed = Ledger.BeginCheck(member);
            if (!Ledger.Complete.Contains(member) || Ledger.Skips.Any(skip => skip.Owner == member))
            {
                yield return ($"{member} begins", this with { Ledger = closed, Check = (member, closed, false) });
            }
            yield break;
        }
        if (owner != member)
        {
            yield break;
        }
        yield return ($"{member} fails its check", this with { Check = null });
        if (hasFetched)
        {
            var ended = Ledger.EndCheck(member, begun);
            ended = Bug == LedgerBug.OwnCheckLiftsDoubt ? ended with { Doubted = ended.Doubted.Remove(member) } : ended;
            yield return ($"{member} ends its check", this with { Ledger = ended, Check = null });
        }
        else if (!Owners.Contains(member) || Bug == LedgerBug.CheckIgnoresRunningUploads
            || (Upload != Stage.Stored && Disks == 0 && Present == Everyone))
        {
            yield return ($"{member} needs nothing", this with { Check = (member, begun, true) });
        }
        else if ((Disks & Present) != 0)
        {
            yield return ($"{member} fetches", Keeping(member) with { Check = (member, begun, true) });
        }
    }

    private IEnumerable<(string, LedgerWorld)> HandoverStepsOf(NodeId member)
    {
        if (Handover is null && Has(Disks, member) && !Owners.Contains(member))
        {
            yield return ($"{member} begins a handover", this with { Handover = (member, 0) });
        }
        if (Handover is not var (giver, confirmed) || giver != member || Owners.Contains(member))
        {
            yield break;
        }
        var next = Array.Find(Owners, owner => !Has(confirmed, owner));
        if (next == NodeId.None)
        {
            yield return ($"{member} deletes", this with { Disks = Disks & ~Bit(member), Handover = null });
        }
        else if (Has(Present, next))
        {
            yield return ($"{next} confirms", Keeping(next) with { Handover = (member, confirmed | Bit(next)) });
        }
    }
}
