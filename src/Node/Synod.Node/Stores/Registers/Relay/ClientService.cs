using Synod.Engine.Core;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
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
    private readonly HandicapWatch _own = new();
    private readonly WaitGauge _isolation = new(context.Settings.HeartbeatInterval * 2);

    /// <summary>Without its clients the node looks sound, and they would come back at once.</summary>
    private readonly Backoff _absences = new(TimeSpan.FromSeconds(5), factor: 2, TimeSpan.FromMinutes(10));
    private Instant _avoidedUntil;
    private bool _isUnable;
    private volatile ClientAdvice _advice;

    /// <summary>Any thread may read it.</summary>
    public ClientAdvice Advice => _advice;

    public void Look(Instant now, IProofSource proofs)
    {
        var self = context.Keys.Node.Status.Self;
        var voters = context.Board.List?.Voters.Voters ?? [];
        _isolation.SampleCondition(now, voters.Count > 0 && voters.Count(context.Hears) <= voters.Count / 2);
        if (proofs.Last is { } verdict && !ReferenceEquals(verdict, _own.Verdict))
        {
            var ranking = new Ranking(verdict, voters, StoreName.Registers.Number);
            _own.Take(verdict, ranking.HandicapOf(self), ranking.HasWideLinesBeside(self));
            var failsClients = _own.HasFaultLasted(HandicapWatch.ConfirmedAfter)
                || verdict.Waiting.Contains((self, StoreName.Registers.Number));
            // Under an overload, one member can just miss the time that the others just meet.
            var areOthersQuick = verdict.Able(voters.Except([self]), StoreName.Registers).Count > voters.Count / 2;
            _isUnable = _own.IsConfirmed(HandicapWatch.ConfirmedAfter)
                && (_isUnable || (failsClients && areOthersQuick));
        }
        if (_own.IsConfirmed(HandicapWatch.ConfirmedAfter))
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
            : _isUnable || proofs.StandingOf(self).IsDrained ? ClientAdvice.Leave
            : now < _avoidedUntil ? ClientAdvice.Avoid
            : ClientAdvice.Use;
    }
}
