using Synod.Engine.Core;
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

/// <summary>Decides the <see cref="ClientAdvice"/> for this node from the verdicts (decision 0051).</summary>
internal sealed class ClientService(StoreContext context)
{
    /// <summary>It bridges the time to the next verdict of a peer, and the way of its notice.</summary>
    private static readonly TimeSpan ReliefHoldsFor = TimeSpan.FromSeconds(10);

    private readonly HandicapWatch _own = new();
    private readonly LateVoters _lateVoters = new(context);
    private readonly WaitGauge _isolation = new(context.Settings.HeartbeatInterval * 2);

    /// <summary>Without its clients the node looks sound, and they would come back at once.</summary>
    private readonly Backoff _absences = new(TimeSpan.FromSeconds(5), factor: 2, TimeSpan.FromMinutes(10));
    private Instant _avoidedUntil;
    private Instant _relievedUntil;
    private bool _hasFault;
    private volatile ClientAdvice _advice;

    /// <summary>Any thread may read it.</summary>
    public ClientAdvice Advice => _advice;

    public void Look(Instant now, IProofSource proofs)
    {
        var self = context.Keys.Node.Status.Self;
        var voters = context.Board.List?.Voters.Voters ?? [];
        _isolation.SampleCondition(now, voters.Count > 0 && voters.Count(context.Hears) <= voters.Count / 2);
        if (voters.Count > 2)
        {
            _lateVoters.Look(now, voters, proofs);
        }
        if (proofs.Last is { } verdict && !ReferenceEquals(verdict, _own.Verdict))
        {
            Take(now, verdict, self, voters);
        }
        var isRelieved = context.Links.Proofs.TakeRelief();
        if (isRelieved)
        {
            _relievedUntil = now + ReliefHoldsFor;
        }
        if (_own.IsConfirmed(HandicapWatch.ConfirmedAfter) || isRelieved)
        {
            if (now >= _avoidedUntil)
            {
                _absences.Fail(now);
            }
            _avoidedUntil = now + _absences.WaitAt(now);
        }
        if (_own.NeedsVerdict(now))
        {
            proofs.Ask();
        }
        _advice = _isolation.Wait >= 2 * context.Settings.ElectionTimeout ? ClientAdvice.CutOff
            : _hasFault || now < _relievedUntil || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
            : now < _avoidedUntil ? ClientAdvice.Avoid
            : ClientAdvice.Use;
    }

    private void Take(Instant now, MemberVerdict shared, NodeId self, IReadOnlyList<NodeId> voters)
    {
        var verdict = _lateVoters.AddTo(now, shared);
        var ranking = new Ranking(verdict, voters, StoreName.Registers.Number);
        _own.Take(shared, ranking.HandicapOf(self), ranking.HasWideLinesBeside(self));
        _hasFault = _own.HasFaultLasted(HandicapWatch.ConfirmedAfter) && (_hasFault || AreOthersQuick(self));

        // Each member judges for all, because one behind a full line gets no answers in time for a verdict of its own.
        foreach (var voter in voters.Where(voter => verdict.Waiting.Contains((voter, StoreName.Registers.Number))))
        {
            if (!ranking.Serves(voter) && AreOthersQuick(voter) && ranking.HasWideLinesBeside(voter))
            {
                context.Links.Proofs.SendIfLinked(voter, new ReliefNotice());
            }
        }

        // Under an overload, one member can just miss the time that the others just meet.
        bool AreOthersQuick(NodeId member) =>
            verdict.Able(voters.Except([member]), StoreName.Registers).Count > voters.Count / 2;
    }
}
