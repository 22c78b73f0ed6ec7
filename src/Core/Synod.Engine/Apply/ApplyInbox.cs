using System.Diagnostics.CodeAnalysis;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Apply;

/// <summary>
/// The inputs of the apply actor. In a pause of a long command it runs the reads that the <see cref="PauseService"/>
/// admits. All other inputs keep their order, and wait as if the command had not paused. After an exception,
/// every request that has not ended is still here.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="run">Runs a read.</param>
internal sealed class ApplyInbox(NodeContext node, Action<QueryRequest> run)
{
    /// <summary>The most batches, and the most reads, that wait here. Further ones stay in their queues.</summary>
    private const int HeldMax = 65_536;

    private const int InputsPerPause = 1024;

    private readonly NodeQueues _queues = node.Queues;
    private readonly Queue<ApplyBatch> _batches = new();
    private readonly Queue<QueryRequest> _direct = new();
    private PauseService? _service;

    /// <summary>The service has seen all commands up to this slot. Null after a snapshot or an old format.</summary>
    private Slot? _expectedUpTo;

    public bool IsEmpty => _batches.Count + _direct.Count + _queues.Batches.Count + _queues.Direct.Count == 0;

    public bool TryTakeBatch([NotNullWhen(true)] out ApplyBatch? batch) =>
        _batches.TryDequeue(out batch) || _queues.Batches.TryTake(out batch);

    public bool TryTakeDirect([NotNullWhen(true)] out QueryRequest? read) =>
        _direct.TryDequeue(out read) || _queues.Direct.TryTake(out read);

    /// <summary>Runs one pause.</summary>
    /// <param name="batch">The batch of the running command.</param>
    /// <param name="index">The place of its decree.</param>
    /// <param name="waiting">The linearizable reads of that batch and of earlier ones.</param>
    public void Pause(ApplyBatch batch, int index, List<ReadBatch> waiting)
    {
        node.Applying.Paused();
        if (_service is null)
        {
            (_service, _expectedUpTo) = (node.Service.BeginPauses(), Slot.Zero);
            Expect(batch, index);
            foreach (var held in _batches)
            {
                Expect(held, 0);
            }
            RunAdmitted(waiting);
            foreach (var held in _batches)
            {
                RunAdmitted(held.Reads);
            }
            for (var left = _direct.Count; left > 0; left--)
            {
                RunOrHold(_direct.Dequeue());
            }
        }
        for (var i = 0; i < InputsPerPause && _batches.Count < HeldMax && _queues.Batches.TryTake(out var later); i++)
        {
            ServeAndHold(later);
        }
        for (var i = 0; i < InputsPerPause && _direct.Count < HeldMax && _queues.Direct.TryTake(out var read); i++)
        {
            RunOrHold(read);
        }
        _service.Turn();
        node.Wakes.SendAnswers();
    }

    /// <summary>The running command has ended.</summary>
    public void EndPauses() => _service = null;

    private void Expect(ApplyBatch batch, int first)
    {
        _expectedUpTo = batch.Install == Slot.Zero ? _expectedUpTo : null;
        for (var i = first; i < batch.Decrees.Count; i++)
        {
            var learned = batch.Decrees[i];
            var isKnown = _expectedUpTo is not null && learned.Decree.Kind != DecreeKind.FirstFormat;
            _expectedUpTo = isKnown ? learned.Slot : null;
            if (learned.Decree.Kind != DecreeKind.Command
                || !CommandEnvelope.TryRead(learned.Decree.Value.Span, out var envelope, out var command))
            {
                continue;
            }
            if (envelope.Kind is EnvelopeKind.Command or EnvelopeKind.Leader)
            {
                _service!.Expect(command);
            }
            else if (envelope.Kind == EnvelopeKind.ClientCommand && command.Length >= ClientCommandId.Length)
            {
                _service!.Expect(command[ClientCommandId.Length..]);
            }
        }
    }

    private void RunOrHold(QueryRequest read)
    {
        var isAdmitted = false;
        try
        {
            if (isAdmitted = _service!.Admits(read))
            {
                run(read);
            }
        }
        finally
        {
            if (!isAdmitted)
            {
                _direct.Enqueue(read);
            }
        }
    }

    private void ServeAndHold(ApplyBatch batch)
    {
        try
        {
            node.Service.Advance(batch.PostedAt); // Otherwise a renewal would count from before its request.
            Expect(batch, 0);
            RunAdmitted(batch.Reads);
        }
        finally
        {
            if (batch.IsEmpty)
            {
                _queues.Spent.TryPost(batch);
                node.Applying.BatchEnded();
            }
            else
            {
                _batches.Enqueue(batch);
            }
        }
    }

    private void RunAdmitted(List<ReadBatch> batches)
    {
        foreach (var batch in batches)
        {
            if (batch.Index <= _expectedUpTo)
            {
                node.Sessions.ReadsEnded += batch.End(run, IsAdmitted);
            }
        }
        batches.RemoveAll(static batch => batch.Reads.Count == 0);
    }

    private bool IsAdmitted(QueryRequest read) =>
        read is LeaderQuestion question ? question.TryUse(_service!) : _service!.Admits(read);
}
