using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>The methods of the service <c>Maintenance</c> that need several requests to the node.</summary>
internal sealed class MaintenanceCalls(INode node, ApiIdentity identity, TimeProvider time)
{
    /// <summary>The number of key versions in a piece. Their checksum takes well under a millisecond.</summary>
    private const int VersionsPerPiece = 4096;

    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Computes a checksum of the keys, in pieces, so that other requests run in between.</summary>
    public async Task<IMessage> HashKvAsync(HashKVRequest request, CancellationToken abandoned)
    {
        var hash = new HistoryHash(request.Revision);
        // The first piece is a linearizable read, so that this member has every revision that the client has seen.
        for (var asksQuorum = request.Revision > 0; !hash.IsWhole && hash.Error == StoreError.None; asksQuorum = false)
        {
            abandoned.ThrowIfCancellationRequested();
            CallRefusedException.ThrowUnlessOk(await NodeRead
                .RunAsync(node, asksQuorum, store => store.Hash(hash, VersionsPerPiece)).ConfigureAwait(false));
        }
        CallRefusedException.ThrowUnlessOk(StoreErrors.StatusOf(hash.Error));
        return new HashKVResponse
        {
            Header = identity.Now.Header(hash.StoreRevision),
            Hash = hash.Sum,
            CompactRevision = hash.CompactedRevision,
            HashRevision = hash.Revision,
        };
    }

    /// <summary>Transfers leadership to another member.</summary>
    public async Task<IMessage> MoveLeaderAsync(MoveLeaderRequest request, CancellationToken abandoned)
    {
        if (node.Status.Leader != node.Status.Self)
        {
            throw new CallRefusedException(EtcdErrors.NotLeader);
        }
        var to = node.Members.FirstOrDefault(member => member.PublicId == request.TargetID && !member.IsLearner)?.Id
            ?? throw new CallRefusedException(EtcdErrors.BadLeaderTransferee);
        var since = time.GetTimestamp();
        var repeatAt = TimeSpan.Zero;
        while (node.Status.Leader != to)
        {
            var waited = time.GetElapsedTime(since);
            if (waited > TransferTimeout)
            {
                throw new CallRefusedException(EtcdErrors.LeaderTransferTimedOut);
            }
            if (waited >= repeatAt && node.Status.Leader == node.Status.Self)
            {
                // The request can be lost, or the target may not be ready to lead yet.
                node.TransferLeadership(to);
                repeatAt = waited + RepeatInterval;
            }
            await Task.Delay(PollInterval, time, abandoned).ConfigureAwait(false);
        }
        var revision = 0L;
        await NodeRead.RunAsync(node, false, store => revision = store.CurrentRevision).ConfigureAwait(false);
        return new MoveLeaderResponse { Header = identity.Now.Header(revision) };
    }
}
