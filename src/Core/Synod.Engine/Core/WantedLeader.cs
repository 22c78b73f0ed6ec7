using Synod.Engine.Log;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Tells the <see cref="Succession"/> of a whole node when the <see cref="Ranking"/> has wanted another leader for long
/// enough. It asks for the proofs that this needs.
/// </summary>
internal sealed class WantedLeader(NodeContext node, LogHost host, IProofSource proofs)
{
    private const int ElectionTimeoutsMax = 3;

    /// <summary>A drain waits for the transfer, and a priority does not.</summary>
    private static readonly TimeSpan DrainedWait = TimeSpan.FromMilliseconds(250);

    /// <summary>From this lateness of its heartbeats on, a member can lack the answers for a verdict.</summary>
    private static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(250);

    private readonly NodeId _self = node.Options.Self;
    private readonly WaitGauge _leaderLateness = new(node.Options.Replica.HeartbeatInterval * 2);
    private readonly HandicapWatch _own = new();

    /// <summary>Every voter counts the leaders with a backlog, because an overload moves with the leadership.</summary>
    private readonly Backoff _backlogs = new(HandicapWatch.ConfirmedAfter, factor: 4, TimeSpan.FromSeconds(30));

    /// <summary>Every voter counts the lost leaders with a higher priority than its own.</summary>
    private readonly Backoff _favourites = new(TimeSpan.FromSeconds(3), factor: 2, TimeSpan.FromMinutes(10));

    /// <summary>A drained member counts the leaders that it has relieved, whose idle lines look sound.</summary>
    private readonly Backoff _reliefs = new(DrainedWait, factor: 8, TimeSpan.FromMinutes(10));
    private int _drains;
    private NodeId _leader;
    private (Instant At, ulong Configuration) _leaderSeen;
    private bool _wasLeaderPreferred;
    private bool _hadLeaderHandicap;

    /// <summary>Since when this node leads beside a voter with a higher standing.</summary>
    private Instant _outrankedSince;

    /// <summary>It stays while no leader is heard.</summary>
    public NodeId LastLeader => _leader;

    private int OwnRank => proofs.StandingOf(_self).Rank;

    /// <summary>Whether this node should leave the first attempt of an election to the others.</summary>
    public bool IsSecondChoice(Instant now) => _own.IsRecent(now) || IsOutranked();

    /// <summary>
    /// How late this node would learn that a majority has elected another voter. Zero if they need it for that, or if
    /// the heartbeats of any of them are in time.
    /// </summary>
    public TimeSpan OwnLateness()
    {
        if (host.Delays.Progress == TimeSpan.Zero)
        {
            return TimeSpan.Zero; // Without a queue, longer round trips come from a longer route.
        }
        var voters = host.Configuration.Voters;
        var others = voters.Where(voter => voter != _self && host.LastHeartbeatOf(voter) is not null).ToList();
        var lateness = others.Count > voters.Count / 2 ? others.Min(host.Delays.LatenessOf) : TimeSpan.Zero;
        return lateness >= LateAfter ? lateness : TimeSpan.Zero;
    }

    public void Look(Instant now)
    {
        FollowLeader(now);
        if (proofs.Drains is var drains && drains != _drains)
        {
            _drains = drains;
            _reliefs.Reset();
        }
        _leaderLateness.SampleCondition(now, host.Delays.LatenessOf(_leader) >= LateAfter);
        if (proofs.Last is { } verdict && !ReferenceEquals(verdict, _own.Verdict))
        {
            var ranking = RankingAt(now);
            var handicap = host.IsLeading ? ranking.HandicapOfLeader(_self) : ranking.HandicapOf(_self);
            _own.Take(verdict, handicap, ranking.HasWideLinesBeside(_self));
            _hadLeaderHandicap = ranking.HandicapOfLeader(_leader) != Handicap.None
                || (_leaderLateness.Wait > TimeSpan.Zero && ranking.WaitsForNarrowLeader(_leader));
            if (_hadLeaderHandicap)
            {
                _backlogs.Prolong(now);
            }
        }
        if (!host.IsLeading || !IsOutranked())
        {
            _outrankedSince = now;
        }
        if (host.IsLeading && (_own.NeedsVerdict(now) || (now >= YieldsFrom(now) && !ShouldYield(now))))
        {
            proofs.Ask();
        }
    }

