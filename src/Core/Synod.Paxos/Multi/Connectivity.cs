namespace Synod.Paxos.Multi;

/// <summary>What one replica knows of one peer.</summary>
internal struct PeerView
{
    /// <summary>When its last heartbeat arrived; the default value if none did since the link came up.</summary>
    public Instant Heard;

    /// <summary>
    /// When this replica sent the heartbeat that the peer echoed last. At that time the link still worked both ways.
    /// </summary>
    public Instant Echoed;

    /// <summary>
    /// Whether the peer has echoed a heartbeat since the link came up. The default value of <see cref="Echoed"/> cannot
    /// say this, because it is recent on a clock that has just started.
    /// </summary>
    public bool HasEchoed;

    /// <summary>Its last heartbeat.</summary>
    public Heartbeat Last;

    /// <summary>Whether a heartbeat has arrived since the link came up.</summary>
    public bool IsKnown;

    /// <summary>
    /// The peer did not deliver the slots that it reports as chosen. Its report is ignored until it delivers one.
    /// </summary>
    public bool IsReportIgnored;

    /// <summary>Whether the peer was too far behind this replica when its last heartbeat arrived.</summary>
    public bool WasFarBehind;

    /// <summary>When the peer was last among the <see cref="ReplicaOutput.LatePeers"/>.</summary>
    public Instant Copied;

    /// <summary>Like <see cref="Echoed"/>, but for a heartbeat that was sent after the last copy.</summary>
    public Instant EchoedWithoutCopy;
}

/// <summary>
/// Which peers this replica can talk with, and whether a new leader is needed (after Ng, Haridi, Carbone 2023,
/// "Omni-Paxos", §5). It differs from a plain failure detector in two ways. A leader counts as alive only while it is
/// itself connected to a quorum, so that a leader without a quorum is replaced by a node that has one. And a node that
/// cannot hear the leader does not campaign while a connected peer hears it, so that leadership stays stable when the
/// links form a chain.
/// </summary>
internal sealed partial class Connectivity(ReplicaContext context)
{
    /// <summary>Reads need the first connection, so copies of heartbeats last at most so many timeouts.</summary>
    private const int CopiedTimeoutsMax = 3;

    private readonly PeerView[] _peers = new PeerView[context.Members.Count];
    private readonly TimeSpan[] _roundTrips = new TimeSpan[context.Members.Count];
    private readonly long[] _roundTripsMeasured = new long[context.Members.Count];
    // Other threads read the round trips, also while the replica changes its configuration.
    private readonly Configuration _configuration = context.Configuration;
    private Heartbeat _lastSent;
    private bool _isElectable = true;

    /// <summary>The ballot of the last leader that this replica heard; none if it was lost.</summary>
    public Ballot Leader { get; private set; }

    /// <summary>Whether this node may be elected: it is a voter, and its disk is not stalled.</summary>
    public bool Electable
    {
        get => _isElectable && context.Votes(context.Place);
        set => _isElectable = value;
    }

    public Instant NextHeartbeat { get; private set; }

    public Heartbeat? LastHeartbeatOf(NodeId peer) =>
        _configuration.MemberPlaceOf(peer) is var place and >= 0 && IsConnected(place) ? _peers[place].Last : null;

    /// <summary>The round trip time of the last echo of a peer, or zero.</summary>
    public TimeSpan RoundTripOf(NodeId peer) =>
        _configuration.MemberPlaceOf(peer) is var place and >= 0 ? _roundTrips[place] : TimeSpan.Zero;

    /// <summary>
    /// How many round trips were measured, so that a reader can tell a new measurement from an old equal one.
    /// </summary>
    public long RoundTripsMeasured(NodeId peer) =>
        _configuration.MemberPlaceOf(peer) is var place and >= 0 ? Volatile.Read(ref _roundTripsMeasured[place]) : 0;

