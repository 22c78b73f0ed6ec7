namespace Synod.Paxos.Multi;

/// <summary>
/// Decides which messages of peers are processed at all. A frame with a valid checksum can still come from a faulty
/// peer. No number in it may stop this replica, or make it store or send more than its limits allow.
/// </summary>
internal sealed class MessageChecks(ReplicaContext context, LogLearner learner, Election election)
{
    /// <summary>
    /// An acceptance of a peer may be ahead by this many times the limit of this replica, because other members may
    /// have larger limits.
    /// </summary>
    private const ulong AheadOfOthersMax = 4;

    /// <summary>Whether the sender is a member, in its current incarnation, and uses this configuration.</summary>
    public bool IsMember(in Sender from) =>
        SharesConfiguration(from) && from.Node != context.Self
        && from.Incarnation == context.Configuration.IncarnationOf(from.Node);

    /// <summary>
    /// Whether this replica and the sender take part in the same configuration. Otherwise they exchange only chosen
    /// decrees. This is normal during a change of members, so other messages are dropped without a report.
    /// </summary>
    public bool SharesConfiguration(in Sender from) =>
        from.Configuration == context.Configuration.Number && from.Incarnation != 0
        && context.Place >= 0 && !context.IsSealed;

    /// <summary>Admits a message about chosen slots from a node outside this replica's configuration.</summary>
    public bool AdmitAcrossConfigurations(in Sender from, Slot highest) =>
        !SharesConfiguration(from) && from.Node != context.Self && from.Node != NodeId.None
        && highest.Number <= Slot.NumberMax;

    /// <summary>Admits an answer that counts in a quorum. Answers of learners are dropped without a report.</summary>
    public bool AdmitVote(in Sender from, Ballot ballot, Slot highest) =>
        Admit(from, ballot, highest) && context.Configuration.IsVoter(from.Node);

    /// <summary>Admits a message of a member whose ballot and slots are possible. Others are reported.</summary>
    public bool Admit(in Sender from, Ballot ballot, Slot highest) =>
        (IsMember(from) && IsWithinReach(ballot.Round) && highest.Number <= Slot.NumberMax) || Reject(from, ballot);

    /// <summary>
    /// Admits a message that only the owner of its ballot may send. Another sender could only be a member that has lost
    /// its promises.
    /// </summary>
    public bool AdmitFromOwner(in Sender from, Ballot ballot, Slot highest) =>
        !ballot.IsNone && ballot.Node == from.Node && ballot.Incarnation == from.Incarnation
            ? Admit(from, ballot, highest)
            : Reject(from, ballot);

    /// <summary>
    /// Whether an acceptor can have sent this page. Its entries lie within the page, in order, were accepted under
    /// lower ballots, and are no further ahead of the chosen slots than any acceptor accepts (a new leader fills the
    /// holes between them). No entry contradicts what this replica has accepted under the same ballot or knows to be
    /// chosen.
    /// </summary>
    public bool Admit(in Sender from, in Promise promise)
    {
        var chosen = Slot.Max(promise.ChosenUpTo, learner.ChosenUpTo).Number;
        var ahead = chosen + (ulong)context.Options.AcceptAheadMax * AheadOfOthersMax;
        var last = new Slot(promise.From.Number - Math.Min(promise.From.Number, 1));
        if (promise.Through.Number > Math.Max(ahead, promise.From.Number))
        {
            return Reject(from, promise.Ballot);
        }
        for (var i = 0; i < promise.Entries.Count; i++)
        {
            var entry = promise.Entries[i];
            if (entry.Slot <= last || entry.Slot > promise.Through || entry.Slot.Number > ahead ||
                (entry.Ballot >= promise.Ballot && !entry.Chosen))
            {
                return Reject(from, promise.Ballot);
            }
            if (!Admit(from, entry.Decree))
            {
                return false;
            }
            if (Contradicts(entry))
            {
                context.Report(ReplicaEventKind.DecreeContradicted, entry.Ballot, from.Node);
                return false;
            }
            last = entry.Slot;
        }
        return true;
    }

    /// <summary>
    /// Admits a decree within the limit of a command. A longer one would not fit into a batch of the journal.
    /// </summary>
    public bool Admit(in Sender from, in Decree decree) =>
        decree.Value.Length <= context.Options.CommandBytesMax || Reject(from, Ballot.None);

    /// <summary>Reports an impossible message.</summary>
    /// <returns>False.</returns>
    public bool Reject(in Sender from, Ballot ballot)
    {
        if (SharesConfiguration(from))
        {
            context.Report(ReplicaEventKind.InvalidMessageDropped, ballot, from.Node);
        }
        return false;
    }

    /// <summary>
    /// Whether a round is plausible. Otherwise one bad number could use up the number space, or make this node promise
    /// a ballot that no other node can exceed.
    /// </summary>
    private bool IsWithinReach(ulong round) =>
        round <= Ballot.RoundMax && round <= election.HighestRound + Ballot.RoundLeapMax;

    private bool Contradicts(in AcceptedEntry entry)
    {
        if (!context.Log.IsFilled(entry.Slot))
        {
            return false;
        }
        ref var own = ref context.Log.At(entry.Slot);
        var mustBeEqual = (entry.Chosen && own.Chosen) || (!entry.Ballot.IsNone && entry.Ballot == own.Ballot);
        return mustBeEqual && entry.Decree != own.Decree;
    }
}
