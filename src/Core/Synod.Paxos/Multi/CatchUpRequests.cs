namespace Synod.Paxos.Multi;

/// <summary>
/// Asks peers for chosen decrees that this replica lacks. One request is open at a time. The next one is sent when the
/// answer is complete, when its next decree is overdue, or when its peer has fallen silent and another one can answer.
/// </summary>
internal sealed class CatchUpRequests(
    ReplicaContext context, LogLearner learner, Connectivity connectivity, PeersAhead ahead)
{
    /// <summary>
    /// The most requests in a row without an answer. The last ones are a second apart, which is enough for a peer that
    /// reads from a slow disk.
    /// </summary>
    private const uint AttemptsMax = 12;
    private const uint PatienceDoublingsMax = 2;
    private const int RepeatedInARowMax = 5;

    private static readonly TimeSpan PatienceMax = TimeSpan.FromSeconds(30);

    /// <summary>How long the chosen prefix may stay unchanged before this replica asks.</summary>
    public static readonly TimeSpan StallPatience = TimeSpan.FromMilliseconds(50);

    private Instant _noPeerSince = Instant.Never;
    private Slot _first;
    private Slot _last;
    private NodeId _peer;

    /// <summary>The last peer that did not answer. Later requests prefer the others.</summary>
    private NodeId _failed;
    private bool _isOpen;
    private bool _isAnswered;
    private uint _attempts;
    private Instant _heardAt;
    private Instant _retryAt;
    private Instant _turnedAt;
    private TimeSpan _silence;
    private int _repeatedInARow;

    private bool WasStopped => context.Now - _turnedAt > context.Options.ElectionTimeout;

    /// <summary>Sends a request if the chosen prefix does not grow although more is known to be chosen.</summary>
    public void SendIfBehind()
    {
        _turnedAt = context.Now;
        if (learner.KnownChosen <= learner.ChosenUpTo)
        {
            learner.StalledSince = context.Now;
            Reset();
            return;
        }
        var detour = NodeId.None;
        if (_isOpen && learner.ChosenUpTo < _last)
        {
            detour = Detour();
            var isReplaced = detour != NodeId.None || CanReplaceSilentPeer();
            if (context.Now < _retryAt + context.Delays.OfCatchUp(_peer).BeforeReplace && !isReplaced)
            {
                return;
            }
            if (isReplaced)
            {
                // The delays of the silent peer say nothing about the next one.
                (_heardAt, _silence) = (context.Now, TimeSpan.Zero);
            }
            _failed = _peer;
            _attempts++;
        }
        else if (context.Now - learner.StalledSince < PatienceForAccept())
        {
            return;
        }
        _isOpen = false;
        var peer = detour != NodeId.None ? detour : NextPeer(_failed);
        if (peer == NodeId.None)
        {
            _noPeerSince = Instant.Min(_noPeerSince, context.Now);
            if (context.Now - _noPeerSince >= context.Options.ElectionTimeout)
            {
                ForgetReports();
            }
            return;
        }
        _noPeerSince = Instant.Never;
        if (_attempts >= AttemptsMax)
        {
            ForgetReports();
            return;
        }
        Send(peer);
    }

    /// <summary>A decree has arrived from a peer. The last one of an answer closes the request.</summary>
    public void HearAnswer(Slot slot, bool ends)
    {
        // A repeated request gets its answer twice. The second answer must not close the next request.
        if (!_isOpen || slot < _first || slot > _last)
        {
            return;
        }
        // While this process was stopped, it could not receive the answer. That time does not count as silence of the
        // peer.
        LearnSilence(WasStopped ? TimeSpan.Zero : context.Now - _heardAt);
        _heardAt = context.Now;
        _attempts = 0;
        _retryAt = context.Now + Patience();
        _isAnswered = ends;
        _isOpen = !ends;
    }

    /// <summary>
    /// The link to a peer was lost. Its answer may be lost too, so the request is repeated without delay.
    /// </summary>
    public void LinkDown(NodeId peer)
    {
        if (_isOpen && _peer == peer)
        {
            _retryAt = Instant.Min(_retryAt, context.Now);
        }
    }

    /// <summary>After a snapshot or a change of members, the next decrees are requested without delay.</summary>
    public void ContinueAtOnce() => (_isOpen, _isAnswered, _attempts) = (false, true, 0);

    public void Write(StateWriter writer)
    {
        writer.Write(WasStopped);
        writer.WriteSince(_noPeerSince, context.Now, context.Options.ElectionTimeout);
        writer.Write(_isAnswered);
        writer.WriteNumber(_attempts);
        writer.WriteNumber((ulong)_silence.Ticks);
        writer.WriteNumber((ulong)_repeatedInARow);
        writer.Write(_failed);
        writer.Write(_isOpen);
        if (_isOpen)
        {
            writer.Write(_first);
            writer.Write(_last);
            writer.Write(_peer);
            writer.WriteSince(_heardAt, context.Now, PatienceMax);
            writer.WriteUntil(_retryAt, context.Now);
        }
    }

    public void Read(ref StateReader reader)
    {
        _turnedAt = reader.ReadBool() ? new Instant(long.MinValue / 2) : context.Now;
        _noPeerSince = reader.ReadSince(context.Now);
        _isAnswered = reader.ReadBool();
        _attempts = reader.ReadUInt32();
        _silence = TimeSpan.FromTicks(checked((long)reader.ReadNumber()));
        _repeatedInARow = reader.ReadCount();
        _failed = reader.ReadNodeId();
        _isOpen = reader.ReadBool();
        if (_isOpen)
        {
            _first = reader.ReadSlot();
            _last = reader.ReadSlot();
            _peer = reader.ReadNodeId();
            _heardAt = reader.ReadSince(context.Now);
            _retryAt = reader.ReadUntil(context.Now);
        }
    }

    /// <summary>
    /// How long the next decree may still come from the leader. A link keeps the order, so an Accept of a later slot
    /// shows that the next one is not in its queue.
    /// </summary>
    private TimeSpan PatienceForAccept()
    {
        var hasGap = context.Log.Top > learner.ChosenUpTo && !context.Log.IsFilled(learner.ChosenUpTo.Next);
        var delay = hasGap ? default : context.Delays.OfVotes(connectivity.Leader.Node);
        return _isAnswered ? delay.Progress : StallPatience + delay.BeforeReplace;
    }

    private NodeId NextPeer(NodeId last) =>
        connectivity.PeerThatKnows(learner.ChosenUpTo.Next, last) is var peer && peer != NodeId.None
            ? peer
            : ahead.Pick(_attempts);

    /// <summary>
    /// A frozen peer closes no connection, but its heartbeats end. The patience can be much longer than an election
    /// timeout, so it must not decide alone.
    /// </summary>
    private bool CanReplaceSilentPeer() =>
        connectivity.LastHeartbeatOf(_peer) is null && !ahead.Contains(_peer) && NextPeer(_peer) != NodeId.None;

    /// <summary>
    /// A replica that lags has often asked the former leader, whose full line has caused the election. A request stays
    /// with the present leader, because on lines that are all slow each answer would otherwise travel twice.
    /// </summary>
    /// <returns>A peer without a backlog that should get the open request instead, or none.</returns>
    private NodeId Detour()
    {
        if (_peer == connectivity.Leader.Node || _attempts > 0 || !HasBacklog(_peer))
        {
            return NodeId.None;
        }
        var other = _peer;
        for (var left = context.Members.Count; left > 0; left--)
        {
            other = connectivity.PeerThatKnows(learner.ChosenUpTo.Next, other);
            if (other == NodeId.None || !HasBacklog(other))
            {
                return other;
            }
        }
        return NodeId.None;
    }

    /// <summary>A detour gets the answer twice. The mere jitter of a link is not worth that.</summary>
    private bool HasBacklog(NodeId peer) => context.Delays.OfVotes(peer).Progress > context.Options.RetransmitInterval;

    private void Send(NodeId peer)
    {
        if (_attempts == 0)
        {
            _heardAt = context.Now;
            _silence = _silence > context.Options.RetransmitInterval * 2 ? _silence / 2 : TimeSpan.Zero;
        }
        (_isOpen, _isAnswered, _peer) = (true, false, peer);
        _last = Slot.Min(learner.KnownChosen, learner.ChosenUpTo + (ulong)context.Options.CatchUpSlotsMax);
        _first = learner.ChosenUpTo.Next;
        context.Output.Send(peer, new CatchUp(_first, _last));
        _retryAt = context.Now + Patience();
    }

    private void Reset()
    {
        _noPeerSince = Instant.Never;
        (_isOpen, _isAnswered, _attempts) = (false, false, 0);
    }

    /// <summary>
    /// Peers report chosen slots that none of them delivers. Their reports are ignored until they deliver a decree.
    /// </summary>
    private void ForgetReports()
    {
        learner.ForgetReports();
        Reset();
        if (connectivity.IgnoreChosenReports(learner.ChosenUpTo) == 0)
        {
            context.Report(ReplicaEventKind.ChosenReportForgotten, Ballot.None, NodeId.None);
        }
    }

    /// <summary>
    /// Remembers how long a peer was silent. After a repeated request, the answer may belong to any of its copies (Karn
    /// and Partridge 1987), so a slow link and lost requests look the same. Then the silence counts for at most an
    /// election timeout at first, and for twice as much each time that this happens in a row.
    /// </summary>
    private void LearnSilence(TimeSpan silence)
    {
        if (silence <= context.Options.RetransmitInterval)
        {
            return;
        }
        if (_attempts > 0)
        {
            var limit = context.Options.ElectionTimeout * (1 << _repeatedInARow);
            silence = silence < limit ? silence : limit;
            _repeatedInARow = Math.Min(_repeatedInARow + 1, RepeatedInARowMax);
        }
        else
        {
            _repeatedInARow = 0;
        }
        _silence = silence > _silence ? silence : _silence;
    }

    /// <summary>
    /// How long to wait for the next decree of an answer: four times the longest silence in the last answers. More
    /// requests do not help a peer that reads from a slow disk, and over a narrow link every repeated answer delays the
    /// next one. Each new request halves the remembered silence, so that one bad moment does not count for long.
    /// </summary>
    private TimeSpan Patience()
    {
        var interval = context.Options.RetransmitInterval;
        var learned = _silence * 4 > interval ? _silence * 4 : interval;
        var patience = learned * (1 << (int)Math.Min(_attempts, PatienceDoublingsMax));
        return patience < PatienceMax ? patience : PatienceMax;
    }
}
