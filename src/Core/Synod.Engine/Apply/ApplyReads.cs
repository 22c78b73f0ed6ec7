using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.Engine.Apply;

/// <summary>Runs reads on the apply actor. A linearizable one waits here until its slot is applied.</summary>
/// <param name="node">The objects that the parts of the node share.</param>
/// <param name="recoveredUpTo">
/// The last slot of the journal at the start. Clients may have seen it, so no read shows less.
/// </param>
internal sealed class ApplyReads(NodeContext node, Slot recoveredUpTo)
{
    public List<ReadBatch> Waiting { get; } = [];

    /// <summary><see cref="Run"/> as a delegate that is allocated once.</summary>
    private Action<QueryRequest> Runner => field ??= Run;

    public void RunApplied()
    {
        var kept = 0;
        for (var i = 0; i < Waiting.Count; i++)
        {
            var batch = Waiting[i];
            if (batch.Index > node.State.AppliedUpTo)
            {
                Waiting[kept++] = batch;
                continue;
            }
            node.Sessions.ReadsEnded += batch.End(Runner);
        }
        Waiting.RemoveRange(kept, Waiting.Count - kept);
    }

    /// <summary>
    /// Fails reads whose slot is not applied in time, for example because this node was cut off after the leader's
    /// answer.
    /// </summary>
    public void Expire(Instant now)
    {
        for (var i = Waiting.Count - 1; i >= 0; i--)
        {
            if (now - Waiting[i].Since >= node.Options.RequestTimeout + node.Sessions.LinkProgress)
            {
                node.Sessions.ReadsEnded += Waiting[i].Fail(Failure.NoLeader);
                Waiting.RemoveAt(i);
            }
        }
    }

    public void FailAll(Failure failure)
    {
        foreach (var batch in Waiting)
        {
            batch.Fail(failure);
        }
        Waiting.Clear();
    }

    public void Run(QueryRequest request)
    {
        if (node.State.AppliedUpTo < recoveredUpTo)
        {
            request.Fail(Failure.ValueDamaged);
            return;
        }
        try
        {
            request.Run(node.State.Machine);
        }
        catch (DamagedValueException damage)
        {
            // The repair reports the damage.
            request.Fail(damage.Value.IsLost ? Failure.ValueLost : Failure.ValueDamaged);
        }
        catch (InvariantViolatedException)
        {
            request.Fail(Failure.Stopped);
            throw;
        }
        catch (Exception e) when (e is not InvariantViolatedException)
        {
            node.Observer.RequestFailed(e);
            request.Fail(Failure.AnswerFailed);
        }
    }
}