    /// <summary>Whether a member is connected, its disk works, and it is not too far behind to campaign.</summary>
    public bool KeepsUp(int place, Slot chosenUpTo) =>
        place == context.Place ? _isElectable : IsConnected(place)
            && (context.Votes(place) ? _peers[place].Last.Electable : _peers[place].Last.QuorumConnected)
            && !Lags(in _peers[place], chosenUpTo);

    public void Step(int place, in Heartbeat heartbeat, Slot chosenUpTo)
    {
        ref var peer = ref _peers[place];
        var first = !peer.IsKnown;
        peer.IsKnown = true;
        peer.Heard = context.Now;
        peer.Last = heartbeat;
        peer.WasFarBehind = IsFarBelow(heartbeat.ChosenUpTo, chosenUpTo);
        var echoed = new Instant(heartbeat.Echo);
        if (heartbeat.Echo > 0 && echoed <= context.Now && (echoed > peer.Echoed || !peer.HasEchoed))
        {
            peer.HasEchoed = true;
            peer.Echoed = echoed;
            peer.EchoedWithoutCopy = echoed > peer.Copied ? echoed : peer.EchoedWithoutCopy;
            var roundTrip = (context.Now - echoed) - TimeSpan.FromTicks(heartbeat.EchoDelay / 100);
            _roundTrips[place] = roundTrip > TimeSpan.Zero ? roundTrip : TimeSpan.Zero;
            Volatile.Write(ref _roundTripsMeasured[place], _roundTripsMeasured[place] + 1);
        }
        if (first)
        {
            NextHeartbeat = default; // Answer at once, so that both sides know that the link works both ways.
        }
    }

    /// <summary>Whether a later heartbeat has arrived on the other connection. This one would undo its news.</summary>
    public bool IsOvertaken(int place, in Heartbeat heartbeat) =>
        heartbeat.SentAt < _peers[place].Last.SentAt && LongRoundTripTo(place) > TimeSpan.Zero && IsConnected(place);

    /// <summary>This replica has installed a snapshot. A peer that was level with it can be far behind now.</summary>
    public void Jump(Slot chosenUpTo)
    {
        foreach (ref var peer in _peers.AsSpan())
        {
            peer.WasFarBehind = peer.IsKnown && IsFarBelow(peer.Last.ChosenUpTo, chosenUpTo);
        }
    }

    /// <summary>Whether a heartbeat of a peer has arrived in this configuration since its link came up.</summary>
    public bool IsKnown(int place) => _peers[place].IsKnown;

    /// <summary>
    /// Whether a heartbeat shows that its sender has started a campaign since the last one. The first one can show an
    /// old campaign, so it counts only if a campaign is expected, as at the beginning of a configuration.
    /// </summary>
    public bool StartsCampaign(int place, in Heartbeat heartbeat, bool isExpected)
    {
        ref var peer = ref _peers[place];
        return (peer.IsKnown || isExpected) && heartbeat.Promised.Node == context.Members[place] &&
            heartbeat.Promised > peer.Last.Promised;
    }

    /// <summary>The link to a peer was lost. The peer counts as disconnected at once.</summary>
    public void LinkDown(int place)
    {
        _peers[place] = default;
        NextHeartbeat = default;
    }

    /// <summary>A link came up: the next heartbeat is sent at once.</summary>
    public void LinkUp() => NextHeartbeat = default;

    /// <summary>A message shows that the owner of <paramref name="ballot"/> leads.</summary>
    /// <returns>True if that was not known.</returns>
    public bool Follow(Ballot ballot)
    {
        if (ballot <= Leader)
        {
            return false;
        }
        Leader = ballot;
        return true;
    }

    public void ForgetLeader() => Leader = Ballot.None;

