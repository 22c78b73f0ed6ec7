using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>Exchanges the notes of the members, and measures their absences. Any node may become the leader.</summary>
internal sealed class PresenceTracker(NodeOptions options, AutopilotOptions autopilot, MemberBoard board, IPeers links)
{
    /// <summary>Notes are repeated, because they can be lost, and because they show a member that catches up.</summary>
    private const int NotesPerElectionTimeout = 2;

    /// <summary>A stopping learner waits so many heartbeats, because the leader may just be giving it a vote.</summary>
    private const int StoppingHeartbeatsMin = 3;

    /// <summary>A voter that is not excused within so many election timeouts gives up its vote.</summary>
    private const int ExcuseTimeoutsMax = 2;

    private readonly SortedList<NodeId, MemberPresence> _members = [];
    private readonly SortedSet<NodeId> _listeners = [];
    private Instant _sendAt;
    private Instant _countedAt = Instant.Never;
    private Instant _stoppingSince = Instant.Never;
    private bool _keepsVote;
    private bool _isExcused;
    private NodeId _excused;
    private ulong _countedUnder;

    public PresenceView Presence =>
        new(options.Self, autopilot, options.Replica.ElectionTimeout, new Dictionary<NodeId, MemberPresence>(_members));

    /// <summary>
    /// The peer may be a new process, so its last note no longer counts. After an excused absence it gets the whole
    /// delay to catch up.
    /// </summary>
    public void LinkUp(NodeId peer)
    {
        var seen = _members.GetValueOrDefault(peer);
        _members[peer] = seen with { Note = null, Behind = seen.KeepsVote ? TimeSpan.Zero : seen.Behind };
        _listeners.Add(peer);
        _sendAt = default;
    }

    public void LinkDown(NodeId peer) => _listeners.Remove(peer);

    /// <summary>
    /// A member that was gone before this node came is as silent as the others say, and has been behind for as long.
    /// Otherwise it would keep its vote and its place while the other instances restart or are replaced quickly. Its
    /// own note refutes that, because only its line to those others may have been cut.
    /// </summary>
    public void Take(NodeId from, MemberNote note)
    {
        var sender = _members.GetValueOrDefault(from);
        _members[from] = sender with
        {
            Note = note,
            Silent = TimeSpan.Zero,
            Behind = sender.Behind - sender.Inherited,
            Inherited = TimeSpan.Zero,
        };
        foreach (var (member, time) in note.Silences)
        {
            var seen = _members.GetValueOrDefault(member);
            if (IsUnheard(member) && seen.Silent < time)
            {
                var more = time > seen.Behind ? time - seen.Behind : TimeSpan.Zero;
                _members[member] =
                    seen with { Silent = time, Behind = seen.Behind + more, Inherited = seen.Inherited + more };
            }
        }
        board.Pausing = [.. _members.Where(static each => each.Value.KeepsVote).Select(static each => each.Key)];
    }

    public void Turn(Instant now)
    {
        if (board.IsStopping && _stoppingSince == Instant.Never)
        {
            (_stoppingSince, _sendAt) = (now, now);
            _keepsVote = board.RecentView is { } view && Autopilot.CanKeepVote(view, options.Self);
        }
        if (now < _sendAt)
        {
            return;
        }
        var note = new MemberNote(autopilot.Zone, autopilot.PeerUrl, _stoppingSince != Instant.Never)
        {
            KeepsVote = _keepsVote,
            Excused = _excused,
            Silences = [.. _members.Where(each => each.Value.Silent >= options.Replica.ElectionTimeout)
                .Select(static each => (each.Key, each.Value.Silent))],
        };
        _sendAt = now + (note.IsStopping
            ? options.Replica.HeartbeatInterval
            : options.Replica.ElectionTimeout / NotesPerElectionTimeout);
        Take(options.Self, note);
        var bytes = note.ToBytes();
        foreach (var peer in _listeners)
        {
            links.TrySend(peer, PeerLane.Control, bytes.Span);
        }
    }

