using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Contracts;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// The transaction with which the mutex and the election of etcd's libraries enter a queue. It creates the key of its
/// lease, or reads that key if it exists.
/// </summary>
/// <remarks>
/// An existing key can be that of a cancelled call, which has yet to delete it. The libraries then wait only for the
/// older keys, and would act as the owner without a key. So the answer waits until <see cref="QueueCleanup"/> can no
/// longer delete the key.
/// </remarks>
internal sealed class QueueEntryCall(
    ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity, INode node, ByteString key)
    : CommandCall(command, answer, identity)
{
    private static readonly GrpcStatus HasLeft =
        new(GrpcCode.Aborted, "the key of this lease has just left the queue; try again");

    private QueueEntry? _endangered;

    /// <summary>The key with which a transaction enters a queue; null if it has another form.</summary>
    public static ByteString? KeyOf(TxnRequest request) =>
        request is { Success: [{ RequestPut: { Lease: not 0 } put }, ..], Failure: [{ RequestRange: { } read }, ..] }
        && read.Key == put.Key && put.Key.Span.LastIndexOf((byte)'/') is >= 0 and var nameLength
        && QueueKeys.LeaseOf(put.Key.Span[(nameLength + 1)..]) == put.Lease
        && request.Failure.All(static operation => operation.RequestRange is not null)
            ? put.Key
            : null;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer)
    {
        if (outcome is TxnOutcome { Succeeded: false })
        {
            _endangered = FindUnchangedWaiter(store);
        }
        return base.Answer(outcome, store, answer);
    }

    /// <inheritdoc/>
    protected override void End(GrpcStatus status)
    {
        if (status.IsOk && _endangered is { } entry)
        {
            _ = EndAfterWriteAsync(entry);
        }
        else
        {
            base.End(status);
        }
    }

    private QueueEntry? FindUnchangedWaiter(OrderedStore store)
    {
        if (LockQueue.Find(store, key.Span) is not { } found || found.ModRevision != found.CreateRevision)
        {
            return null;
        }
        var entry = new QueueEntry(key.Memory, found.CreateRevision, found.Lease, store.CurrentRevision);
        var name = key.Span[..key.Span.LastIndexOf((byte)'/')];
        return QueuePosition.Of(store, name, entry).Before is null ? null : entry;
    }

    private async Task EndAfterWriteAsync(QueueEntry entry)
    {
        GrpcStatus status;
        try
        {
            var access = new StoreAccess(node, Caller) { KeepsCodes = true };
            var outcome = await QueueCleanup.PreventAsync(access, entry).ConfigureAwait(false);
            status = outcome.Succeeded ? GrpcStatus.Ok : HasLeft;
        }
        catch (CallRefusedException refused)
        {
            status = refused.Status;
        }
        base.End(status);
    }
}
