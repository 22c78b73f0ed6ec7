using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// The answers of <c>Snapshot</c>: this member's keys and leases at one revision as an etcd database file. The SHA-256
/// of the file follows, because etcd's clients check it.
/// </summary>
internal sealed class SnapshotFile(INode node, ApiIdentity identity, Action sent)
{
    private const int PieceBytesMax = 256 << 10;

    public async IAsyncEnumerable<IMessage> ReadAsync(
        ApiContext context, [EnumeratorCancellation] CancellationToken ends)
    {
        await CatchUpAsync(ends).ConfigureAwait(false);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var snapshot = new SnapshotQueue { Caller = context.Caller };
        var result = AuditResult.Failed;
        try
        {
            node.Submit(snapshot);
            await foreach (var slice in snapshot.Slices.ReadAllAsync(ends).ConfigureAwait(false))
            {
                for (var rest = slice.Bytes; !rest.IsEmpty;)
                {
                    var piece = rest[..Math.Min(PieceBytesMax, rest.Length)];
                    rest = rest[piece.Length..];
                    hash.AppendData(piece.Span);
                    yield return AnswerOf(snapshot, piece, rest.Length + slice.Remaining + SHA256.HashSizeInBytes);
                }
                snapshot.Sent(slice.Bytes.Length);
            }
            yield return AnswerOf(snapshot, hash.GetHashAndReset(), remaining: 0);
            result = AuditResult.Done;
            sent();
        }
        finally
        {
            snapshot.Abandon();
            context.Client.Record("Snapshot", default, result);
        }
    }

    /// <summary>
    /// A member can be behind, and its backup would then lack acknowledged writes. A failed read does not stop the
    /// snapshot, because the last member of a cluster must be able to save one.
    /// </summary>
    private Task CatchUpAsync(CancellationToken ends) => node.Status.Leader == NodeId.None
        ? Task.CompletedTask
        : NodeRead.RunAsync(node, linearizable: true, static _ => { }).WaitAsync(ends);

    private SnapshotResponse AnswerOf(SnapshotQueue snapshot, ReadOnlyMemory<byte> piece, long remaining) => new()
    {
        Header = identity.Now.Header(snapshot.Revision),
        Version = ProtocolVersion.Storage,
        RemainingBytes = (ulong)remaining,
        Blob = UnsafeByteOperations.UnsafeWrap(piece),
    };
}
