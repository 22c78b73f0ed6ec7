using Google.Protobuf;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Access;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A read that answers with one generated message.</summary>
internal sealed class MessageReadCall(bool linearizable, PooledBuffer answer, Func<OrderedStore, IMessage> make)
    : ReadCall(linearizable, answer)
{
    /// <summary>Whether the caller needs no user, so that the <see cref="Audience"/> of the method decides.</summary>
    public bool NeedsNoUser { get; init; }

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => NeedsNoUser || rights.IsUser;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        AnswerWriter.Frame(answer, make(store));
        return GrpcStatus.Ok;
    }
}