    /// <summary>Counts the time since the last call, and tells the board what follows for this node.</summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="view">Null while the node knows no leader.</param>
    public void Count(Instant now, MembershipView? view)
    {
        // After a pause of this node, the others would seem to have been absent.
        var elapsed = _countedAt == Instant.Never || now - _countedAt > options.Replica.ElectionTimeout
            ? TimeSpan.Zero
            : now - _countedAt;
        _countedAt = view is null ? Instant.Never : now;
        if (view is not null)
        {
            Count(view, elapsed);
            board.HasSettled |= Autopilot.HasSettled(view);
        }
        Excuse(now, view);
        board.MayStop = _isExcused || (_stoppingSince != Instant.Never
            && now - _stoppingSince >= options.Replica.HeartbeatInterval * StoppingHeartbeatsMin
            && (board.List is not { } list || Autopilot.AreAllStopping(list, Presence) || (view is null
                ? board.RecentView is null && !list.Voters.IsVoter(options.Self)
                    && list.PreviousVoters?.IsVoter(options.Self) != true
                : Autopilot.HasTransferredVotes(view))));
    }

    /// <summary>A node without a leader has counted nothing yet, and its informant may restart before that.</summary>
    private bool IsUnheard(NodeId member) => _members.TryGetValue(member, out var seen)
        ? seen is { Note: null, Silent.Ticks: > 0 }
        : board.List?.Find(member) is not null;

    /// <summary>
    /// A voter stops with its vote only if all others have agreed while none of them was stopping. Otherwise two could
    /// do so at once, or the leader could take another vote and count on this one.
    /// </summary>
    private void Excuse(Instant now, MembershipView? view)
    {
        var before = (_keepsVote, _excused);
        var voters = view?.List.Voters.Voters ?? [];
        _excused = board.Pausing.FirstOrDefault(member => view is not null && Autopilot.CanKeepVote(view, member));
        _isExcused |= _keepsVote && _excused == options.Self
            && voters.All(voter => voter == options.Self || _members[voter].Note?.Excused == options.Self);
        _keepsVote = _isExcused || (_keepsVote && (view is null || _excused == options.Self)
            && now - _stoppingSince < options.Replica.ElectionTimeout * ExcuseTimeoutsMax);
        _sendAt = before == (_keepsVote, _excused) ? _sendAt : now;
    }

    private void Count(MembershipView view, TimeSpan elapsed)
    {
        foreach (var gone in _members.Keys.Where(id => view.List.Find(id) is null).ToList())
        {
            _members.Remove(gone);
        }
        foreach (var member in view.List.Members)
        {
            var seen = _members.GetValueOrDefault(member.Id);
            var keepsUp = view.KeepingUp.Contains(member.Id);
            var stranded = view.List.Number == _countedUnder && !seen.IsStopping ? seen.Stranded : TimeSpan.Zero;
            if (member.Role == MemberRole.Leaving && keepsUp && seen.Note is { IsStopping: false })
            {
                stranded += elapsed;
            }
            // A distant learner seems to lag after each change of members. These moments must not add up.
            var hasNewGrace = member.Role == MemberRole.Learner && view.List.Number != _countedUnder
                && seen.Behind < options.Replica.ElectionTimeout;
            var isThere = hasNewGrace || (member.IsVoter ? keepsUp : view.IsReady(member));
            _members[member.Id] = seen with
            {
                Behind = isThere ? TimeSpan.Zero : seen.Behind + elapsed,
                Inherited = isThere ? TimeSpan.Zero : seen.Inherited,
                Silent = keepsUp ? TimeSpan.Zero : seen.Silent + elapsed,
                Stranded = stranded,
                Stopping = seen.IsStopping ? seen.Stopping + elapsed : TimeSpan.Zero,
            };
        }
        _countedUnder = view.List.Number;
    }
}
