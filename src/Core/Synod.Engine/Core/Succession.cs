using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Decides whether this node may be elected, and when it asks another member to lead: because of its
/// <see cref="Stall"/>, or for the <see cref="WantedLeader"/>. It affects only liveness. See docs/decisions/0090.
/// </summary>
internal sealed class Succession(NodeContext node, LogHost host, OwnStalls stalls)
{
    /// <summary>A stall, or a slow choice of a decree, is remembered for so many election timeouts.</summary>
    private const int RememberedTimeouts = 5;

    /// <summary>The longest patience is half an election timeout, doubled so many times.</summary>
    private const int DoublingsMax = 5;

    /// <summary>An election needs two syncs within its timeout. A decree needs one.</summary>
    private const double SlowChoicePart = 0.4;

    /// <summary>It is longer than a round in which five members step aside with the longest patience.</summary>
    private static readonly TimeSpan DoublingsLast = TimeSpan.FromMinutes(2);

    private readonly NodeId _self = node.Options.Self;
    private readonly TimeSpan _timeout = node.Options.Replica.ElectionTimeout;
    private readonly TimeSpan _heartbeat = node.Options.Replica.HeartbeatInterval;
    private readonly WaitGauge _stall = new(node.Options.Replica.HeartbeatInterval * 2);
    private readonly WaitGauge _choices = new(node.Options.Replica.HeartbeatInterval * 2);

    /// <summary>For each voter that has had a stall, this node included: until when that counts against it.</summary>
    private readonly SortedList<NodeId, Instant> _doubtedUntil = [];
    private Instant _choicesSlowUntil;
    private Instant _lookAt;
    private Instant _leaderSeenAt;
    private (Instant At, int Place, int Times) _asked;
    private Ballot _askedUnder;

    /// <summary>Null without a whole node.</summary>
    private WantedLeader? _wanted;

    /// <summary>
    /// Whether this node may be elected. After a stall, with late heartbeats, or beside a better voter, it leaves the
    /// first attempt to the others. It does not refuse for longer, because they may all be unable.
    /// </summary>
    public bool IsElectable(Instant now) =>
        stalls.Current == Stall.None && !(host.Leader == NodeId.None && LeavesFirstAttempt(now));

    /// <summary>One turn. It needs no timer, because the core has a turn at every heartbeat.</summary>
    public void Turn(Instant now)
    {
        if (now < _lookAt)
        {
            return;
        }
        _lookAt = now + (_heartbeat / 2);
        stalls.Look(now);
        Remember(now);
        if ((node.Members.Followed ?? node.Members).Proofs is { } proofs)
        {
            _wanted ??= new WantedLeader(node, host, proofs);
            _wanted.Look(now);
        }
        if (now - _asked.At < _timeout)
        {
            return;
        }
        if (host.IsLeading)
        {
            AskIfNeeded(now);
        }
        else if (_wanted?.ShouldTakeOver(now) == true && IsElectable(now))
        {
            _asked = (now, _asked.Place, TimesAsked(now));
            node.Observer.TakingOver(_wanted.LastLeader);
            host.Campaign(now);
        }
    }

    private bool LeavesFirstAttempt(Instant now)
    {
        var lateness = _wanted?.OwnLateness() ?? TimeSpan.Zero;
        return now - _leaderSeenAt < (_timeout / 2) + lateness
            && (lateness > TimeSpan.Zero || IsDoubted(now, _self) || _wanted?.IsSecondChoice(now) == true);
    }

    private void AskIfNeeded(Instant now)
    {
        var patience = Patience(now);
        if (_stall.Wait >= patience && CanOthersElect(now))
        {
            StepAside(now, Successors(now), Describe(stalls.Current));
        }
        else if (_wanted?.ShouldStepAside(now, patience) == true)
        {
            StepAside(now, _wanted.Better(now, Successors(now)), _wanted.LacksLinks(now)
                ? "its lines to other members pass no long message in time; check their speed and their MTU"
                : Describe(Stall.Disk));
        }
        else if (_wanted?.ShouldYield(now) == true)
        {
            _wanted.WaitAgain(now);
            AskFirst(now, _wanted.Preferred(now, Successors(now)));
        }
    }

