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

    private static readonly TimeSpan ReadTick = TimeSpan.FromMilliseconds(100);

    private readonly NodeContext _node;
    private readonly ReplicatedState _state;
    private readonly StateMachineService _service;
    private readonly ApplyInbox _inbox;
    private readonly OwnSession _own;
    private readonly ApplyReads _reads;
    private readonly DecreeApplier _decrees;
    private readonly SnapshotTaker _taker;
    private readonly SnapshotBuilder _builder;
    private readonly ChosenFile _chosen;
    private readonly ValueRepair _repair;

    /// <summary>The batch that is being applied. After an exception, it still has requests.</summary>
    private ApplyBatch? _batch;
    private string? _reportedTrouble;

    public ApplyActor(
        NodeContext node, SnapshotTaker taker, SnapshotBuilder builder, ChosenFile chosen,
        Queue<LearnedDecree> deferred)
    {
        _node = node;
        _state = node.State;
        _service = node.Service;
        _taker = taker;
        _builder = builder;
        _chosen = chosen;
        _own = new OwnSession(node);
        _reads = new ApplyReads(node, recoveredUpTo: _state.AppliedUpTo + (ulong)deferred.Count);
        _repair = new ValueRepair(node);
        _inbox = new ApplyInbox(node, _reads.Run);
        _decrees = new DecreeApplier(node, _own, new DecreePauses(node, _inbox, _reads), taker, builder, deferred);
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
            _batch = batch;
            Take(batch);
            _batch = null;
            batch.Clear();
            _node.Queues.Spent.TryPost(batch);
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
        if (_decrees.RetryIfDue(now))
        {
            EndBatch();
            hasMore = true;
        }
        _node.Applying.EndTurn();
        if (_chosen.Trouble != _reportedTrouble)
        {
            _reportedTrouble = _chosen.Trouble;
            _node.Observer.ChosenFile(_reportedTrouble);
        }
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
        _decrees.Apply(batch);
        foreach (var (session, sequence, failure) in batch.Expiries)
        {
            _own.Fail(session, sequence, failure);
        }
        EndBatch();
    }

    private void EndBatch()
    {
        _reads.RunApplied();
        _node.Sessions.StalledAt = _decrees.IsStalled ? _state.AppliedUpTo.Next.Number : 0;
        _node.Sessions.AnsweredBelow = _own.AnsweredBelow;
        _node.Sessions.AppliedUpTo = _state.AppliedUpTo.Number;
        _node.Sessions.AppliedBytes = _decrees.AppliedBytes;
        _service.BatchApplied();
    }
}
