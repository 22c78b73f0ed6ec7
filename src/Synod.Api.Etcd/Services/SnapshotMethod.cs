using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// The method <c>Snapshot</c>: streams this member's keys and leases at one revision as an etcd database file. The
/// SHA-256 of the file follows, because etcd's clients check it.
/// </summary>
internal sealed class SnapshotMethod(
    INode node, LeaderRequirement leader, ApiIdentity identity, EtcdApiOptions options, CancellationToken closing)
    : ServerStreamMethod<SnapshotRequest>(
        MaintenanceService.Name, "Snapshot", SnapshotRequest.Parser, leader, options.MessageBytesMax, closing)
{
    private const int PieceBytesMax = 256 << 10;

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> AnswerAsync(
        SnapshotRequest request, HttpContext http, ApiContext context, CancellationToken ends)
    {
        await CatchUpAsync(ends).ConfigureAwait(false);
        var snapshot = new SnapshotQueue { Caller = context.Caller };
        var result = AuditResult.Failed;
        try
        {
            node.Submit(snapshot);
            var status = await SendFileAsync(snapshot, http, context.Answer, ends).ConfigureAwait(false);
            result = status.IsOk ? AuditResult.Done : result;
            return status;
        }
        finally
        {
            snapshot.Abandon();
            context.Client.Record(Name, default, result);
        }
    }

    /// <summary>
    /// A member can be behind, and its backup would then lack acknowledged writes. A failed read does not stop the
    /// snapshot, because the last member of a cluster must be able to save one.
    /// </summary>
    private Task CatchUpAsync(CancellationToken ends) => node.Status.Leader == NodeId.None
        ? Task.CompletedTask
        : NodeRead.RunAsync(node, linearizable: true, static _ => { }).WaitAsync(ends);

    private async Task<GrpcStatus> SendFileAsync(
        SnapshotQueue snapshot, HttpContext http, PooledBuffer answer, CancellationToken ends)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var slice in snapshot.Slices.ReadAllAsync(ends).ConfigureAwait(false))
        {
            for (var at = 0; at < slice.Bytes.Length; at += PieceBytesMax)
            {
                var piece = slice.Bytes.Slice(at, Math.Min(PieceBytesMax, slice.Bytes.Length - at));
                hash.AppendData(piece.Span);
                var remaining = slice.Bytes.Length - at - piece.Length + slice.Remaining + SHA256.HashSizeInBytes;
                await SendAsync(AnswerOf(snapshot, piece, remaining), http, answer, ends).ConfigureAwait(false);
            }
            snapshot.Sent(slice.Bytes.Length);
        }
        if (!snapshot.Status.IsOk)
        {
            return snapshot.Status;
        }
        await SendAsync(AnswerOf(snapshot, hash.GetHashAndReset(), remaining: 0), http, answer, ends)
            .ConfigureAwait(false);
        return GrpcStatus.Ok;
    }

    private SnapshotResponse AnswerOf(SnapshotQueue snapshot, ReadOnlyMemory<byte> piece, long remaining) => new()
    {
        Header = identity.Now.Header(snapshot.Revision),
        Version = ProtocolVersion.Storage,
        RemainingBytes = (ulong)remaining,
        Blob = UnsafeByteOperations.UnsafeWrap(piece),
    };
}
