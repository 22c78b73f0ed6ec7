using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Watching;

/// <summary>All open watch streams of the API.</summary>
internal sealed class WatchStreams(
    INode node, ApiIdentity identity, EtcdApiOptions options, TimeProvider time, ILogger logger)
{
    private readonly ConcurrentDictionary<long, GrpcWatchStream> _open = new();
    private readonly AnswerBudget _budget = BudgetOf(node, options);
    private long _lastNumber;

    /// <summary>The number of open streams.</summary>
    public int Count => _open.Count;

    /// <summary>The number of watchers on all streams.</summary>
    public int Watchers => _open.Values.Sum(stream => stream.WatcherCount);

    /// <summary>The bytes of events that wait for clients.</summary>
    public long WaitingBytes => _open.Values.Sum(stream => stream.Outbox.WaitingBytes);

    public GrpcWatchStream Open(ApiContext context, StreamEnd ends)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        return _open[number] = new GrpcWatchStream(number, node, identity, options, _budget, ends, logger)
        {
            Caller = context.Caller,
            Client = context.Client,
        };
    }

    /// <summary>Removes an ended stream and its watchers.</summary>
    public void Close(GrpcWatchStream stream)
    {
        _open.TryRemove(stream.Number, out _);
        stream.Outbox.Complete();
        HubCall.Remove(node, stream, time);
    }

    private static AnswerBudget BudgetOf(INode node, EtcdApiOptions options)
    {
        // An event can have two values: the new one and the previous one.
        var share = options.Claim("events", options.WatchBacklogsBytesMax, 4);
        return new AnswerBudget(share, () => share.BytesMax / 4 * 3)
        {
            LengthMax = options.AnswerBytesMax,
            BlockingMax = options.ClientReadMax,
            RoomAgain = () => HubCall.Wake(node),
        };
    }
}
