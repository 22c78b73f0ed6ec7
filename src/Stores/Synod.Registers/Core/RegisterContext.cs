using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Messages;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Core;

/// <summary>The objects that the parts of the register actor share while one configuration is in force.</summary>
/// <param name="Self">This node.</param>
/// <param name="Options">Limits and times.</param>
/// <param name="Configuration">The acceptors. While members change, they are those of both configurations.</param>
/// <param name="Members">The configuration that the registers have, or will have when the change is complete.</param>
/// <param name="Acceptor">The acceptor of this node.</param>
/// <param name="Ballots">New ballots of this node.</param>
/// <param name="Expiries">How long this node has known each time to live.</param>
/// <param name="Inbox">Where requests come from, and where they end.</param>
/// <param name="Links">Know the delay to each peer.</param>
/// <param name="Outbox">The packets of the turn.</param>
/// <param name="Draws">Random numbers.</param>
/// <param name="Counters">Figures for metrics.</param>
/// <param name="Watches">The registers that clients of this node watch.</param>
/// <param name="Transactions">The transactions, and the requests that wait for them.</param>
internal sealed record RegisterContext(
    NodeId Self, RegisterOptions Options, Configuration Configuration, Configuration Members, RegisterAcceptor Acceptor,
    BallotSource Ballots, ExpiryClock Expiries, RequestInbox Inbox, IPeers Links, PacketOutbox Outbox, SplitMix64 Draws,
    RegisterCounters Counters, WatchedKeys Watches, TransactionExchange Transactions)
{
    /// <summary>A request lacks a quorum if the node has seen none for this part of its time.</summary>
    private const double QuorumShare = 0.9;

    private static readonly TimeSpan RoundTripHolds = TimeSpan.FromMilliseconds(10);

    private (TimeSpan Time, Instant Until) _nearest;

    /// <summary>The incarnation of this node's storage.</summary>
    public uint Incarnation { get; } = Configuration.IncarnationOf(Self);

    /// <summary>Which voters can be reached.</summary>
    public PeerBoard Peers { get; } = new(Self, Configuration);

    /// <summary>The places of the other voters.</summary>
    public MemberSet Others { get; } = MemberSet.Empty.With(Configuration.PlaceOf(Self))
        .ComplementIn(MemberSet.First(Configuration.Voters.Count));

    /// <summary>The registers that other nodes have just changed.</summary>
    public RecentKeys PeerChanges { get; } = new(Options.ForwardPatienceMax);

    /// <summary>The registers in which other nodes have just begun a round that is no repair.</summary>
    public RecentKeys PeerPrepares { get; } = new(Options.ForwardPatienceMax);

    /// <summary>The registers in which the rounds of two nodes have met. Their rounds now need a turn.</summary>
    public RecentKeys Collisions { get; } = new(Options.RequestTimeout);

    public KeyOwners Owners => field ??= new(this);

    public PeerSilence Silence => field ??= new(this);

    /// <inheritdoc cref="RegisterEnvironment.IsGateOpen"/>
    public required Func<bool> IsGateOpen { get; init; }

    public required TurnSlice Slice { get; init; }

    /// <summary>When a quorum has last completed a request of this node.</summary>
    public Instant? QuorumSeenAt { get; set; }

    /// <summary>What replaces the tombstones that were removed without an absent voter.</summary>
    public Horizons Horizons => Acceptor.Horizons;

    /// <summary>Whether the registers may grow.</summary>
    public RegisterMemory Memory => field ??= new(this);

    /// <summary>Whether not all registers were written under the new configuration yet.</summary>
    public bool IsChanging { get; } = Configuration != Members;

    /// <summary>The configuration before <see cref="Members"/>, or null.</summary>
    public Configuration? Previous { get; init; }

    /// <summary>Whether a rescan has ended since the start of this node.</summary>
    public bool FollowsRescan { get; init; }

    /// <summary>Whether this node stays a member. Otherwise it only answers the others.</summary>
    public bool IsMember { get; } = Members.IsVoter(Self);

    /// <summary>The current time; the actor sets it in each turn.</summary>
    public Instant Now { get; set; }

    /// <summary>Whether a node has voted before the last change of members. Otherwise it began empty.</summary>
    public bool WasVoter(NodeId node) => Previous?.IsVoter(node) ?? true;

    /// <summary>Whether a deadline has passed. It does not count the time in which late bytes have arrived.</summary>
    public bool IsOver(Instant deadline, PeerLane lane = PeerLane.Data) =>
        deadline <= Now && deadline + ProgressOf(Others, lane) <= Now;

    /// <summary>An acceptor has refused a round. That is a collision if another voter is the reason.</summary>
    public void NoteRefusal(ulong hash, NodeId proposer, Ballot promised)
    {
        if (promised.Node != proposer && Configuration.IsVoter(promised.Node))
        {
            Collisions.Add(Now, hash);
        }
    }

    /// <summary>Why a request has timed out. While a quorum serves others, it has only waited for them.</summary>
    public RegisterFailure TimeoutOf(RegisterRequest request)
    {
        var keys = request switch
        {
            ChangeRequest change => [change.Key],
            ReadRequest read => [read.Key],
            _ => ((TransactionRequest)request).Keys,
        };
        var recent = Options.TimeoutOf(request) * QuorumShare;
        var hasQuorum = Now - QuorumSeenAt < recent
            || keys.Any(key => PeerChanges.WasAddedWithin(recent, Now, KeyHash.Of(key.Span)));
        return hasQuorum ? RegisterFailure.TooManyRequests : RegisterFailure.NoQuorum;
    }

    /// <summary>The delay of the data lane to a voter; none for this node.</summary>
    public LinkDelay DelayOf(NodeId voter) => voter == Self ? default : Links.DelayOf(voter, PeerLane.Data);

    /// <summary>The round trip to the nearest voter that answers. Under load many reads ask, so it is cached.</summary>
    public TimeSpan NearestRoundTrip()
    {
        if (Now >= _nearest.Until)
        {
            var times = Configuration.Voters.Where(Peers.IsUp)
                .Select(peer => (IsQuiet: IsQuiet(peer), DelayOf(peer).RoundTrip));
            _nearest = (times.DefaultIfEmpty().Min().RoundTrip, Now + RoundTripHolds);
        }
        return _nearest.Time;

        // A frozen peer is marked as silent only if this node has waited for it.
        bool IsQuiet(NodeId peer) => !Peers.Answers(peer) || Now - Peers.HeardAt(peer) > Options.ForwardPatienceMax;
    }

    /// <summary>The longest <see cref="LinkDelay.Progress"/> of the links to some voters.</summary>
    public TimeSpan ProgressOf(MemberSet voters, PeerLane lane) => Configuration.Voters
        .Select((voter, place) => voters.Contains(place) ? Links.DelayOf(voter, lane).Progress : default).Max();

    /// <summary>Whether the link to one of some voters has a queue, and no bytes arrive.</summary>
    public bool HasStalled(MemberSet voters, PeerLane lane) => Configuration.Voters
        .Where((_, place) => voters.Contains(place)).Select(voter => Links.DelayOf(voter, lane))
        .Any(static delay => delay.Progress == TimeSpan.Zero && delay.BeforeReplace < delay.BeforeRepeat);

    /// <summary>A promise counts when this record is durable. It depends on the mark and on the value.</summary>
    public ulong RecordOfPromise(ulong hash) => Math.Max(Ballots.Record, Acceptor.RecordOf(hash));

    /// <summary>Refuses every ballot up to a round, in all registers. That counts when the mark is durable.</summary>
    public void PromiseAll(ulong round)
    {
        Ballots.Cover(Ballot.None with { Round = round });
        Acceptor.PromiseAll(round);
    }

    /// <summary>
    /// Whether a value can be dead although a quorum holds it. The voters that have missed its deletion are a minority
    /// of the old members, but they can be a majority of the new ones.
    /// </summary>
    public bool MayBeDead(Ballot accepted) => IsChanging && Horizons.IsDead(accepted, Horizons.Highest);

    /// <summary>The patch that makes some bytes from the value of a ballot; null if they travel whole.</summary>
    public Patch? PatchOf(ReadOnlySpan<byte> bytes, Ballot baseBallot, Value? baseValue) =>
        bytes.Length > Options.ShortValueBytesMax && baseValue is { } value
            ? PatchSearch.Between(baseBallot, value.Span, bytes)
            : null;

    /// <summary>Asks the peers for the age of a time to live. They answer before any later message.</summary>
    public void AskForAges(ulong ticket, ReadOnlySpan<byte> key)
    {
        MessageWriter.AgeQuery(Outbox, ticket, Now, key);
        Outbox.Send(Peers.Connected, after: 0);
    }

    /// <summary>
    /// A random start for tickets, below the bits that serve as flags. An answer can arrive after a restart or a change
    /// of members. With a fixed start, a new read would take that old answer as its own.
    /// </summary>
    public ulong DrawTicket() => Draws.Next() >> 3;
}
