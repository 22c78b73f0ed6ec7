// Who should lead?
//
// An election replaces a leader that is gone. But heartbeats are short and need no disk. So they also come from a
// leader whose disk hangs, or whose line is too narrow for the writes. And an operator can want another leader.
//
// No member can predict whether another one would do better, because idle lines always look sound. So the cluster
// tries the best voter, and backs off if that does not help:
//
// 1. One order ranks the voters: no recent stall, then more voters reached, then not drained, then priority.
// 2. The best voter campaigns when the leader has been strictly worse for the whole wait, and a quorum can promise.
// 3. Each change away from a leader in trouble makes the next one wait longer. See Backoff.
// 4. Without a leader, all but the best voters wait half an election timeout.
//
// Every voter applies these rules to what it sees. Different views cost at most an election, because a campaign is
// safe at any time. This file has no state; Succession collects the facts and acts. See docs/decisions/0090.

using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Leaders;

/// <summary>What one member knows of a voter.</summary>
/// <param name="Id">The voter.</param>
/// <param name="HasStalled">Whether it has had a stall recently. For the leader: whether it has one now.</param>
/// <param name="Reach">What it has proved.</param>
/// <param name="Standing">What the operator wants of it.</param>
/// <param name="IsFit">Whether it hears a quorum and any leader, has no stall now, and is not far behind.</param>
internal readonly record struct Candidate(NodeId Id, bool HasStalled, Reach Reach, Standing Standing, bool IsFit)
{
    /// <summary>Whether it could promise for another voter, even if it is not fit to lead.</summary>
    public bool CanPromise { get; init; }

    /// <summary>Rule 1. A higher value is better.</summary>
    public (bool, int, bool, byte) Rank => (!HasStalled, Reach.Voters, !Standing.IsDrained, Standing.Priority);

    /// <summary>Among equal successors, one that has caught up comes first, because it serves reads at once.</summary>
    public ((bool, int, bool, byte), bool) Precedence => (Rank, Reach.HasCaughtUp);
}

/// <summary>The first part of the <see cref="Candidate.Rank"/> in which a leader is worse.</summary>
internal enum Reason
{
    Stall,
    Reach,
    Drain,
    Priority,
}

/// <summary>A voter that is strictly better than the leader.</summary>
internal readonly record struct Challenge(Candidate Leader, Candidate Successor, Reason Reason);

internal static class LeaderChoice
{
    /// <summary>Slow disks can keep a leader, but may elect none. A change then waits so many timeouts.</summary>
    private const int SlowQuorumTimeouts = 16;

    /// <summary>It is longer than one probe, so a single late one moves no leader.</summary>
    private static readonly TimeSpan ConfirmedAfter = TimeSpan.FromSeconds(3);

    /// <summary>Rules 1 and 2: who should replace this leader?</summary>
    /// <param name="leader">The leader.</param>
    /// <param name="voters">All voters, in the order of their configuration.</param>
    /// <param name="quorums">The quorums of that configuration.</param>
    /// <param name="doWritesWait">Whether the writes of any member wait.</param>
    /// <returns>Null if the leader should stay.</returns>
    public static Challenge? ChallengeTo(
        Candidate leader, ReadOnlySpan<Candidate> voters, QuorumSystem quorums, bool doWritesWait)
    {
        Candidate? found = null;
        var promising = MemberSet.Empty;
        for (var place = 0; place < voters.Length; place++)
        {
            var voter = voters[place];
            promising = voter.IsFit || voter.CanPromise ? promising.With(place) : promising;
            if (!voter.IsFit)
            {
                continue;
            }
            // Only a stall is worth a successor without its proofs. No follower of a failing leader can catch up.
            var isProved = voter.Reach.IsMajority
                && (voter.Reach.HasCaughtUp || (doWritesWait && voter.Reach.Voters > leader.Reach.Voters));
            if (voter.Id != leader.Id && (isProved || leader.HasStalled)
                && (found is not { } earlier || voter.Precedence.CompareTo(earlier.Precedence) > 0))
            {
                found = voter;
            }
        }
        if (found is not { } best || !quorums.IsPhase1Quorum(promising))
        {
            return null;
        }
        if (!doWritesWait && leader.Reach.Voters < best.Reach.Voters)
        {
            leader = leader with { Reach = best.Reach }; // A link that delays no write is no reason for an election.
        }
        if (best.Rank.CompareTo(leader.Rank) <= 0)
        {
            return null;
        }
        var reason = leader.HasStalled != best.HasStalled ? Reason.Stall
            : leader.Reach.Voters != best.Reach.Voters ? Reason.Reach
            : leader.Standing.IsDrained != best.Standing.IsDrained ? Reason.Drain
            : Reason.Priority;
        return new Challenge(leader, best, reason);
    }

    /// <summary>Rules 2 and 3: when does the wait of a challenge end?</summary>
    /// <param name="challenge">The challenge.</param>
    /// <param name="since">Since when the leader has been worse for that reason.</param>
    /// <param name="backoff">The back-off of the log.</param>
    /// <param name="timeout">The election timeout.</param>
    public static Instant DueAt(in Challenge challenge, Instant since, Backoff backoff, TimeSpan timeout)
    {
        var (leader, successor, reason) = challenge;
        // No load explains a stall of one member, or a link that passes only heartbeats. So no hold applies.
        var isFaulty = reason == Reason.Stall
            || (reason == Reason.Reach && leader.Reach.Blocked > successor.Reach.Blocked);
        var lacksOwnStep = reason == Reason.Stall || (reason == Reason.Reach && leader.Reach.LacksOwnStep);
        var wait = reason switch
        {
            _ when lacksOwnStep && !successor.Reach.IsQuick => timeout * SlowQuorumTimeouts,
            // In half a timeout, the peers report a stall that they share with the leader.
            Reason.Stall => timeout / 2 * (1 << backoff.ChangesAt(since)),
            Reason.Drain => timeout / 4,
            _ => ConfirmedAfter,
        };
        return (isFaulty ? since : Instant.Max(since, backoff.HoldsUntil)) + wait;
    }

    /// <summary>Rule 4: whether a voter leaves the first attempt of an election to a better one.</summary>
    public static bool IsOutranked(in Candidate own, ReadOnlySpan<Candidate> voters)
    {
        foreach (ref readonly var voter in voters)
        {
            if (voter.IsFit && voter.Rank.CompareTo(own.Rank) > 0)
            {
                return true;
            }
        }
        return false;
    }
}
