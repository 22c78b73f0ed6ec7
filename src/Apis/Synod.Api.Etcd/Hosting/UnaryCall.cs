using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// A call with one request and one answer that the node executes. It ends once: when the node has answered, or when the
/// call is abandoned, for example at its deadline.
/// </summary>
internal interface IUnaryCall
{
    /// <summary>The caller. It is set before the call is submitted.</summary>
    Caller Caller { get; set; }

    /// <summary>Sends the call to the node, and returns its result. It is called once.</summary>
    Task<GrpcStatus> RunAsync(INode node);

    /// <summary>Ends the call without an answer, unless it has ended. The node may still execute it.</summary>
    void Abandon(GrpcStatus status);

    /// <summary>
    /// Whether the call was abandoned. Then the node may still write to the answer's buffer, so it cannot be reused.
    /// </summary>
    bool IsAbandoned { get; }

    /// <summary>Whether the call may wait for other clients without a time limit.</summary>
    bool MayWaitLong => false;

    /// <summary>What the call concerns, for the audit line after a denial.</summary>
    AuditObject Subject => default;
}

/// <summary>A call that is one request to the node.</summary>
internal interface IStoreCall : IUnaryCall
{
    /// <summary>Sends the call to the node. Unlike a task, a receiver needs no thread switch.</summary>
    void Submit(INode node, ICallReceiver receiver);

    Task<GrpcStatus> IUnaryCall.RunAsync(INode node)
    {
        var awaited = new Awaited();
        Submit(node, awaited);
        return awaited.Task;
    }

    /// <summary>Continuations never run on the apply actor.</summary>
    private sealed class Awaited()
        : TaskCompletionSource<GrpcStatus>(TaskCreationOptions.RunContinuationsAsynchronously), ICallReceiver
    {
        public void Ended(GrpcStatus status) => SetResult(status);
    }
}

/// <summary>Gets the result of an <see cref="IStoreCall"/>.</summary>
internal interface ICallReceiver
{
    /// <summary>Called once, usually by the apply actor. It must be short and must not block or throw.</summary>
    void Ended(GrpcStatus status);
}

/// <summary>The common state of <see cref="ReadCall"/> and <see cref="WriteCall"/>.</summary>
internal struct UnaryCore(PooledBuffer answer)
{
    private const int Open = 0;
    private const int Done = 1;
    private const int Abandoned = 2;

    private int _end;

    /// <summary>The buffer for the answer's frame. It is complete only if the call succeeded.</summary>
    public PooledBuffer Answer { get; } = answer;

    /// <summary>Gets the result. It is set before the call can end.</summary>
    public ICallReceiver Receiver { get; set; } = null!;

    /// <summary>See <see cref="IUnaryCall.IsAbandoned"/>.</summary>
    public readonly bool IsAbandoned => _end == Abandoned;

    /// <summary>Ends the call with the result from the node.</summary>
    public void End(GrpcStatus status)
    {
        var before = Interlocked.CompareExchange(ref _end, Done, Open);
        if (before == Open)
        {
            Receiver.Ended(status);
        }
        else if (before == Abandoned)
        {
            Answer.Return(); // The call was abandoned, so the node is the last user of the buffer.
        }
    }

    /// <summary>Ends the call without an answer.</summary>
    public void Abandon(GrpcStatus status)
    {
        if (Interlocked.CompareExchange(ref _end, Abandoned, Open) == Open)
        {
            Receiver.Ended(status);
        }
    }
}
