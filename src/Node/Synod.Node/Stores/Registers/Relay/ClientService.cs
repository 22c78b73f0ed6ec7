using Synod.Engine.Core;
using Synod.Engine.Leaders;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>Whether the clients of the registers should use a node, if another one serves.</summary>
internal enum ClientAdvice
{
    Use,

    /// <summary>Sentinel names another member. Load balancers keep this one, because all may be overloaded.</summary>
    Avoid,

    /// <summary>It also fails the check of a load balancer.</summary>
    Leave,

    /// <summary>No heartbeats pass to a majority and back. It takes no clients, whatever the others do.</summary>
    CutOff,
}

/// <summary>
/// Decides the <see cref="ClientAdvice"/> for this node (decision 0051). Each voter leads the commands of its own
/// clients, so the <see cref="LeaderChoice"/> judges it as it would a leader.
/// </summary>
internal sealed class ClientService(StoreContext context, Func<RelayView> view)
{
    /// <summary>It bridges the time to the next verdict of a peer, and the way of its notice.</summary>
    private static readonly TimeSpan ReliefHoldsFor = TimeSpan.FromSeconds(10);

    /// <summary>The reliefs of one round of verdicts arrive within this time.</summary>
    private static readonly TimeSpan RoundTime = Proof.StepTimeMax;

    /// <summary>An overload follows the clients of Sentinel to the next member, and shows within this time.</summary>
    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(5);

    private readonly LateVoters _lateVoters = new(context);
    private readonly WaitGauge _isolation = new(context.Settings.HeartbeatInterval * 2);

    /// <summary>Without its clients the node looks sound, and they would come back at once.</summary>
    private readonly Backoff _backoff = new();

    /// <summary>
    /// Since when the other members have served without a wait, and the last relief. It is null after a long pause,
    /// and the back-off holds while it is set.
    /// </summary>
    private (Instant TriedSince, Instant Last)? _reliefs;
    private MemberVerdict? _judged;

    /// <summary>Whether that verdict shows a fault of this node that no load on its lines explains.</summary>
    private bool _isFaulty;

    /// <summary>Whether load balancers should leave too. It is set only while there are reliefs.</summary>
    private bool _hasLostTrial;
    private volatile ClientAdvice _advice;

    /// <summary>Any thread may read it.</summary>
    public ClientAdvice Advice => _advice;

    public void Look(Instant now, IProofSource proofs)
    {
        var self = context.Keys.Node.Status.Self;
        var configuration = context.Board.List?.Voters;
        var voters = configuration?.Voters ?? [];
        _isolation.SampleCondition(now, voters.Count > 0 && voters.Count(context.Hears) <= voters.Count / 2);
        if (voters.Count > 2)
        {
            _lateVoters.Look(now, voters, proofs);
        }
        if (configuration is not null && proofs.Last is { } verdict && !ReferenceEquals(verdict, _judged))
        {
            _judged = verdict;
            Judge(_lateVoters.AddTo(now, verdict), self, configuration);
        }
        FollowReliefs(now);
        FollowTrial(now, self);
        if (_reliefs is not null && TrafficWatch.NeedsVerdict(now, now, proofs))
        {
            proofs.Ask();
        }
        _advice = _isolation.Wait >= 2 * context.Settings.ElectionTimeout ? ClientAdvice.CutOff
            : _hasLostTrial || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
            : now < _backoff.HoldsUntil ? ClientAdvice.Avoid
            : ClientAdvice.Use;
    }

    /// <summary>Each member judges for all, because one behind a full line gets its answers too late.</summary>
    private void Judge(MemberVerdict verdict, NodeId self, Configuration configuration)
    {
        var store = StoreName.Registers.Number;
        Candidate[] voters =
        [
            .. configuration.Voters.Select(voter => new Candidate(
                voter, HasStalled: false, Reach.Of(voter, verdict, configuration.Voters, store), Standing: default,
                IsFit: true)),
        ];
        _isFaulty = Array.Find(voters, voter => voter.Id == self).Reach is { LacksOwnStep: true } or { Blocked: > 0 };
        // A register needs only a majority. A relieved node has no clients that could wait, so it counts as waiting.
        foreach (var voter in voters.Where(static voter => !voter.Reach.IsMajority))
        {
            var doWritesWait =
                verdict.Waiting.Contains((voter.Id, store)) || (voter.Id == self && _reliefs is not null);
            if (LeaderChoice.ChallengeTo(voter, voters, configuration.Quorums, doWritesWait)
                is { Successor.Reach.IsQuick: true })
            {
                context.Links.Proofs.SendIfLinked(voter.Id, new ReliefNotice());
            }
        }
    }

    private void FollowReliefs(Instant now)
    {
        if (now - _reliefs?.Last >= ReliefHoldsFor)
        {
            _reliefs = null;
            _hasLostTrial = false;
        }
        if (!context.Links.Proofs.TakeRelief())
        {
            return;
        }
        if (_reliefs is null)
        {
            _backoff.Grow(now);
        }
        _backoff.Renew(now);
        _reliefs = (_reliefs?.TriedSince ?? now, now);
        Check.That(_reliefs.Value.TriedSince <= now && now + ReliefHoldsFor <= _backoff.HoldsUntil);
    }

    /// <summary>The trial is lost if own commands still wait, although the others have managed theirs.</summary>
    private void FollowTrial(Instant now, NodeId self)
    {
        if (_reliefs is not { } reliefs || _hasLostTrial)
        {
            return;
        }
        // A member that is relieved itself does not count, because it can share the fault of this node.
        if (view().Members.Any(member => member.IsServing && member.Id != self && DoCommandsWait(now, member.Id)))
        {
            _reliefs = reliefs with { TriedSince = now };
        }
        else
        {
            _hasLostTrial = _isFaulty
                ? reliefs.Last - reliefs.TriedSince >= RoundTime
                : now - reliefs.TriedSince >= TrialTime && DoCommandsWait(now, self);
        }
    }

    private bool DoCommandsWait(Instant now, NodeId member) =>
        context.Links.Proofs.Waits.TryGetValue((member, StoreName.Registers.Number), out var reportedAt)
        && now - reportedAt < 2 * TrafficWatch.ReportEvery;
}
