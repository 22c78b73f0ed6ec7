using System.Threading.Tasks.Sources;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A call that reads the store.</summary>
internal abstract class ReadCall(bool linearizable, PooledBuffer answer)
    : ReadRequest(linearizable), IStoreCall, IValueTaskSource<GrpcStatus>
{
    private UnaryCore _core = new(answer);

    /// <inheritdoc/>
    public ValueTask<GrpcStatus> Ended => new(this, _core.Version);

    /// <inheritdoc/>
    public bool IsAbandoned => _core.IsAbandoned;

    /// <inheritdoc/>
    public void Submit(INode node) => node.Submit(this);

    /// <inheritdoc/>
    public void Submit(INode node, ICallReceiver receiver)
    {
        _core.Receiver = receiver;
        node.Submit(this);
    }

    /// <inheritdoc/>
    public bool TryAbandon(GrpcStatus status) => _core.TryAbandon(status);

    /// <inheritdoc/>
    public sealed override void Run(OrderedStore store)
    {
        GrpcStatus status;
        try
        {
            status = Answer(store, _core.Answer);
        }
        catch (Exception e) when (e is AnswerTooLargeException or OutOfMemoryException)
        {
            status = EtcdErrors.AnswerTooLarge;
        }
        _core.End(status);
    }

    /// <inheritdoc/>
    public sealed override void Fail(Failure failure) => _core.End(EtcdErrors.Of(failure));

    /// <summary>Every user may read the state of the cluster. A call that reads keys must check them.</summary>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.IsUser;

    /// <summary>Writes the frame of the answer, or returns an error. The apply actor calls it.</summary>
    protected abstract GrpcStatus Answer(OrderedStore store, PooledBuffer answer);

    GrpcStatus IValueTaskSource<GrpcStatus>.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<GrpcStatus>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<GrpcStatus>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