    /// <summary>
    /// Whether messages passed both ways within the election timeout. While late bytes arrive, the heartbeats may be as
    /// late as they are.
    /// </summary>
    public bool IsConnected(int place)
    {
        if (place == context.Place)
        {
            return true;
        }
        ref var peer = ref _peers[place];
        var excess = context.Now - Instant.Min(peer.Heard, peer.Echoed) - context.Options.ElectionTimeout;
        return peer.IsKnown && peer.HasEchoed &&
            (excess <= TimeSpan.Zero || excess <= context.Delays.OfVotes(context.Members[place]).Progress);
    }

    /// <summary>Whether this replica is connected to quorums of both phases.</summary>
    public bool IsQuorumConnected()
    {
        var set = MemberSet.Empty;
        for (var place = 0; place < context.Voters.Count; place++)
        {
            set = IsConnected(place) ? set.With(place) : set;
        }
        return context.Quorums.IsPhase1Quorum(set) && context.Quorums.IsPhase2Quorum(set);
    }

    /// <summary>Whether this replica hears another node that leads and is connected to a quorum.</summary>
    public bool HearsLeader()
    {
        if (Leader.IsNone)
        {
            return false;
        }
        var place = context.Configuration.PlaceOf(Leader.Node);
        if (place < 0 || place == context.Place || !IsConnected(place))
        {
            return false;
        }
        ref var last = ref _peers[place].Last;
        return last.QuorumConnected && last.Leader == Leader;
    }

