using System.Runtime.InteropServices;
using Synod.Contracts;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Engine.Values;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Apply;

/// <summary>
/// The apply actor: applies chosen commands in slot order, ends the requests that wait for them, and runs reads. A long
/// read delays only this actor, and never a heartbeat. An exception ends the node, so each open request is always in
/// exactly one place that <see cref="Stop"/> empties.
/// </summary>
internal sealed class ApplyActor
{
    private const int BatchesPerTurn = 64;
    private const int DirectPerTurn = 1024;

    /// <summary>With fewer commands, too few loads overlap to repay the additional search.</summary>
    private const int PreloadedMin = 4;

    /// <summary>With more commands, the data of the first ones could leave the cache before their turn.</summary>
    private const int PreloadedMax = 32;

    private static readonly TimeSpan ReadTick = TimeSpan.FromMilliseconds(100);

    /// <summary>A read error can pass, so an interrupted command is also tried without an answer of a peer.</summary>
    private static readonly TimeSpan ResumeEvery = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly ReplicatedState _state;
    private readonly StateMachineService _service;
    private readonly SessionBoard _sessions;
    private readonly NodeQueues _queues;
    private readonly OwnSession _own;
    private readonly ApplyReads _reads;
    private readonly List<ReadOnlyMemory<byte>> _preloaded = new(PreloadedMax);
    private readonly SnapshotTaker _taker;
    private readonly SnapshotBuilder _builder;
    private readonly ChosenFile _chosen;
    private readonly Func<CommandEnvelope, bool> _isWanted;
    private readonly ValueRepair _repair;
    private readonly ApplyInbox _inbox;
    private readonly Action _pause;

    /// <summary>
    /// An interrupted decree, and all later ones. They count as unapplied, so the core stops at its limits for those.
    /// </summary>
    private readonly Queue<LearnedDecree> _deferred;

    /// <summary>The decree that is being applied, as a place in its batch.</summary>
    private ApplyBatch? _batch;
    private int _decree;
    private CommandPauses? _pauses;
    private Instant _resumeAt;
    private long _appliedBytes;

    public ApplyActor(
        NodeContext node, SnapshotTaker taker, SnapshotBuilder builder, ChosenFile chosen,
        Queue<LearnedDecree> deferred)
    {
        _node = node;
        _state = node.State;
        _service = node.Service;
        _sessions = node.Sessions;
        _queues = node.Queues;
        _taker = taker;
        _builder = builder;
        _chosen = chosen;
        _own = new OwnSession(node);
        _reads = new ApplyReads(node, recoveredUpTo: _state.AppliedUpTo + (ulong)deferred.Count);
        _isWanted = _own.IsWanted;
        _repair = new ValueRepair(node);
        _pauses = (_state.Machine as IPausingStateMachine)?.Pauses;
        _inbox = new ApplyInbox(node, _reads.Run);
        _pause = () => _inbox.Pause(_batch!, _decree, _reads.Waiting);
        _deferred = deferred;
        _appliedBytes = -deferred.Sum(static decree => (long)decree.Decree.Value.Length); // The core counts from 0.
    }

    /// <summary>One turn.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant Turn(Instant now)
    {
        _node.Applying.BeginTurn();
        _service.Advance(now);
        var taken = 0;
        while (taken < BatchesPerTurn && _inbox.TryTakeBatch(out var batch))
        {
            taken++;
            Take(_batch = batch);
            _batch = null;
            batch.Clear();
            _queues.Spent.TryPost(batch);
            _node.Applying.BatchEnded();
        }
        for (var i = 0; i < DirectPerTurn && _inbox.TryTakeDirect(out var request); i++)
        {
            _reads.Run(request);
        }
        _reads.Expire(now);
        var next = _service.Turn(now, isIdle: taken == 0);
        _state.CloseCopies(all: false);
        var hasMore = _builder.Turn();
        next = Instant.Min(next, _taker.Turn(now, _state));
        next = Instant.Min(next, _repair.Turn(now));
        if (_state.Awaited is { } awaited && (now >= _resumeAt || !_state.Filed!.Needs(awaited)))
        {
            _resumeAt = now + ResumeEvery;
            Resume();
            EndBatch();
            hasMore = true;
        }
        _node.Applying.EndTurn();
        if (hasMore || !_inbox.IsEmpty)
        {
            return now;
        }
        return _reads.Waiting.Count > 0 ? Instant.Min(next, now + ReadTick) : next;
    }

    /// <summary>The node stops: every request that waits here ends.</summary>
    public void Stop(Failure failure)
    {
        // Nothing is applied any more, so the requests in batches that were not taken end as well.
        _batch?.FailAll(failure);
        while (_inbox.TryTakeBatch(out var batch))
        {
            batch.FailAll(failure);
        }
        _own.FailAll(failure);
        _reads.FailAll(failure);
        while (_inbox.TryTakeDirect(out var request))
        {
            request.Fail(failure);
        }
        // The host may close the state machine after this turn, so nothing may read from it any more.
        _taker.GiveUp();
        _builder.Discard();
        _state.CloseCopies(all: true);
        _service.Stop(failure);
    }

