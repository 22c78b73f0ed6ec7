using System.Runtime.InteropServices;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Apply;

/// <summary>
/// Applies decrees and the snapshots of peers in the order of their slots. A decree that needs a damaged value waits
/// here with all later ones.
/// </summary>
internal sealed class DecreeApplier
{
    /// <summary>A read error can pass, so an interrupted command is also tried without an answer of a peer.</summary>
    private static readonly TimeSpan ResumeEvery = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly ReplicatedState _state;
    private readonly OwnSession _own;
    private readonly Func<CommandEnvelope, bool> _isWanted;
    private readonly DecreePauses _pauses;
    private readonly CommandPreloader _preloader;
    private readonly SnapshotTaker _taker;
    private readonly SnapshotBuilder _builder;

    /// <summary>
    /// An interrupted decree, and all later ones. They count as unapplied, so the core stops at its limits for those.
    /// </summary>
    private readonly Queue<LearnedDecree> _deferred;
    private Instant _resumeAt;

    public DecreeApplier(
        NodeContext node, OwnSession own, DecreePauses pauses, SnapshotTaker taker, SnapshotBuilder builder,
        Queue<LearnedDecree> deferred)
    {
        _node = node;
        _state = node.State;
        _own = own;
        _isWanted = own.IsWanted;
        _pauses = pauses;
        _preloader = new CommandPreloader(node.Service);
        _taker = taker;
        _builder = builder;
        _deferred = deferred;
        AppliedBytes = -deferred.Sum(static decree => (long)decree.Decree.Value.Length); // The core counts from 0.
    }

    /// <summary>The bytes of the decrees from the core actor that are applied, or covered by a snapshot.</summary>
    public long AppliedBytes { get; private set; }

    /// <summary>Whether a decree waits for a damaged value.</summary>
    public bool IsStalled => _deferred.Count > 0;

    public void Apply(ApplyBatch batch)
    {
        var decrees = CollectionsMarshal.AsSpan(batch.Decrees);
        for (var i = 0; i < decrees.Length; i++)
        {
            _preloader.Before(decrees, i);
            ref readonly var decree = ref decrees[i];
            if (decree.Slot > batch.Install && _state.AppliedUpTo < batch.Install)
            {
                Install(batch.Install);
            }
            if (IsStalled || !TryApply(decree, batch, i))
            {
                _deferred.Enqueue(decree);
            }
        }
        if (_state.AppliedUpTo < batch.Install)
        {
            Install(batch.Install);
        }
        else if (batch.Install != Slot.Zero)
        {
            _builder.Discard(batch.Install); // The awaited value may have come before the snapshot.
        }
    }

    /// <summary>Tries the interrupted decree again if that is due, and returns whether it was.</summary>
    public bool RetryIfDue(Instant now)
    {
        if (_state.Awaited is not { } awaited || (now < _resumeAt && _state.Filed!.Needs(awaited)))
        {
            return false;
        }
        _resumeAt = now + ResumeEvery;
        Resume();
        return true;
    }

    private void Resume()
    {
        while (_deferred.TryPeek(out var decree) && TryApply(decree, batch: null, place: 0))
        {
            _deferred.Dequeue();
        }
    }

    /// <param name="decree">The decree.</param>
    /// <param name="batch">Its batch; null for a deferred decree, which cannot pause.</param>
    /// <param name="place">Its place in that batch.</param>
    /// <returns>False if the decree needs a damaged value.</returns>
    private bool TryApply(in LearnedDecree decree, ApplyBatch? batch, int place)
    {
        _pauses.Begin(batch, place);
        var applied = _state.Apply(decree, _isWanted);
        _pauses.End();
        if (applied.Kind == AppliedKind.Interrupted)
        {
            return false;
        }
        AppliedBytes += decree.Decree.Value.Length;
        _taker.Applied(_state, decree.Decree.Value.Length);
        if (DivergenceJudge.IsCompared(decree.Slot) && !_state.IsAhead)
        {
            // If the mailbox is full this comparison is skipped. The next one covers everything before it as well.
            _node.Queues.EffectSums.TryPost(new EffectSumAt(decree.Slot, _state.Machine.EffectSum));
        }
        var envelope = applied.Envelope;
        switch (applied.Kind)
        {
            case AppliedKind.Ran:
                _own.Ran(envelope, applied.Outcome);
                break;
            case AppliedKind.LeaderCommandRan:
                _node.Service.LeaderCommandApplied();
                break;
            case AppliedKind.SessionOpened:
                _node.Sessions.SessionsChanged(_state.Sessions);
                if (envelope.Session == _node.Options.Self.Number)
                {
                    _own.Opened(nonce: envelope.Sequence, applied.Session);
                }
                break;
            case AppliedKind.OutcomeForgotten:
                _own.Fail(envelope.Session, envelope.Sequence, Failure.OutcomeForgotten);
                break;
            case AppliedKind.ClientSessionRefused:
                _own.Fail(envelope.Session, envelope.Sequence, Failure.LimitExceeded);
                break;
        }
        return true;
    }

    /// <summary>Replaces the state with that of a peer's snapshot, which covers all decrees up to the slot.</summary>
    private void Install(Slot slot)
    {
        _node.Service.BeforeInstall();
        _taker.GiveUp();
        _taker.Skip(slot);
        _state.Install(_builder.Take(slot));
        _pauses.Use(_state.Machine);
        _node.Service.Installed(_state.Machine);
        // An undamaged snapshot can still contain a state that differs from that of the other replicas. The next
        // comparison detects this. It may be at this slot.
        if (!_state.IsAhead)
        {
            _node.Queues.EffectSums.TryPost(new EffectSumAt(slot, _state.Machine.EffectSum));
        }
        _node.Sessions.SessionsChanged(_state.Sessions);
        _own.Installed();
        while (_deferred.TryPeek(out var covered) && covered.Slot <= slot)
        {
            AppliedBytes += _deferred.Dequeue().Decree.Value.Length;
        }
        Resume();
    }
}