    /// <summary>Whether this node has had its handicap for so long that another one should try.</summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="patience">The least time for a fault.</param>
    public bool ShouldStepAside(Instant now, TimeSpan patience) => _own.IsRecent(now) && _own.HasLasted(patience)
        && _own.IsConfirmed(_backlogs.WaitAt(now));

    /// <summary>Whether this node is the best successor of a leader that cannot judge its own backlog.</summary>
    public bool ShouldTakeOver(Instant now)
    {
        if (_leaderLateness.Wait < _backlogs.WaitAt(now))
        {
            return false;
        }
        var ranking = RankingAt(now);
        var serving = host.Configuration.Voters.Where(ranking.Serves);
        return ranking.WaitsForNarrowLeader(_leader)
            && node.Members.BestFirst(now, host.Configuration, serving).FirstOrDefault() == _self;
    }

    /// <summary>Those of the voters that lack the handicap of this leader.</summary>
    public IEnumerable<NodeId> Better(Instant now, IEnumerable<NodeId> voters)
    {
        var ranking = RankingAt(now);
        return voters.Where(voter => ranking.CanRelieve(voter, _self));
    }

    /// <summary>Whether the last verdict finds the handicap in the links, and not in this node.</summary>
    public bool LacksLinks(Instant now) => _own.IsRecent(now) && RankingAt(now).HasOwnSteps(_self);

    /// <summary>Whether a voter with a higher standing has kept up for long enough, and was probed since.</summary>
    public bool ShouldYield(Instant now) => _own.Verdict is { } verdict && verdict.AskedAt >= YieldsFrom(now);

    /// <summary>Those of the voters for which a leader gives way although it serves.</summary>
    public IEnumerable<NodeId> Preferred(Instant now, IEnumerable<NodeId> voters) =>
        voters.Where(voter => proofs.StandingOf(voter).Rank > OwnRank && RankingAt(now).CanReplace(voter, _self));

    /// <summary>Begins the wait for the next attempt to yield.</summary>
    public void WaitAgain(Instant now) => _outrankedSince = now;

    private Ranking RankingAt(Instant now) => node.Members.RankingAt(now, host.Configuration);

    private Instant YieldsFrom(Instant now) =>
        _outrankedSince + (proofs.StandingOf(_self).IsDrained ? _reliefs : _favourites).WaitAt(now);

    private bool IsOutranked()
    {
        var voters = host.Configuration.Voters;
        for (var place = 0; place < voters.Count; place++)
        {
            if (proofs.StandingOf(voters[place]).Rank > OwnRank && host.KeepsUp(voters[place]))
            {
                return true;
            }
        }
        return false;
    }

    private void FollowLeader(Instant now)
    {
        if (host.Leader == NodeId.None)
        {
            var timeMax = (node.Options.Replica.ElectionTimeout * ElectionTimeoutsMax) + host.Delays.Progress;
            if (now - _leaderSeen.At >= timeMax || _leaderSeen.Configuration != host.Configuration.Number)
            {
                node.Members.RecentLeader = NodeId.None;
            }
            return;
        }
        _leaderSeen = (now, host.Configuration.Number);
        node.Members.RecentLeader = host.Leader;
        if (host.Leader != _leader)
        {
            if (_wasLeaderPreferred)
            {
                _favourites.Fail(now);
            }
            if (_hadLeaderHandicap)
            {
                _backlogs.Fail(now);
            }
            if (_hadLeaderHandicap && host.IsLeading && proofs.StandingOf(_self).IsDrained)
            {
                _reliefs.Fail(now);
            }
            _own.RestartOverloadWait();
            _leaderLateness.Excuse();
            _leader = host.Leader;
            _hadLeaderHandicap = false;
            _wasLeaderPreferred = false;
        }
        // The priority of a leader is forgotten with its link, before this log notices the loss.
        var standing = proofs.StandingOf(_leader);
        _wasLeaderPreferred =
            !standing.IsDrained && (_wasLeaderPreferred || standing.Priority > proofs.StandingOf(_self).Priority);
    }
}