    private bool IsDoubted(Instant now, NodeId voter) =>
        _doubtedUntil.Count > 0 && _doubtedUntil.TryGetValue(voter, out var until) && now < until;

    private void Remember(Instant now)
    {
        var until = now + (_timeout * RememberedTimeouts);
        var (voters, isStalled) = (host.Configuration.Voters, stalls.Current != Stall.None);
        _stall.SampleCondition(now, isStalled);
        _choices.Sample(now, host.ChosenUpTo.Number, host.ChosenUpTo.Number + host.OpenSlots);
        if (_choices.Wait >= (_timeout * SlowChoicePart) + host.Delays.Progress)
        {
            _choicesSlowUntil = until;
        }
        if (isStalled && voters.Count > 1)
        {
            _doubtedUntil[_self] = until;
        }
        if (host.Leader == NodeId.None)
        {
            return; // A voter is not electable at the beginning of a configuration, which is no stall.
        }
        _leaderSeenAt = now;
        for (var place = 0; place < voters.Count; place++)
        {
            if (voters[place] != _self && host.LastHeartbeatOf(voters[place]) is { Electable: false })
            {
                _doubtedUntil[voters[place]] = until;
            }
        }
    }

    /// <summary>
    /// How long a stall must last. In the shortest time, the peers report a stall that they share with this node.
    /// The time doubles with each request, because a load can stall whichever member leads. It is longest while the
    /// other disks are slow too, because they may then be unable to elect any leader.
    /// </summary>
    private TimeSpan Patience(Instant now)
    {
        var areDisksSlow = now < _choicesSlowUntil && _wanted?.LacksLinks(now) != true;
        return _timeout / 2 * (1 << (areDisksSlow ? DoublingsMax : Math.Min(TimesAsked(now), DoublingsMax)));
    }

    private int TimesAsked(Instant now) => now - _asked.At < DoublingsLast ? _asked.Times : 0;

    /// <summary>A successor without a quorum of promises would end this leadership, and begin none.</summary>
    private bool CanOthersElect(Instant now)
    {
        var canPromise = !stalls.HasDiskWaited(now, _timeout / 2);
        var (voters, promising) = (host.Configuration.Voters, MemberSet.Empty);
        for (var place = 0; place < voters.Count; place++)
        {
            if (voters[place] == _self ? canPromise : host.KeepsUp(voters[place]))
            {
                promising = promising.With(place);
            }
        }
        return host.Configuration.Quorums.IsPhase1Quorum(promising);
    }

    /// <summary>Equal voters take turns, and one that has failed to campaign comes last.</summary>
    private IEnumerable<NodeId> Successors(Instant now)
    {
        var voters = host.Configuration.Voters;
        var inTurn = Enumerable.Range(_asked.Place + 1, voters.Count).Select(at => voters[at % voters.Count]).ToList();
        return node.Members.BestFirst(now, host.Configuration, inTurn.Where(voter => !IsDoubted(now, voter)))
            .OrderBy(voter => voter == inTurn[^1] && _askedUnder == host.LeaderBallot);
    }

    private void StepAside(Instant now, IEnumerable<NodeId> successors, string why)
    {
        var successor = AskFirst(now, successors);
        if (successor != NodeId.None)
        {
            _asked.Times++;
            _doubtedUntil[_self] = now + (_timeout * RememberedTimeouts);
            node.Observer.SteppingAside(successor, why);
        }
    }

    /// <returns>The first voter that could lead now, or none.</returns>
    private NodeId AskFirst(Instant now, IEnumerable<NodeId> successors)
    {
        foreach (var voter in successors)
        {
            if (host.TryTransferLeadership(now, voter))
            {
                _asked = (now, host.Configuration.PlaceOf(voter), TimesAsked(now));
                _askedUnder = host.LeaderBallot;
                return voter;
            }
        }
        return NodeId.None;
    }

    private static string Describe(Stall stall) => stall switch
    {
        Stall.Disk => "its disk does not finish a write; check the disk and its free space",
        Stall.Apply => "its apply thread is blocked or far behind; check the disk, and the load of the machine",
        _ => "a command waits for a damaged value; replace the disk soon",
    };
}
