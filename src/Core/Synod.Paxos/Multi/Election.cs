namespace Synod.Paxos.Multi;

/// <summary>
/// Decides when this node campaigns, which leader it follows, and when it gives way to another node. This class affects
/// only liveness: a campaign is safe at any time.
/// </summary>
internal sealed class Election(
    ReplicaContext context, LogAcceptor acceptor, LogLearner learner, LogProposer proposer, Connectivity connectivity,
    Leadership leadership)
{
    private const int BackoffDoublingsMax = 10;

    private Ballot _observed;
    private Ballot _reportedLeader;
    private Slot _pageAskedFrom;
    private Instant _rivalHasUntil;
    private Instant _mayCampaignFrom;
    private int _failedAttempts;
    private bool _transferRequested;
    private TimeSpan _roundTripToLeader;

    /// <summary>When the next campaign begins; <see cref="Instant.Never"/> if none is planned.</summary>
    public Instant CampaignAt { get; private set; } = Instant.Never;

    /// <summary>The ballot of the leader, as this node believes; none without a leader.</summary>
    public Ballot LeaderBallot =>
        proposer.IsLeading ? proposer.Ballot : connectivity.HearsLeader() ? connectivity.Leader : Ballot.None;

    /// <summary>The next node on the route to the leader: see <see cref="Replica.WayToLeader"/>.</summary>
    public NodeId WayToLeader =>
        LeaderBallot is var leader && !leader.IsNone ? leader.Node : connectivity.RelayToLeader(acceptor.Promised);

    /// <summary>The highest round that this node has promised, used or observed.</summary>
    public ulong HighestRound => Ballot.Max(Ballot.Max(acceptor.Promised, _observed), proposer.Ballot).Round;

    /// <summary>
    /// Another node asked for a promise and got it. This node does not campaign for an election timeout, because a
    /// second candidate would outbid the first one.
    /// </summary>
    public void MakeWay(in Prepare prepare, bool isNewBallot)
    {
        if (isNewBallot)
        {
            GiveWayTo(prepare.Ballot);
        }
        if (isNewBallot || prepare.From > _pageAskedFrom)
        {
            // A request for a later page also shows that the campaign is alive.
            _rivalHasUntil = context.Now + context.Options.ElectionTimeout + learner.ExtraTime;
            _pageAskedFrom = prepare.From;
        }
    }

    /// <summary>Takes a page of a promise for the current campaign.</summary>
    public void Step(int place, in Promise promise)
    {
        if (promise.ChosenUpTo > learner.ChosenUpTo && connectivity.IsChosenReportIgnored(place))
        {
            // The promise leaves out slots that its sender reports as chosen and does not deliver. A leader that
            // counted it could not continue the log. Not counting a promise is always safe.
            return;
        }
        if (proposer.IsOutOfReach(promise))
        {
            learner.Know(promise.ChosenUpTo);
            proposer.StepDown();
            _mayCampaignFrom = context.Now + context.Options.ElectionTimeout; // This node catches up first.
            return;
        }
        if (proposer.Step(place, promise))
        {
            TakeLead();
        }
    }

    /// <summary>A peer has promised a higher ballot. This node's next ballot will be above it.</summary>
    public void Step(in Nack nack)
    {
        _observed = Ballot.Max(_observed, nack.Promised);
        if (nack.Asked == proposer.Ballot)
        {
            GiveWayTo(nack.Promised);
        }
    }

    public void Step(int place, in Heartbeat heartbeat)
    {
        if (connectivity.IsOvertaken(place, heartbeat))
        {
            return;
        }
        if (heartbeat.Promised > acceptor.Promised
            && connectivity.StartsCampaign(place, heartbeat, isExpected: context.Now < _rivalHasUntil))
        {
            // The peer's Prepare waits until its own promise is durable. A second candidate would outbid it.
            _rivalHasUntil = context.Now + context.Options.ElectionTimeout;
        }
        if (proposer.Phase == ProposerPhase.Preparing && heartbeat.Promised < proposer.Ballot
            && !connectivity.IsKnown(place))
        {
            // A Prepare can overtake the end of the previous configuration, and the peer then drops it. Before the
            // timer repeats it, that peer would campaign itself.
            proposer.ResendTo(place);
        }
        connectivity.Step(place, heartbeat, learner.ChosenUpTo);
        _observed = Ballot.Max(_observed, heartbeat.Promised);
        GiveWayTo(heartbeat.Promised); // If its promise is higher, the peer refuses everything that this node proposes.
        if (heartbeat.Leader.Node == context.Members[place])
        {
            Follow(heartbeat.Leader);
            _roundTripToLeader = context.Delays.OfVotes(heartbeat.Leader.Node).RoundTrip;
        }
    }

    /// <summary>
    /// The leader asks this node to lead. This node campaigns at the end of the turn, although it hears a leader.
    /// </summary>
    public void Step(in TransferLeadership request)
    {
        if (request.Ballot >= acceptor.Promised && proposer.Phase == ProposerPhase.Idle && connectivity.Electable &&
            connectivity.IsQuorumConnected())
        {
            _transferRequested = true;
        }
    }

    /// <summary>Asks a peer to lead, and leaves it time to campaign.</summary>
    /// <returns>False, and nothing is done, if this node does not lead or the peer cannot.</returns>
    public bool TransferTo(NodeId to)
    {
        var place = context.Configuration.PlaceOf(to);
        if (!proposer.IsLeading || place < 0 || !connectivity.IsFitToLead(place, learner.ChosenUpTo))
        {
            return false;
        }
        _mayCampaignFrom = context.Now + context.Options.ElectionTimeout;
        context.Output.Send(to, new TransferLeadership(proposer.Ballot));
        return true;
    }

    /// <summary>
    /// A peer has promised a round that is beyond this node's reach. Each such message raises the highest round that
    /// this node knows, so that it can take part again if the others have really come that far. A node that has a
    /// leader does not do this. Otherwise one faulty peer could use up the number space within days.
    /// </summary>
    public void Approach(Ballot promised)
    {
        // By half a leap, so that this node's next ballot is within reach of all others.
        var next = HighestRound + Ballot.RoundLeapMax / 2;
        if (promised.Round > next && promised.Round <= Ballot.RoundMax && LeaderBallot.IsNone)
        {
            _observed = new Ballot(next, promised.Node, promised.Incarnation);
        }
    }

    /// <summary>
    /// The link to a peer was lost. If that peer was a candidate, this node no longer waits for its campaign.
    /// </summary>
    public void LinkDown(NodeId peer)
    {
        if (peer == acceptor.Promised.Node || peer == _observed.Node)
        {
            _rivalHasUntil = default;
        }
    }

    /// <summary>Ends this node's campaign or leadership if its ballot is lower than the given one.</summary>
    public void GiveWayTo(Ballot higher)
    {
        if (proposer.Phase == ProposerPhase.Idle || higher <= proposer.Ballot)
        {
            return;
        }
        if (proposer.IsLeading)
        {
            leadership.End(ReplicaEventKind.LeadershipLostToHigherBallot);
        }
        else
        {
            proposer.StepDown();
        }
        _failedAttempts++;
    }

    /// <summary>A message shows that the owner of the ballot leads.</summary>
    public void Follow(Ballot ballot)
    {
        if (ballot >= acceptor.Promised && ballot.Node != context.Self && connectivity.Follow(ballot))
        {
            _rivalHasUntil = default;
        }
    }

    /// <summary>Starts to lead if this node's own promise, now durable, completes phase 1.</summary>
    public void TakeOwnPromise()
    {
        if (proposer.TakeOwnPromise())
        {
            TakeLead();
        }
    }

    /// <summary>
    /// Runs once per turn: ends a failed campaign or leadership, then campaigns if there is no leader.
    /// </summary>
    /// <param name="draw">A random number, for the back-off.</param>
    public void Run(ulong draw)
    {
        if (proposer.Phase == ProposerPhase.Preparing &&
            context.Now - proposer.LastPageAt
                >= context.Options.ElectionTimeout + learner.ExtraTime + context.Delays.Progress)
        {
            proposer.StepDown();
            _failedAttempts++;
        }
        if (proposer.IsLeading && leadership.HasLostQuorum())
        {
            leadership.End(ReplicaEventKind.LeadershipLostWithoutQuorum);
        }
        if (leadership.IsStuck())
        {
            leadership.End(ReplicaEventKind.LeadershipTransferred);
            _mayCampaignFrom = context.Now + context.Options.ElectionTimeout * 3;
        }
        CampaignIfNeeded(draw);
    }

    /// <summary>A configuration begins. The previous leader campaigns first, so that it usually stays leader.</summary>
    /// <param name="leader">That leader.</param>
    /// <param name="hasQuorum">
    /// Whether this node has just heard a quorum of the new voters. The leader then does not wait for their next
    /// heartbeats, which would delay every write by a round trip.
    /// </param>
    public void Prefer(NodeId leader, bool hasQuorum)
    {
        _transferRequested = leader == context.Self && hasQuorum && connectivity.Electable;
        if (leader != context.Self && context.Configuration.IsVoter(leader))
        {
            _rivalHasUntil = context.Now
                + (context.Options.HeartbeatInterval + context.Delays.OfVotes(leader).RoundTrip) * 2;
        }
    }

    public void Campaign()
    {
        CampaignAt = Instant.Never;
        var highest = Ballot.Max(
            Ballot.Max(acceptor.Promised, _observed), Ballot.Max(proposer.Ballot, connectivity.HighestPromised()));
        var ballot = highest.NextFor(context.Self, context.Incarnation);
        // This node promises first, and no Prepare leaves before that promise is durable. Otherwise a restarted node
        // could use the ballot again (CHECKLIST 2, P1).
        var answer = acceptor.Step(new Prepare(ballot, learner.ChosenUpTo.Next));
        Check.That(answer == Answer.Yes && acceptor.Promised == ballot);
        connectivity.ForgetLeader();
        proposer.Start(ballot, context.Output.LastRecord);
        context.Report(ReplicaEventKind.CampaignStarted, ballot, context.Self);
    }

    /// <summary>Once per turn: reports a change of the leader.</summary>
    public void ReportLeader()
    {
        var leader = LeaderBallot;
        if (leader == _reportedLeader)
        {
            return;
        }
        _reportedLeader = leader;
        if (leader.IsNone)
        {
            context.Report(ReplicaEventKind.LeaderLost, leader, NodeId.None);
        }
        else if (leader.Node != context.Self)
        {
            _failedAttempts = 0;
            context.Report(ReplicaEventKind.FollowingLeader, leader, leader.Node);
        }
    }

    public void Write(StateWriter writer)
    {
        writer.Write(_observed);
        writer.Write(_reportedLeader);
        writer.WriteUntil(_rivalHasUntil, context.Now);
        writer.Write(_pageAskedFrom);
        writer.WriteUntil(_mayCampaignFrom, context.Now);
        writer.WriteUntil(CampaignAt, context.Now);
        writer.WriteNumber((ulong)Math.Min(_failedAttempts, BackoffDoublingsMax));
        writer.Write(_transferRequested);
    }

    public void Read(ref StateReader reader)
    {
        _observed = reader.ReadBallot();
        _reportedLeader = reader.ReadBallot();
        _rivalHasUntil = reader.ReadUntil(context.Now);
        _pageAskedFrom = reader.ReadSlot();
        _mayCampaignFrom = reader.ReadUntil(context.Now);
        CampaignAt = reader.ReadUntil(context.Now);
        _failedAttempts = (int)reader.ReadUInt32();
        _transferRequested = reader.ReadBool();
    }

    private void TakeLead()
    {
        if (leadership.TryBegin())
        {
            _failedAttempts = 0;
        }
    }

    private void CampaignIfNeeded(ulong draw)
    {
        var asked = _transferRequested;
        _transferRequested = false;
        if (proposer.Phase != ProposerPhase.Idle || (!asked && !IsCampaignNeeded()))
        {
            CampaignAt = Instant.Never;
            return;
        }
        if (asked)
        {
            Campaign();
            return;
        }
        CampaignAt = CampaignAt == Instant.Never ? context.Now + Backoff(draw) : CampaignAt;
        if (context.Now >= CampaignAt)
        {
            Campaign();
        }
    }

    private bool IsCampaignNeeded() =>
        connectivity.Electable &&
        context.Now >= _mayCampaignFrom &&
        !connectivity.HearsLeader() &&
        context.Now >= _rivalHasUntil + context.Delays.Progress &&
        connectivity.IsQuorumConnected() &&
        !connectivity.PeerHearsLeader(acceptor.Promised) &&
        !connectivity.IsFarBehind(learner.ChosenUpTo);

    /// <summary>
    /// A random wait. Its range doubles with each failed attempt, up to the election timeout. A node that was far from
    /// the leader waits longer. Otherwise it would always win, because the near ones wait for its heartbeat.
    /// </summary>
    private TimeSpan Backoff(ulong draw)
    {
        var range = context.Options.CampaignDelayMax * (1 << Math.Min(_failedAttempts, BackoffDoublingsMax));
        range = range < context.Options.ElectionTimeout ? range : context.Options.ElectionTimeout;
        return (range * (draw % 1024 / 1024.0)) + (_roundTripToLeader * 2);
    }
}
