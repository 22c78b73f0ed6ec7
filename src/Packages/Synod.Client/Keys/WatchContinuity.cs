using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>
/// Notices that a watch has reached a store that was wiped or restored. A server takes the revision of such a watch
/// for a future one, and stays silent until then.
/// </summary>
internal sealed class WatchContinuity(Requests requests, KeyRange range, long from)
{
    /// <summary>Differs after a wipe, a restore and a recovery. etcd does not send it.</summary>
    private const string OriginHeader = "synod-origin";

    /// <summary>The origin of a server that belongs to no cluster yet.</summary>
    private const string NoOrigin = "0";

    private long _revisionSeen = from - 1;
    private ulong _cluster;
    private string? _origin;
    private string? _streamOrigin;

    /// <summary>Ends a watch as a compaction does, because the remedy is the same.</summary>
    public static WatchResponse Broken { get; } = new() { Canceled = true, CompactRevision = long.MaxValue };

    /// <summary>Takes the headers of a new stream.</summary>
    public void TakeHeaders(Metadata headers) => _streamOrigin = headers.GetValue(OriginHeader);

    /// <summary>Whether a response continues the history so far; null if no server can tell now.</summary>
    /// <exception cref="SynodException">A server refused to tell.</exception>
    public async ValueTask<bool?> ContinuesAsync(WatchResponse response, CancellationToken cancellation)
    {
        if (response.Header is not { } header)
        {
            return true;
        }
        if (response.Created)
        {
            try
            {
                // The server may only lag behind. A linearizable read has the revision of the cluster.
                header = header.Revision < _revisionSeen || _streamOrigin == NoOrigin
                    ? await ReadAsync(cancellation).ConfigureAwait(false)
                    : header;
            }
            catch (EtcdException e)
            {
                return e.IsServerFailure ? null : throw requests.Translate(e);
            }
            if (_streamOrigin == NoOrigin)
            {
                return null; // The read has found a server of the cluster, so the next stream has an origin.
            }
            _origin ??= _streamOrigin;
            if (header.Revision < _revisionSeen || (_cluster != 0 && header.ClusterId != _cluster)
                || (_streamOrigin ?? _origin) != _origin)
            {
                return false;
            }
            _cluster = header.ClusterId;
        }
        _revisionSeen = Math.Max(_revisionSeen, header.Revision);
        return true;
    }

    private async Task<ResponseHeader> ReadAsync(CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = range.Key, CountOnly = true };
        var answer = await requests.TryReadAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), cancellation)
            .ConfigureAwait(false);
        return answer.Header;
    }
}
