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

    /// <summary>A verdict takes longer only if it waits for a full line.</summary>
    private static readonly TimeSpan ResultWithin = TimeSpan.FromSeconds(1);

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

    /// <summary>Whether that verdict shows more than a backlog of this node, so that no trial is needed.</summary>
    private bool _isFaulty;
    private volatile ClientAdvice _advice;

    /// <summary>Any thread may read it.</summary>
    public ClientAdvice Advice => _advice;

    /// <summary>Whether this node still needs reliefs, although the others have managed its clients.</summary>
    private bool HasLostTrial => _reliefs?.Last - _reliefs?.TriedSince >= (_isFaulty ? RoundTime : TrialTime);

    /// <summary>The end of the trial, until a verdict from after that time shows its result.</summary>
    private Instant? UndecidedSince =>
        _reliefs?.TriedSince + TrialTime is { } end && !(_judged?.AskedAt >= end) ? end : null;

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
        FollowReliefs(now, self);
        if (UndecidedSince <= now || (_reliefs is not null && TrafficWatch.NeedsVerdict(now, now, proofs)))
        {
            proofs.Ask();
        }
        _advice = _isolation.Wait >= 2 * context.Settings.ElectionTimeout ? ClientAdvice.CutOff
            : HasLostTrial || IsResultOverdue(now) || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
            : now < _backoff.HoldsUntil ? ClientAdvice.Avoid
            : ClientAdvice.Use;
    }

    /// <summary>A relief from just before the end of the trial stands, unless a verdict soon refutes it.</summary>
    private bool IsResultOverdue(Instant now) =>
        now - UndecidedSince >= ResultWithin && UndecidedSince - _reliefs?.Last < ResultWithin;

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
        var lacksProofs = voters.Count(voter => verdict.CopyOf(voter.Id, store) is null) > voters.Length / 2;
        _isFaulty = lacksProofs
            || Array.Find(voters, voter => voter.Id == self).Reach is { LacksOwnStep: true } or { Blocked: > 0 };
        if (_reliefs is not null && lacksProofs)
        {
            // The line that has delayed these proofs also delays the next relief.
            context.Links.Proofs.SendIfLinked(self, new ReliefNotice());
        }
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

    private void FollowReliefs(Instant now, NodeId self)
    {
        if (now - _reliefs?.Last >= ReliefHoldsFor)
        {
            _reliefs = null;
        }
        if (_reliefs is { } reliefs && !HasLostTrial && DoesAnotherWait(self))
        {
            _reliefs = reliefs with { TriedSince = now };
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

    /// <summary>A member that is relieved itself does not count, because it can share the fault of this node.</summary>
    private bool DoesAnotherWait(NodeId self) => view().Members.Any(member => member.IsServing && member.Id != self
        && context.Links.Proofs.Waits.ContainsKey((member.Id, StoreName.Registers.Number)));
}
