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
internal sealed class ClientService(StoreContext context)
{
    /// <summary>It bridges the time to the next verdict of a peer, and the way of its notice.</summary>
    private static readonly TimeSpan ReliefHoldsFor = TimeSpan.FromSeconds(10);

    /// <summary>The reliefs of one round of verdicts arrive within this time.</summary>
    private static readonly TimeSpan RoundTime = Proof.StepTimeMax;

    private readonly LateVoters _lateVoters = new(context);
    private readonly WaitGauge _isolation = new(context.Settings.HeartbeatInterval * 2);

    /// <summary>Without its clients the node looks sound, and they would come back at once.</summary>
    private readonly Backoff _backoff = new();

    /// <summary>The first and the last relief; null after a long pause. The back-off holds while it is set.</summary>
    private (Instant First, Instant Last)? _reliefs;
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
        FollowReliefs(now);
        if (_reliefs is not null && TrafficWatch.NeedsVerdict(now, now, proofs))
        {
            proofs.Ask();
        }
        // An overload follows the clients of Sentinel to the next member, so it causes no second round of reliefs.
        _advice = _isolation.Wait >= 2 * context.Settings.ElectionTimeout ? ClientAdvice.CutOff
            : _reliefs?.Last - _reliefs?.First >= RoundTime || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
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
        _reliefs = (_reliefs?.First ?? now, now);
        Check.That(_reliefs.Value.First <= now && now + ReliefHoldsFor <= _backoff.HoldsUntil);
    }
}
