using System.Runtime.InteropServices;
using Synod.Contracts;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Engine.Values;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Values;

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
    private readonly PendingCommands _pending = new();
    private readonly List<ReadBatch> _waitingReads = [];
    private readonly List<ReadOnlyMemory<byte>> _preloaded = new(PreloadedMax);
    private readonly SnapshotTaker _taker;
    private readonly SnapshotBuilder _builder;
    private readonly ChosenFile _chosen;
    private readonly Func<CommandEnvelope, bool> _isWanted;
    private readonly ValueRepair _repair;
    private readonly ApplyInbox _inbox;
    private readonly Action<QueryRequest> _run;
    private readonly Action _pause;

    /// <summary>
    /// An interrupted decree, and all later ones. They count as unapplied, so the core stops at its limits for those.
    /// </summary>
    private readonly Queue<LearnedDecree> _deferred;

    /// <summary>The last slot of the journal at the start. Clients may have seen it, so no read shows less.</summary>
    private readonly Slot _recoveredUpTo;

    /// <summary>The decree that is being applied, as a place in its batch.</summary>
    private ApplyBatch? _batch;
    private int _decree;
    private CommandPauses? _pauses;
    private Instant _resumeAt;
    private long _appliedBytes;
    private ulong _session;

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
        _isWanted = IsWanted;
        _repair = new ValueRepair(node);
        _pauses = (_state.Machine as IPausingStateMachine)?.Pauses;
        _inbox = new ApplyInbox(node, _run = Run);
        _pause = () => _inbox.Pause(_batch!, _decree, _waitingReads);
        _deferred = deferred;
        _recoveredUpTo = _state.AppliedUpTo + (ulong)deferred.Count;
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
            Run(request);
        }
        ExpireReads(now);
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
        return _waitingReads.Count > 0 ? Instant.Min(next, now + ReadTick) : next;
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
        _pending.Restart(failure);
        foreach (var batch in _waitingReads)
        {
            batch.Fail(failure);
        }
        _waitingReads.Clear();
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
        _waitingReads.AddRange(batch.Reads); // Before the decrees, so that their pauses can run these reads.
        batch.Reads.Clear();
        Register(batch.Registrations);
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
            if (session == _session && _pending.TryTake(sequence, out var request))
            {
                request.Fail(failure);
            }
        }
        EndBatch();
    }

    private void Register(List<Registration> registrations)
    {
        var taken = 0;
        try
        {
            foreach (var (session, sequence, request) in registrations)
            {
                if (session == _session)
                {
                    _pending.Add(sequence, request);
                }
                taken++;
                if (session != _session)
                {
                    request.Fail(Failure.Stopped); // Its session was replaced after the command had left.
                }
            }
        }
        finally
        {
            registrations.RemoveRange(0, taken);
        }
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
        RunReads();
        _sessions.StalledAt = _deferred.Count > 0 ? _state.AppliedUpTo.Next.Number : 0;
        _sessions.AnsweredBelow = _pending.AnsweredBelow;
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

    private bool IsWanted(CommandEnvelope envelope)
    {
        var request = envelope.Session == _session ? _pending.Find(envelope.Sequence) : null;
        request?.BeforeApply(_state.Machine);
        return request is not null;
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
        if (applied.Kind == AppliedKind.Ran &&
            applied.Envelope.Session == _session && _pending.TryTake(applied.Envelope.Sequence, out var request))
        {
            End(request, applied.Outcome);
        }
        else if (applied.Kind == AppliedKind.LeaderCommandRan)
        {
            _service.LeaderCommandApplied();
        }
        else if (applied.Kind == AppliedKind.SessionOpened)
        {
            _sessions.SessionsChanged(_state.Sessions);
            if (applied.Envelope.Session == _node.Options.Self.Number)
            {
                SessionOpened(applied.Envelope.Sequence, applied.Session);
            }
        }
        else if (applied.Kind is AppliedKind.OutcomeForgotten or AppliedKind.ClientSessionRefused &&
            applied.Envelope.Session == _session && _pending.TryTake(applied.Envelope.Sequence, out var refused))
        {
            refused.Fail(
                applied.Kind == AppliedKind.OutcomeForgotten ? Failure.OutcomeForgotten : Failure.LimitExceeded);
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
        if (_state.Sessions.NonceOf(_node.Options.Self) is var nonce and not 0)
        {
            SessionOpened(nonce, _state.Sessions.SessionOf(_node.Options.Self));
        }
        if (_session != 0)
        {
            // The snapshot contains the effects of some waiting commands, but not their outcomes, so these requests
            // fail. The other commands can still be applied.
            _pending.FailSettled(sequence => _state.Sessions.IsSettled(_session, sequence), Failure.TimedOut);
        }
        while (_deferred.TryPeek(out var covered) && covered.Slot <= slot)
        {
            _appliedBytes += _deferred.Dequeue().Decree.Value.Length;
        }
        Resume();
    }

    /// <summary>
    /// Called when a session of this node was opened. The node uses the session if its nonce is the one that the core
    /// has chosen. Otherwise a late command of an earlier process has replaced the node's session.
    /// </summary>
    private void SessionOpened(ulong nonce, ulong session)
    {
        var own = nonce == _sessions.Nonce ? session : 0;
        if (own == _session)
        {
            return; // The same opening was chosen twice.
        }
        if (_session != 0)
        {
            // The old session is gone, so the outcome of its waiting commands is unknown.
            _pending.Restart(Failure.Stopped);
            // The core must see this before it sees the new session. Otherwise it would treat the first commands of the
            // new session as answered.
            _sessions.AnsweredBelow = _pending.AnsweredBelow;
        }
        _session = own;
        _sessions.Session = own;
    }

    private void RunReads()
    {
        var kept = 0;
        for (var i = 0; i < _waitingReads.Count; i++)
        {
            var batch = _waitingReads[i];
            if (batch.Index > _state.AppliedUpTo)
            {
                _waitingReads[kept++] = batch;
                continue;
            }
            _sessions.ReadsEnded += batch.End(_run);
        }
        _waitingReads.RemoveRange(kept, _waitingReads.Count - kept);
    }

    /// <summary>
    /// Fails reads whose slot is not applied in time, for example because this node was cut off after the leader's
    /// answer.
    /// </summary>
    private void ExpireReads(Instant now)
    {
        for (var i = _waitingReads.Count - 1; i >= 0; i--)
        {
            if (now - _waitingReads[i].Since >= _node.Options.RequestTimeout + _sessions.LinkProgress)
            {
                _sessions.ReadsEnded += _waitingReads[i].Fail(Failure.NoLeader);
                _waitingReads.RemoveAt(i);
            }
        }
    }

    /// <summary>
    /// Ends a request whose command was applied. If an exception prevents the answer, only the request fails. The node
    /// continues, because the command has changed the state in the same way on all replicas.
    /// </summary>
    private void End(CommandRequest request, Outcome? outcome)
    {
        if (outcome is null)
        {
            request.Fail(Failure.AnswerFailed); // One of its values is damaged.
            return;
        }
        try
        {
            request.Applied(outcome, _state.Machine);
        }
        catch (InvariantViolatedException)
        {
            request.Fail(Failure.AnswerFailed);
            throw;
        }
        catch (Exception e) when (e is not InvariantViolatedException)
        {
            Fail(request, e);
        }
    }

    private void Run(QueryRequest request)
    {
        if (_state.AppliedUpTo < _recoveredUpTo)
        {
            request.Fail(Failure.ValueDamaged);
            return;
        }
        try
        {
            request.Run(_state.Machine);
        }
        catch (DamagedValueException)
        {
            request.Fail(Failure.ValueDamaged); // The repair reports the damage.
        }
        catch (InvariantViolatedException)
        {
            request.Fail(Failure.Stopped);
            throw;
        }
        catch (Exception e) when (e is not InvariantViolatedException)
        {
            Fail(request, e);
        }
    }

    private void Fail(NodeRequest request, Exception why)
    {
        _node.Observer.RequestFailed(why);
        request.Fail(Failure.AnswerFailed);
    }
}
