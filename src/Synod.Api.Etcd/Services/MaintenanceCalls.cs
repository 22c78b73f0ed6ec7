using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>Computes a checksum of the keys, in pieces, so that other requests run in between.</summary>
internal sealed class HashKvCall(long revision, PooledBuffer answer, ApiIdentity identity) : MultiStepCall(answer)
{
    /// <summary>The number of key versions in a piece. Their checksum takes well under a millisecond.</summary>
    private const int VersionsPerPiece = 4096;

    /// <inheritdoc/>
    protected override async Task<(GrpcStatus, IMessage?)> RunAsync(INode node)
    {
        var hash = new HistoryHash(revision);
        // The first piece is a linearizable read, so that this member has every revision that the client has seen.
        for (var first = true; !hash.IsWhole && hash.Error == StoreError.None && !IsAbandoned; first = false)
        {
            var status = await ReadAsync(node, first && revision > 0, store => store.Hash(hash, VersionsPerPiece))
                .ConfigureAwait(false);
            if (!status.IsOk)
            {
                return (status, null);
            }
        }
        return (StoreErrors.StatusOf(hash.Error), new HashKVResponse
        {
            Header = identity.Now.Header(hash.StoreRevision),
            Hash = hash.Sum,
            CompactRevision = hash.CompactedRevision,
            HashRevision = hash.Revision,
        });
    }
}

/// <summary>A transfer of leadership to another member.</summary>
internal sealed class MoveLeaderCall(ulong target, PooledBuffer answer, ApiIdentity identity, TimeProvider time)
    : MultiStepCall(answer)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc/>
    protected override async Task<(GrpcStatus, IMessage?)> RunAsync(INode node)
    {
        var to = node.Members.FirstOrDefault(m => m.PublicId == target && !m.IsLearner)?.Id ?? NodeId.None;
        if (node.Status.Leader != node.Status.Self)
        {
            return (EtcdErrors.NotLeader, null);
        }
        if (to == NodeId.None)
        {
            return (EtcdErrors.BadLeaderTransferee, null);
        }
        var since = time.GetTimestamp();
        var repeatAt = TimeSpan.Zero;
        while (node.Status.Leader != to)
        {
            var waited = time.GetElapsedTime(since);
            if (waited > Timeout || IsAbandoned)
            {
                return (EtcdErrors.LeaderTransferTimedOut, null);
            }
            if (waited >= repeatAt && node.Status.Leader == node.Status.Self)
            {
                // The request can be lost, or the target may not be ready to lead yet.
                node.TransferLeadership(to);
                repeatAt = waited + RepeatInterval;
            }
            await Task.Delay(PollInterval, time).ConfigureAwait(false);
        }
        var revision = 0L;
        await ReadAsync(node, false, store => revision = store.CurrentRevision).ConfigureAwait(false);
        return (GrpcStatus.Ok, new MoveLeaderResponse { Header = identity.Now.Header(revision) });
    }
}
