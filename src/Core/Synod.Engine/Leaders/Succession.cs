using Synod.Engine.Core;
using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Leaders;

/// <summary>Keeps the times of the <see cref="LeaderChoice"/> for one log, and acts on its result.</summary>
internal sealed class Succession(NodeContext node, LogHost host, OwnStalls stalls)
{
    /// <summary>The last leader counts as recent for so many election timeouts.</summary>
    private const int ElectionTimeoutsMax = 3;

    /// <summary>A change of leader counts for the back-off if the last trouble is at most so old.</summary>
    private static readonly TimeSpan TroubleCountsFor = TimeSpan.FromSeconds(5);

    private readonly NodeId _self = node.Options.Self;
    private readonly TimeSpan _timeout = node.Options.Replica.ElectionTimeout;
    private readonly Candidates _candidates = new(node, host);
    private readonly Backoff _backoff = new();

    /// <summary>The time and the leader of the last look. The time never decreases.</summary>
    private (Instant At, NodeId Leader) _looked;

    /// <summary>The last leader. It stays during an election.</summary>
    private NodeId _leader;

    /// <summary>Its priority, or that of a preferred successor. It is 0 while the leader is drained.</summary>
    private byte _wantedPriority;
    private Ballot _leaderBallot;
    private (Instant At, ulong Configuration) _leaderSeen;

    /// <summary>Until when a stall of the leader, or a waiting write, counts as the cause of a change.</summary>
    private Instant _troubleUntil;

    /// <summary>Why and since when the leader is worse. It begins between <see cref="_triedAt"/> and now.</summary>
    private (Reason Reason, Instant Since)? _wait;

    /// <summary>A stall has its own wait. Otherwise short stalls would keep restarting the other one.</summary>
    private Instant? _stalledSince;

    /// <summary>The last change of leader, or this node's last attempt at one.</summary>
    private Instant _triedAt;
    private int _drains;

    /// <summary>Whether this node may be elected. Rule 4 only delays it, because better voters may fail.</summary>
    public bool IsElectable(Instant now) =>
        stalls.Current == Stall.None && !(host.Leader == NodeId.None && LeavesFirstAttempt(now));

    /// <summary>One turn. It needs no timer, because the core has a turn at every heartbeat.</summary>
    public void Turn(Instant now)
    {
        // After the loss of a leader, rule 4 must not count it as a better voter.
        var pause = host.Leader == _looked.Leader ? node.Options.Replica.HeartbeatInterval / 2 : TimeSpan.Zero;
        if (now < _looked.At + pause)
        {
            return;
        }
        _looked = (now, host.Leader);
        stalls.Look(now);
        _candidates.Look(now, isStalled: stalls.Current != Stall.None);
        if (_candidates.Find(host.Leader) is not { } leader)
        {
            MissLeader(now);
            return;
        }
        Follow(now, leader);
        var quorums = host.Configuration.Quorums;
        if (LeaderChoice.ChallengeTo(leader, _candidates.Voters, quorums, _candidates.DoWritesWait) is { } challenge)
        {
            Pursue(now, challenge);
        }
        else
        {
            EndWaits();
        }
    }

    private void Pursue(Instant now, in Challenge challenge)
    {
        var verdict = _candidates.Verdict;
        var since = SinceWhen(now, challenge.Reason);
        Check.That(_triedAt <= since && since <= now);
        var due = LeaderChoice.DueAt(challenge, since, _backoff, _timeout);
        var successor = challenge.Successor.Id;
        if (challenge.Reason == Reason.Priority)
        {
            _wantedPriority = challenge.Successor.Standing.Priority;
        }
        // A sound leader decides alone, because a successor that has just restarted has forgotten the back-off.
        var mayAct = host.IsLeading || (_self == successor && challenge.Reason is Reason.Stall or Reason.Reach);
        if (now < due || !mayAct)
        {
            return;
        }
        // A stall needs no probe, so its leader is replaced before leases run out.
        if (challenge.Reason != Reason.Stall && !(verdict?.AskedAt >= due))
        {
            _candidates.Proofs?.Ask();
            return;
        }
        EndWaits();
        _triedAt = now;
        node.Observer.ReplacingLeader(challenge.Leader.Id, successor, challenge.Reason);
        if (_self == successor)
        {
            host.Campaign(now);
        }
        else
        {
            // The successor may see the voters differently, and one that runs 0.5.0 waits for this request.
            host.TransferLeadership(now, successor);
        }
    }

    private Instant SinceWhen(Instant now, Reason reason)
    {
        if (reason == Reason.Stall)
        {
            return _stalledSince ??= now;
        }
        _stalledSince = null;
        if (_wait is not { } wait || wait.Reason != reason)
        {
            // A verdict shows the links as they were when it was asked for. That can be after this turn has begun.
            var seenAt = reason == Reason.Reach ? Instant.Min(_candidates.Verdict!.AskedAt, now) : now;
            wait = (reason, Instant.Max(seenAt, _triedAt));
            _wait = wait;
        }
        return wait.Since;
    }

    private void EndWaits() => (_wait, _stalledSince) = (null, null);

    private void Follow(Instant now, in Candidate leader)
    {
        var isElected = host.LeaderBallot != _leaderBallot && host.Configuration.Number == _leaderSeen.Configuration;
        if (leader.Id != _leader || (isElected && _wantedPriority > leader.Standing.Priority))
        {
            TakeChange(now, leader);
        }
        _leaderBallot = host.LeaderBallot;
        // The standing of a leader is forgotten with its link, before this log notices the loss.
        _wantedPriority = leader.Standing.IsDrained ? default : Math.Max(_wantedPriority, leader.Standing.Priority);
        _leaderSeen = (now, host.Configuration.Number);
        if (leader.HasStalled || _candidates.DoWritesWait)
        {
            _troubleUntil = now + TroubleCountsFor;
        }
        if (_candidates.Proofs is not { } proofs)
        {
            return;
        }
        node.Members.RecentLeader = leader.Id;
        if (proofs.Drains is var drains && drains != _drains)
        {
            _drains = drains;
            _backoff.Release(); // The operator waits for this drain.
        }
    }

    private void TakeChange(Instant now, in Candidate next)
    {
        // A preferred voter that keeps failing, as a leader or in its campaign, would otherwise keep causing elections.
        if (_leaderSeen.At < _troubleUntil || _wantedPriority > next.Standing.Priority)
        {
            _backoff.Grow(now);
        }
        else
        {
            _backoff.Release();
        }
        _leader = next.Id;
        _wantedPriority = 0;
        EndWaits();
        _triedAt = now;
    }

    /// <summary>The wait goes on, because the heartbeats of a leader behind a full line come and go.</summary>
    private void MissLeader(Instant now)
    {
        if (now - _leaderSeen.At >= (_timeout * ElectionTimeoutsMax) + host.Delays.Progress
            || _leaderSeen.Configuration != host.Configuration.Number)
        {
            node.Members.RecentLeader = NodeId.None;
        }
    }

    /// <summary>A voter with late heartbeats waits too, or it would outbid a leader that it has yet to hear.</summary>
    private bool LeavesFirstAttempt(Instant now)
    {
        var lateness = host.Delays.OwnLateness();
        return now - _leaderSeen.At < (_timeout / 2) + lateness && _candidates.Find(_self) is { } own
            && (lateness > TimeSpan.Zero || LeaderChoice.IsOutranked(own, _candidates.Voters));
    }
}
