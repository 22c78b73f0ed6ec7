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
    private readonly LateVoters _lateVoters = new(context);
    private readonly WaitGauge _isolation = new(context.Settings.HeartbeatInterval * 2);

    /// <summary>Without its clients the node looks sound, and they would come back at once.</summary>
    private readonly Backoff _backoff = new();

    /// <summary>The back-off holds while it runs.</summary>
    private readonly MasterTrial _trial = new();
    private MemberVerdict? _judged;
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
        FollowReliefs(now, self);
        if (_trial.NeedsVerdict(now) || (_trial.IsRunning && TrafficWatch.NeedsVerdict(now, now, proofs)))
        {
            proofs.Ask();
        }
        _advice = _isolation.Wait >= 2 * context.Settings.ElectionTimeout ? ClientAdvice.CutOff
            : _trial.IsLost(now) || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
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
        var own = Array.Find(voters, voter => voter.Id == self).Reach;
        var unanswered = voters.Where(voter => verdict.CopyOf(voter.Id, store) is null).ToList();
        var missesProofs = unanswered.Exists(voter => verdict.Of(voter.Id) is not null);
        _trial.TakeVerdict(verdict.AskedAt, isFaulty: own.LacksOwnStep || own.Blocked > 0, missesProofs);
        if (_trial.IsRunning && unanswered.Count > voters.Length / 2)
        {
            // The line that has delayed these proofs also delays the next relief.
            context.Links.Proofs.SendIfLinked(self, new ReliefNotice());
        }
        // A register needs only a majority. A relieved node has no clients that could wait, so it counts as waiting.
        foreach (var voter in voters.Where(static voter => !voter.Reach.IsMajority))
        {
            var doWritesWait = verdict.Waiting.Contains((voter.Id, store)) || (voter.Id == self && _trial.IsRunning);
            if (LeaderChoice.ChallengeTo(voter, voters, configuration.Quorums, doWritesWait)
                is { Successor.Reach.IsQuick: true })
            {
                context.Links.Proofs.SendIfLinked(voter.Id, new ReliefNotice());
            }
        }
    }

    private void FollowReliefs(Instant now, NodeId self)
    {
        _trial.Look(now, doOthersWait: _trial.IsRunning && DoesAnotherWait(self));
        if (!context.Links.Proofs.TakeRelief())
        {
            return;
        }
        if (!_trial.IsRunning)
        {
            _backoff.Grow(now);
        }
        _backoff.Renew(now);
        _trial.TakeRelief(now);
        Check.That(now + MasterTrial.ReliefHoldsFor <= _backoff.HoldsUntil);
    }

    /// <summary>A member that is relieved itself does not count, because it can share the fault of this node.</summary>
    private bool DoesAnotherWait(NodeId self) => view().Members.Any(member => member.IsServing && member.Id != self
        && context.Links.Proofs.Waits.ContainsKey((member.Id, StoreName.Registers.Number)));
}
