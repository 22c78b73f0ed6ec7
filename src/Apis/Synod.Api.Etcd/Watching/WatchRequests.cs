using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Watching;

/// <summary>Translates the create request of a watcher.</summary>
internal static class WatchRequests
{
    private static readonly byte[] LowestKey = [0];

    /// <summary>Reads the range of a request. Returns false if it contains no key.</summary>
    public static bool TryRange(WatchCreateRequest request, out WatchRange range)
    {
        // As in etcd, an empty key means the lowest one, so that an open end selects all keys.
        var key = request.Key.IsEmpty ? LowestKey : request.Key.Memory;
        range = request.RangeEnd.Span switch
        {
            [] => WatchRange.Single(key),
            [0] => WatchRange.From(key),
            _ => WatchRange.Below(key, request.RangeEnd.Memory),
        };
        return !range.IsEmpty;
    }

    /// <summary>Reads the other options of a request.</summary>
    public static WatcherOptions OptionsOf(WatchCreateRequest request) => new(
        WantsPuts: !request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
        WantsDeletes: !request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete),
        WantsPrevious: request.PrevKv,
        MayFragment: request.Fragment);
}
