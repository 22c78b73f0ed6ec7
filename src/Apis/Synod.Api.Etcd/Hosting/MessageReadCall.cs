using Google.Protobuf;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Access;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A read that answers with one generated message.</summary>
internal sealed class MessageReadCall(bool linearizable, PooledBuffer answer, Func<OrderedStore, IMessage> make)
    : ReadCall(linearizable, answer)
{
    private bool NeedsNoUser { get; init; }

    /// <summary>A read of this member's own state for any caller that the <see cref="Audience"/> admits.</summary>
    public static MessageReadCall Local(PooledBuffer answer, Func<OrderedStore, IMessage> make) =>
        new(linearizable: false, answer, make) { NeedsNoUser = true };

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => NeedsNoUser || rights.IsUser;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        AnswerWriter.Frame(answer, make(store));
        return GrpcStatus.Ok;
    }
}