    private void Take(ApplyBatch batch)
    {
        // This turn may have begun long before the core posted the batch. Without this call, timers that the commands
        // start would begin too early.
        _service.Advance(batch.PostedAt);
        _reads.Waiting.AddRange(batch.Reads); // Before the decrees, so that their pauses can run these reads.
        batch.Reads.Clear();
        _own.Register(batch.Registrations);
        foreach (var statement in batch.ChosenStatements)
        {
            _chosen.Write(statement); // Otherwise a killed process could show less after its restart than before.
        }
        var decrees = CollectionsMarshal.AsSpan(batch.Decrees);
        for (var i = 0; i < decrees.Length; i++)
        {
            if (i % PreloadedMax == 0 && decrees.Length - i >= PreloadedMin)
            {
                Preload(decrees[i..Math.Min(i + PreloadedMax, decrees.Length)]);
            }
            ref readonly var decree = ref decrees[i];
            if (batch.Install != Slot.Zero && decree.Slot > batch.Install && _state.AppliedUpTo < batch.Install)
            {
                Install(batch.Install);
            }
            _decree = i;
            if (_deferred.Count > 0 || !TryApply(decree, _pauses))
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
        foreach (var (session, sequence, failure) in batch.Expiries)
        {
            _own.Fail(session, sequence, failure);
        }
        EndBatch();
    }

    private void Resume()
    {
        while (_deferred.TryPeek(out var decree) && TryApply(decree, pauses: null))
        {
            _deferred.Dequeue();
        }
    }

    private void EndBatch()
    {
        _reads.RunApplied();
        _sessions.StalledAt = _deferred.Count > 0 ? _state.AppliedUpTo.Next.Number : 0;
        _sessions.AnsweredBelow = _own.AnsweredBelow;
        _sessions.AppliedUpTo = _state.AppliedUpTo.Number;
        _sessions.AppliedBytes = _appliedBytes;
        _service.BatchApplied();
    }

    private void Preload(ReadOnlySpan<LearnedDecree> decrees)
    {
        foreach (ref readonly var learned in decrees)
        {
            var bytes = learned.Decree.Value.Bytes;
            if (learned.Decree.Kind == DecreeKind.Command
                && bytes.Span is [(byte)EnvelopeKind.Command, ..] and { Length: > CommandEnvelope.Length })
            {
                _preloaded.Add(bytes[CommandEnvelope.Length..]);
            }
        }
        _service.Preload(CollectionsMarshal.AsSpan(_preloaded));
        _preloaded.Clear();
    }

    /// <returns>False if the decree needs a damaged value.</returns>
    private bool TryApply(in LearnedDecree decree, CommandPauses? pauses)
    {
        pauses?.Begin(_pause, _node.Options.StepsBetweenPauses);
        var applied = _state.Apply(decree, _isWanted);
        pauses?.End();
        _inbox.EndPauses();
        if (applied.Kind == AppliedKind.Interrupted)
        {
            return false;
        }
        _appliedBytes += decree.Decree.Value.Length;
        _taker.Applied(_state, decree.Decree.Value.Length);
        if (DivergenceJudge.IsCompared(decree.Slot) && !_state.IsAhead)
        {
            // If the mailbox is full this comparison is skipped. The next one covers everything before it as well.
            _queues.EffectSums.TryPost(new EffectSumAt(decree.Slot, _state.Machine.EffectSum));
        }
        var envelope = applied.Envelope;
        switch (applied.Kind)
        {
            case AppliedKind.Ran:
                _own.Ran(envelope, applied.Outcome);
                break;
            case AppliedKind.LeaderCommandRan:
                _service.LeaderCommandApplied();
                break;
            case AppliedKind.SessionOpened:
                _sessions.SessionsChanged(_state.Sessions);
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
        _service.BeforeInstall();
        _taker.GiveUp();
        _taker.Skip(slot);
        _state.Install(_builder.Take(slot));
        _pauses = (_state.Machine as IPausingStateMachine)?.Pauses;
        _service.Installed(_state.Machine);
        // An undamaged snapshot can still contain a state that differs from that of the other replicas. The next
        // comparison detects this. It may be at this slot.
        _queues.EffectSums.TryPost(new EffectSumAt(slot, _state.Machine.EffectSum));
        _sessions.SessionsChanged(_state.Sessions);
        _own.Installed();
        while (_deferred.TryPeek(out var covered) && covered.Slot <= slot)
        {
            _appliedBytes += _deferred.Dequeue().Decree.Value.Length;
        }
        Resume();
    }
}
