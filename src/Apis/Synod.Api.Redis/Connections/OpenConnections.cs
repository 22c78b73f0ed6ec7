using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Connections;

/// <summary>The connections that the API serves now. Any thread may use it.</summary>
internal sealed class OpenConnections(TimeProvider time, ILogger log)
{
    private static readonly TimeSpan DropLogInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<long, RedisConnection> _connections = new();
    private long _lastId;
    private long _dropLoggedAt;
    private volatile bool _isStopping;

    public ConcurrentDictionary<long, ClientSession> Sessions { get; } = new();

    public long NextId() => Interlocked.Increment(ref _lastId);

    /// <summary>Serves a connection until it ends, and then ends its subscriptions.</summary>
    public async Task RunAsync(ClientSession session, RedisConnection connection, Subscriptions subscriptions)
    {
        Sessions[session.Id] = session;
        _connections[session.Id] = connection;
        try
        {
            if (!_isStopping)
            {
                await connection.RunAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            log.ConnectionFailed(session.Id, e);
            throw;
        }
        finally
        {
            subscriptions.RemoveAll(session.Subscriber);
            _connections.TryRemove(session.Id, out _);
            Sessions.TryRemove(session.Id, out _);
        }
    }

    public void LogDroppedSubscriber(EndPoint? address, string reason)
    {
        var now = time.GetTimestamp();
        var last = Volatile.Read(ref _dropLoggedAt);
        if ((last == 0 || time.GetElapsedTime(last, now) > DropLogInterval)
            && Interlocked.CompareExchange(ref _dropLoggedAt, now, last) == last)
        {
            log.SubscriberDropped(address, reason);
        }
    }

    public void Stop()
    {
        _isStopping = true;
        foreach (var connection in _connections.Values)
        {
            connection.Stop();
        }
    }
}

/// <summary>Log messages of the Redis API.</summary>
internal static partial class RedisLog
{
    [LoggerMessage(
        LogLevel.Error, "Connection {Id} of a Redis client is closed because of a bug in Synod. Please report this.")]
    public static partial void ConnectionFailed(this ILogger log, long id, Exception exception);

    [LoggerMessage(
        LogLevel.Warning,
        "The Redis subscriber at {Address} is disconnected, because {Reason}. It can subscribe again. Further "
        + "subscribers are not logged for 10 seconds.")]
    public static partial void SubscriberDropped(this ILogger log, EndPoint? address, string reason);
}
