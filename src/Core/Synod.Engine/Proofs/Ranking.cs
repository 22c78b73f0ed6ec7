using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>Why another member can serve a store better. The later ones leave less doubt.</summary>
internal enum Handicap
{
    None,

    /// <summary>A leader has a backlog on fast lines. It mostly comes from busy machines.</summary>
    Overload,

    /// <summary>Writes wait behind a queue on its lines. The same load may fill the lines of any member.</summary>
    Backlog,

    /// <summary>A step of its own is missing, or its links to a majority deliver nothing.</summary>
    Fault,
}

/// <summary>Compares the voters of one store by their proofs, their drain and their priority (decision 0090).</summary>
/// <param name="verdict">Null if there is no recent one.</param>
/// <param name="voters">The voters of the store.</param>
/// <param name="store">Its number.</param>
internal sealed class Ranking(MemberVerdict? verdict, IReadOnlyList<NodeId> voters, uint store)
{
    private Pace? _needed;

    /// <summary>How soon the probes of a link must arrive.</summary>
    private enum Pace
    {
        Any,
        Proved,
        Quick,
        NeededOrFast,
    }

    /// <summary>
    /// A backlog that grows slowly lets probes pass for a long time. So while writes wait, a voter must be as quick as
    /// a spare, if any voter is.
    /// </summary>
    private Pace Needed => _needed ??=
        verdict is { Waiting.Count: > 0 } && voters.Any(voter => ReachesMajority(voter, Pace.Quick))
            ? Pace.Quick
            : Pace.Proved;

    /// <summary>The voter with the highest result is the wanted leader.</summary>
    public (bool Serves, int Rank) Of(NodeId member, Standing standing) => (Serves(member), standing.Rank);

    /// <summary>Whether a member has proved the way of a write to a majority.</summary>
    public bool Serves(NodeId member) => ReachesMajority(member, Needed);

    /// <summary>A missing proof is no handicap unless another voter has that proof.</summary>
    public Handicap HandicapOf(NodeId member) =>
        !voters.Contains(member) || CopyOf(member) is not { Runs: true } || Serves(member) || !voters.Any(Serves)
            ? Handicap.None
        : !ReachesMajority(member, Pace.Any) ? Handicap.Fault
        : verdict!.Waiting.Count > 0 ? Handicap.Backlog
        : Handicap.None;

    /// <summary>A leader must also get and answer forwarded writes. Either end of that line can be the cause.</summary>
    public Handicap HandicapOfLeader(NodeId leader)
    {
        var handicap = !Serves(leader) ? HandicapOf(leader)
            : CutOffFrom(leader, Needed).Any() && voters.Any(voter => CanRelieve(voter, leader)) ? Handicap.Backlog
            : Handicap.None;
        return handicap == Handicap.Backlog && LacksOnlyFastLinks(leader) ? Handicap.Overload : handicap;
    }

    /// <summary>Whether a member lacks the handicap of the leader.</summary>
    public bool CanRelieve(NodeId member, NodeId leader) => Serves(member)
        && (!Serves(leader) || ReachesAll(member, [.. PartnersOf(leader, Needed), .. CutOffFrom(leader, Needed)]));

    /// <summary>
    /// Whether writes wait for a leader whose lines are narrower than those of the others. The leader need not have
    /// answered.
    /// </summary>
    public bool WaitsForNarrowLeader(NodeId leader) =>
        verdict?.Waiting.Any(wait => wait.Store == store) == true && !Serves(leader) && HasWideLinesBeside(leader)
        && (CopyOf(leader) is null || HasOwnSteps(leader))
        && !voters.Any(voter => IsFast(leader, voter));

    /// <summary>Whether a member has caught up, and reaches all that a working leader reaches.</summary>
    public bool CanReplace(NodeId member, NodeId leader) =>
        Serves(member) && CopyOf(member) is { Works: true, IsDiskFull: false }
        && ReachesAll(member, PartnersOf(leader, Needed));

    /// <summary>Catching up does not count, because no follower of a faulty leader can prove it.</summary>
    public bool HasOwnSteps(NodeId member) => CopyOf(member) is { Runs: true, Missing: null or ProofStep.CatchUp };

    /// <summary>A new leader that lags serves no read until it has fetched the chosen decrees.</summary>
    public bool HasCaughtUp(NodeId member) => CopyOf(member) is { Runs: true, Missing: null };

    /// <summary>Lines that are narrow without a load carry no backlog better, and may not end an election.</summary>
    public bool HasWideLinesBeside(NodeId member) => voters.Any(other => other != member && HasOwnSteps(other)
        && PartnersOf(other, Needed).Count(each => MayBeWide(other, each) && MayBeWide(each, other))
            > voters.Count / 2);

    /// <summary>Whether a leader would lack no link if the fast ones counted.</summary>
    private bool LacksOnlyFastLinks(NodeId leader) =>
        ReachesMajority(leader, Pace.NeededOrFast) && !CutOffFrom(leader, Pace.NeededOrFast).Any();

    private bool IsFast(NodeId from, NodeId to) => Delivers(from, to, LineSpeed.Fast);

    private bool Delivers(NodeId from, NodeId to, LineSpeed speed) =>
        verdict!.Of(to)?.Links.Any(link => link.From == from && link.Speed >= speed) == true;

    /// <summary>Idle long lines prove no <see cref="LineSpeed.Wide"/>, because TCP needs a second round trip.</summary>
    private bool MayBeWide(NodeId from, NodeId to) =>
        !verdict!.Of(to)!.Links.Any(link => link.From == from && link.IsNarrow);

    /// <summary>The voters whose requests wait for a link between them and the leader.</summary>
    private IEnumerable<NodeId> CutOffFrom(NodeId leader, Pace pace) =>
        voters.Where(voter => verdict!.Waiting.Contains((voter, store))
            && (!Carries(voter, leader, pace) || (!Carries(leader, voter, pace) && HasWiderWay(leader, voter))));

    /// <summary>
    /// Whether the way through another voter has proved more than the leader's own line delivers. Otherwise each
    /// burst to a distant follower would cause an election.
    /// </summary>
    private bool HasWiderWay(NodeId leader, NodeId member) => !Delivers(leader, member, LineSpeed.Wide)
        && voters.Any(other => Delivers(leader, other, LineSpeed.Wide) && Delivers(other, member, LineSpeed.Wide));

    private bool ReachesAll(NodeId member, IEnumerable<NodeId> others) =>
        !others.Except(PartnersOf(member, Needed)).Any();

    private bool ReachesMajority(NodeId member, Pace pace) =>
        HasOwnSteps(member) && PartnersOf(member, pace).Count() > voters.Count / 2;

    private IEnumerable<NodeId> PartnersOf(NodeId member, Pace pace) => voters.Where(
        voter => HasOwnSteps(voter) && Carries(member, voter, pace) && Carries(voter, member, pace));

    private bool Carries(NodeId from, NodeId to, Pace pace) => pace switch
    {
        Pace.Quick => verdict!.CarriesQuickly(from, to),
        Pace.NeededOrFast => Carries(from, to, Needed) || (Carries(from, to, Pace.Any) && IsFast(from, to)),
        Pace.Proved => verdict!.Carries(from, to),
        _ => verdict!.Carries(from, to) || verdict.Of(to)?.From(from) == LinkResult.Backlog,
    };

    private CopyProof? CopyOf(NodeId member) => verdict?.Of(member)?.Copies.FirstOrDefault(copy => copy.Store == store);
}
