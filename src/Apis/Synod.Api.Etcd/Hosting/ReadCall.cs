using System.Diagnostics;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A call that reads the store.</summary>
internal abstract class ReadCall(bool linearizable, PooledBuffer answer) : ReadRequest(linearizable), IStoreCall
{
    private UnaryCore _core = new(answer);
    private INode? _node;
    private long? _waitsSince;

    /// <inheritdoc/>
    public bool IsAbandoned => _core.IsAbandoned;

    /// <inheritdoc/>
    public virtual AuditObject Subject => default;

    /// <summary>Whether <see cref="Answer"/> has paused the read, and is called again.</summary>
    protected virtual bool IsPaused => false;

    /// <inheritdoc/>
    public void Submit(INode node, ICallReceiver receiver)
    {
        (_node, _core.Receiver) = (node, receiver);
        node.Submit(this);
    }

    /// <inheritdoc/>
    public void Abandon(GrpcStatus status) => _core.Abandon(status);

    /// <inheritdoc/>
    public sealed override void Run(OrderedStore store)
    {
        GrpcStatus status;
        try
        {
            status = Answer(store, _core.Answer);
        }
        catch (AnswerTooLargeException e)
            when (e.Bytes <= _core.Answer.Budget?.AnswerBytesMax && e.Bytes <= _core.Answer.BytesMax)
        {
            EndSlices();
            _core.Answer.Return();
            _ = RunAgainAsync(_core.Answer.Budget, e.Bytes);
            return;
        }
        catch (Exception e) when (e is AnswerTooLargeException or OutOfMemoryException)
        {
            EndSlices();
            status = EtcdErrors.AnswerTooLarge;
        }
        if (!IsPaused)
        {
            _core.End(status);
        }
    }

    /// <inheritdoc/>
    public sealed override void Fail(Failure failure)
    {
        EndSlices();
        _core.End(EtcdErrors.Of(failure));
    }

    /// <summary>Frees what a paused read keeps.</summary>
    protected virtual void EndSlices()
    {
    }

    /// <summary>Every user may read the state of the cluster. A call that reads keys must check them.</summary>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.IsUser;

    /// <summary>Writes the frame of the answer, or returns an error. The apply actor calls it.</summary>
    protected abstract GrpcStatus Answer(OrderedStore store, PooledBuffer answer);

    /// <summary>Waits until other answers have left room. A buffer doubles, so it needs twice the bytes.</summary>
    private async Task RunAgainAsync(AnswerBudget budget, long bytes)
    {
        var wanted = Math.Min(2 * bytes, budget.AnswerBytesMax);
        if (await budget.WaitForRoomAsync(wanted, _waitsSince ??= Stopwatch.GetTimestamp(), () => IsAbandoned)
            .ConfigureAwait(false))
        {
            _node!.Submit(this);
        }
        else
        {
            _core.End(EtcdErrors.TooManyRequests);
        }
    }
}
