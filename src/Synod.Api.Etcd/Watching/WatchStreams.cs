using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Watching;

/// <summary>All open watch streams of the API.</summary>
internal sealed class WatchStreams : IDisposable
{
    private readonly ConcurrentDictionary<long, GrpcWatchStream> _open = new();
    private readonly INode _node;
    private readonly ApiIdentity _identity;
    private readonly EtcdApiOptions _options;
    private readonly AnswerBudget _budget;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private long _lastNumber;
    private volatile bool _isDisposed;

    public WatchStreams(INode node, ApiIdentity identity, EtcdApiOptions options, TimeProvider time, ILogger logger)
    {
        _node = node;
        _identity = identity;
        _options = options;
        // An event can have two values: the new one and the previous one.
        var share = options.Claim("events", options.WatchBacklogsBytesMax, 4);
        _budget = new AnswerBudget(share, () => share.BytesMax / 4 * 3)
        {
            LengthMax = options.AnswerBytesMax,
            BlockingMax = options.ClientReadMax,
            RoomAgain = () => HubCall.Wake(node),
        };
        _logger = logger;
        _time = time;
    }

    /// <summary>The number of open streams.</summary>
    public int Count => _open.Count;

    /// <summary>The number of watchers on all streams.</summary>
    public int Watchers => _open.Values.Sum(stream => stream.WatcherCount);

    /// <summary>The bytes of events that wait for clients.</summary>
    public long WaitingBytes => _open.Values.Sum(stream => stream.Outbox.WaitingBytes);

    public GrpcWatchStream Open(Caller caller, AuditClient client)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var stream = _open[number] = new GrpcWatchStream(number, _node, _identity, _options, _budget, _logger)
        {
            Caller = caller,
            Client = client,
        };
        if (_isDisposed)
        {
            stream.End(EtcdErrors.ServerStopped);
        }
        return stream;
    }

    /// <summary>Removes an ended stream and its watchers.</summary>
    public void Close(GrpcWatchStream stream)
    {
        _open.TryRemove(stream.Number, out _);
        stream.Outbox.Complete();
        HubCall.Remove(_node, stream, _time);
    }

    /// <summary>Ends all streams.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        foreach (var stream in _open.Values)
        {
            stream.End(EtcdErrors.ServerStopped);
        }
    }
}
