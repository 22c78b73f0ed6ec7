using System.Threading.Tasks.Sources;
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

    /// <summary>Sends the call to the node.</summary>
    void Submit(INode node);

    /// <summary>The result of the call. It can be awaited once.</summary>
    ValueTask<GrpcStatus> Ended { get; }

    /// <summary>Ends the call without an answer. The node may still execute it.</summary>
    /// <returns>False if the call has already ended.</returns>
    bool TryAbandon(GrpcStatus status);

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
    /// <summary>
    /// Sends the call to the node. The result goes to <paramref name="receiver"/> instead of
    /// <see cref="IUnaryCall.Ended"/>, which saves a thread switch for each call.
    /// </summary>
    void Submit(INode node, ICallReceiver receiver);
}

/// <summary>Gets the result of an <see cref="IStoreCall"/>.</summary>
internal interface ICallReceiver
{
    /// <summary>Called once, usually by the apply actor. It must be short and must not block or throw.</summary>
    void Ended(GrpcStatus status);
}

/// <summary>The common state of <see cref="ReadCall"/> and <see cref="WriteCall"/>.</summary>
internal struct UnaryCore
{
    private const int Open = 0;
    private const int Done = 1;
    private const int Abandoned = 2;

    private ManualResetValueTaskSourceCore<GrpcStatus> _source;
    private int _end;

    /// <summary>Creates an open call. Continuations never run on the apply actor.</summary>
    public UnaryCore(PooledBuffer answer)
    {
        Answer = answer;
        _source.RunContinuationsAsynchronously = true;
    }

    /// <summary>The buffer for the answer's frame. It is complete only if the call succeeded.</summary>
    public PooledBuffer Answer { get; }

    /// <summary>Gets the result instead of the value task. It is set before the call can end.</summary>
    public ICallReceiver? Receiver { get; set; }

    /// <summary>See <see cref="IUnaryCall.IsAbandoned"/>.</summary>
    public readonly bool IsAbandoned => _end == Abandoned;

    /// <summary>The token of the value task.</summary>
    public readonly short Version => _source.Version;

    /// <summary>Ends the call with the result from the node.</summary>
    public void End(GrpcStatus status)
    {
        var before = Interlocked.CompareExchange(ref _end, Done, Open);
        if (before == Open)
        {
            Deliver(status);
        }
        else if (before == Abandoned)
        {
            Answer.Return(); // The call was abandoned, so the node is the last user of the buffer.
        }
    }

    /// <summary>Ends the call without an answer.</summary>
    public bool TryAbandon(GrpcStatus status)
    {
        if (Interlocked.CompareExchange(ref _end, Abandoned, Open) != Open)
        {
            return false;
        }
        Deliver(status);
        return true;
    }

    public GrpcStatus GetResult(short token) => _source.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    private void Deliver(GrpcStatus status)
    {
        if (Receiver is { } receiver)
        {
            receiver.Ended(status);
        }
        else
        {
            _source.SetResult(status);
        }
    }
}