    /// <summary>
    /// Whether a connected peer leads with a quorum, or hears such a leader, under at least the promised ballot.
    /// </summary>
    public bool PeerHearsLeader(Ballot promised)
    {
        for (var place = 0; place < _peers.Length; place++)
        {
            if (place == context.Place || !IsConnected(place))
            {
                continue;
            }
            ref var last = ref _peers[place].Last;
            var leads = last.Leader.Node == context.Members[place];
            if (!last.Leader.IsNone && last.Leader >= promised && last.Leader.Node != context.Self &&
                (!leads || last.QuorumConnected))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether a connected peer that could lead instead knows far more chosen slots.</summary>
    public bool IsFarBehind(Slot chosenUpTo)
    {
        for (var place = 0; place < _peers.Length; place++)
        {
            if (place == context.Place || !IsConnected(place))
            {
                continue;
            }
            ref var last = ref _peers[place].Last;
            if (last.QuorumConnected && last.Electable && !_peers[place].IsReportIgnored &&
                IsFarBelow(chosenUpTo, last.ChosenUpTo))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Ignores the reports of connected peers that more is chosen than <paramref name="chosenUpTo"/>.
    /// </summary>
    /// <returns>How many peers reported that.</returns>
    public int IgnoreChosenReports(Slot chosenUpTo)
    {
        var count = 0;
        for (var place = 0; place < _peers.Length; place++)
        {
            if (place != context.Place && IsConnected(place) && _peers[place].Last.ChosenUpTo > chosenUpTo)
            {
                _peers[place].IsReportIgnored = true;
                context.Report(ReplicaEventKind.ChosenReportForgotten, Ballot.None, context.Members[place]);
                count++;
            }
        }
        return count;
    }

    /// <summary>The peer has delivered a chosen decree, so its reports count again.</summary>
    public void TrustChosenReport(int place) => _peers[place].IsReportIgnored = false;

    public bool IsChosenReportIgnored(int place) => _peers[place].IsReportIgnored;

    /// <summary>
    /// Whether a peer could lead now: connected to this replica and to a quorum, electable, and not far behind.
    /// </summary>
    public bool IsFitToLead(int place, Slot chosenUpTo)
    {
        ref var last = ref _peers[place].Last;
        return place != context.Place && KeepsUp(place, chosenUpTo) && last.QuorumConnected && last.Electable;
    }

    /// <summary>The highest ballot that any peer reports as promised.</summary>
    public Ballot HighestPromised()
    {
        var highest = Ballot.None;
        foreach (ref readonly var peer in _peers.AsSpan())
        {
            highest = peer.IsKnown ? Ballot.Max(highest, peer.Last.Promised) : highest;
        }
        return highest;
    }

    /// <summary>
    /// A connected peer that knows <paramref name="slot"/> to be chosen. The search begins after
    /// <paramref name="last"/>, so that peer is taken only if there is no other.
    /// </summary>
    public NodeId PeerThatKnows(Slot slot, NodeId last)
    {
        var lastPlace = _configuration.MemberPlaceOf(last) is var found and >= 0 ? found : context.Place;
        for (var i = 0; i < _peers.Length; i++)
        {
            var place = (lastPlace + 1 + i) % _peers.Length;
            if (place != context.Place && IsConnected(place) && _peers[place].Last.ChosenUpTo >= slot)
            {
                return context.Members[place];
            }
        }
        return NodeId.None;
    }

    /// <summary>A connected peer that hears a leader which this replica does not hear.</summary>
    public NodeId RelayToLeader(Ballot promised)
    {
        for (var place = 0; place < _peers.Length; place++)
        {
            if (place != context.Place && IsConnected(place) && !_peers[place].Last.Leader.IsNone &&
                _peers[place].Last.Leader >= promised && _peers[place].Last.Leader.Node != context.Self)
            {
                return context.Members[place];
            }
        }
        return NodeId.None;
    }

    /// <summary>Sends heartbeats when they are due, or when leader, quorum or electability have changed.</summary>
    public void SendWhenDue(Ballot promised, Ballot leader, Slot chosenUpTo)
    {
        var quorumConnected = IsQuorumConnected() && (_isElectable || context.Votes(context.Place));
        var changed = leader != _lastSent.Leader || quorumConnected != _lastSent.QuorumConnected ||
            Electable != _lastSent.Electable;
        if (context.Now < NextHeartbeat && !changed)
        {
            return;
        }
        NextHeartbeat = context.Now + context.Options.HeartbeatInterval;
        for (var place = 0; place < _peers.Length; place++)
        {
            if (context.Members[place] == context.Self)
            {
                continue;
            }
            ref var peer = ref _peers[place];
            _lastSent = new Heartbeat(
                context.Now.Nanoseconds,
                peer.IsKnown ? peer.Last.SentAt : 0,
                peer.IsKnown ? context.Now.Nanoseconds - peer.Heard.Nanoseconds : 0,
                promised, leader, quorumConnected, Electable, chosenUpTo);
            context.Output.Send(context.Members[place], _lastSent);
            if (NeedsCopy(place))
            {
                peer.Copied = context.Now;
                context.Output.LatePeers.Add(context.Members[place]);
            }
        }
    }

    /// <summary>Both ends miss the echoes, whichever direction has stalled. So both send copies.</summary>
    private bool NeedsCopy(int place) =>
        LongRoundTripTo(place) is var roundTrip && roundTrip > TimeSpan.Zero && IsConnected(place)
        && context.Now - _peers[place].Echoed > roundTrip + (context.Options.HeartbeatInterval * 2)
        && context.Now - _peers[place].EchoedWithoutCopy < context.Options.ElectionTimeout * CopiedTimeoutsMax;

    /// <summary>Zero on a quick link.</summary>
    private TimeSpan LongRoundTripTo(int place) => context.Delays.OfVotes(context.Members[place]).RoundTrip;

    /// <summary>
    /// Until the next heartbeat is due, the lag at the arrival of the last one counts. Otherwise the decrees since then
    /// would count as lag, and under load no member could be promoted or take over the leadership.
    /// </summary>
    private bool Lags(in PeerView peer, Slot chosenUpTo) =>
        context.Now - peer.Heard <= context.Options.HeartbeatInterval
            ? peer.WasFarBehind
            : IsFarBelow(peer.Last.ChosenUpTo, chosenUpTo);

    private bool IsFarBelow(Slot slot, Slot other) =>
        other.Number > slot.Number + (ulong)context.Options.CampaignLagSlotsMax;
}
