using Google.Protobuf;
using Grpc.Core;
using Synod.Protocol.Etcd;

namespace Synod.Client.Etcd;

/// <summary>
/// Reads a range of keys page by page at one revision, so that neither side holds all of it in memory. The size of the
/// last page determines the number of keys in the next.
/// </summary>
internal static class RangePages
{
    private const int FirstPageKeys = 16;
    private const int PageKeysMax = 32_768;

    private const long PageBytesTarget = 4L * 1024 * 1024;

    // The next values may be larger, so the number of keys grows at most by this factor.
    private const int GrowthMax = 16;

    /// <summary>Reads the pages. <c>Count</c> of the first page covers the whole range.</summary>
    /// <exception cref="EtcdException">A page could not be read.</exception>
    public static IAsyncEnumerable<RangeResponse> ReadAsync(
        EtcdClient client, RangeRequest request, CancellationToken cancellation) =>
        ReadAsync(page => client.RangeAsync(page, cancellation), request);

    /// <summary>Reads the pages with a method that reads one page.</summary>
    /// <exception cref="EtcdException">A page could not be read.</exception>
    public static async IAsyncEnumerable<RangeResponse> ReadAsync(
        Func<RangeRequest, Task<RangeResponse>> read, RangeRequest request)
    {
        var next = request.Clone();
        var remaining = request.Limit > 0 ? request.Limit : long.MaxValue;
        long keys = FirstPageKeys;
        while (true)
        {
            next.Limit = Math.Min(keys, remaining);
            RangeResponse page;
            try
            {
                page = await read(next).ConfigureAwait(false);
            }
            catch (EtcdException exception) when (
                exception is { Status: StatusCode.ResourceExhausted, IsServerFailure: false } && next.Limit > 1)
            {
                keys = next.Limit / 2;
                continue;
            }
            yield return page;
            remaining -= page.Kvs.Count;
            if (!page.More || page.Kvs.Count == 0 || remaining <= 0)
            {
                yield break;
            }
            next.Revision = next.Revision > 0 ? next.Revision : page.Header?.Revision ?? 0;
            next.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            var fitting = page.Kvs.Count * PageBytesTarget / Math.Max(1, page.CalculateSize());
            keys = Math.Clamp(fitting, 1, Math.Min(PageKeysMax, GrowthMax * (long)page.Kvs.Count));
        }
    }
}
