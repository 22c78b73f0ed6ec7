using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Synod.Api.ZeroMq.Connections;
using Synod.Api.ZeroMq.Messages;
using Synod.Api.ZeroMq.Requests;
using Synod.Api.ZeroMq.Updates;
using Synod.Hosting;
using Synod.Hosting.Channels;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq;

/// <summary>
/// Serves the key-value store to ZeroMQ clients: requests to REQ and DEALER sockets, and updates to SUB sockets, all on
/// the same address. The protocol is in <c>docs/protocols/zeromq-clients.md</c>. Add the API to an
/// <see cref="HttpHost"/>, which listens for it. It implements ZMTP 3.0 itself and does not need libzmq.
/// </summary>
internal sealed class ZeroMqApi : IConnectionApi
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The longest subscription, in bytes.</summary>
    private const int SubscriptionBytesMax = 4 * 1024;

    /// <summary>Clients without a login have their own budget. Otherwise they could keep users out.</summary>
    private const int StrangersSubscribedBytesMax = 4 * 1024 * 1024;

    private readonly KeyValueNode _node;
    private readonly ClientContext _clients;
    private readonly ZeroMqApiOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ClientLog _troubles;
    private readonly CommandTable _commands;
    private readonly MessageBudget _received;
    private readonly ByteBudget _unsent;
    private readonly ByteBudget _subscribed;
    private readonly ByteBudget _subscribedByStrangers = new(StrangersSubscribedBytesMax);
    private readonly ConcurrentDictionary<UpdateConnection, bool> _updates = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ITimer _heartbeats;
    private readonly Meter _meter;

    /// <summary>Creates the API.</summary>
    /// <param name="node">The key-value store.</param>
    /// <param name="options">Addresses and limits.</param>
    /// <param name="loggers">Where to log.</param>
    /// <param name="meterScope">See <see cref="HttpHost.MeterScope"/>.</param>
    /// <param name="time">The clock. The default is the system clock.</param>
    public ZeroMqApi(
        KeyValueNode node, ZeroMqApiOptions options, ILoggerFactory loggers, object? meterScope = null,
        TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        _node = node;
        _options = options;
        _time = time ?? TimeProvider.System;
        _log = loggers.CreateLogger("Synod.Api.ZeroMq");
        _troubles = new ClientLog("ZeroMQ", _log);
        _clients = options.Clients ?? new("zeromq") { Authenticator = new(node, new(), _time, _log) };
        _received = Claim("requests", options.ReceivedBytesMax);
        _unsent = Claim("answers", options.UnsentBytesMax);
        _subscribed = Claim("subscriptions", options.SubscribedBytesMax);
        var calls = new StoreCalls(node, options.RequestBytesMax);
        _commands = new CommandTable(
        [
            .. new SessionCommands(calls).All,
            .. new KeyCommands(calls, options).All,
            new TransactionCommand(calls, options).Command,
            .. new LeaseCommands(calls, _time).All,
            .. new QueueCommands(calls, options, _time).All,
        ], node);
        _meter = new Meter(new MeterOptions("Synod.Api.ZeroMq") { Scope = meterScope });
        _meter.CreateObservableCounter(
            "synod.zeromq.requests.total", () => Enum.GetValues<RequestResult>().Sum(_clients.Requests.CountOf),
            description: "Requests of ZeroMQ clients.");
        _meter.CreateObservableGauge(
            "synod.zeromq.subscriptions", () => _updates.Keys.Sum(updates => updates.Count),
            description: "Subscriptions of ZeroMQ clients.");
        _meter.CreateObservableGauge(
            "synod.zeromq.waiting.bytes", () => _unsent.Bytes,
            description: "Bytes that wait for ZeroMQ clients to read them.");
        _heartbeats = _time.CreateTimer(
            static api => ((ZeroMqApi)api!).SendHeartbeats(), this, options.HeartbeatInterval, options.HeartbeatInterval);
    }

    /// <summary>Creates the API of a hosted node, with limits that fit its memory.</summary>
    /// <param name="node">The node.</param>
    /// <param name="listenUrls">See <see cref="ZeroMqApiOptions.ListenUrls"/>.</param>
    /// <param name="loggers">Where to log.</param>
    public static ZeroMqApi For(HostedNode node, IReadOnlyList<string> listenUrls, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(node);
        var options = new ZeroMqApiOptions
        {
            ListenUrls = listenUrls,
            RequestBytesMax = node.Options.RequestBytesMax,
            ReceivedBytesMax = node.Memory.RequestsBytesMax,
            UnsentBytesMax = node.Memory.WatchBacklogsBytesMax,
            SubscribedBytesMax = node.Memory.WatchBacklogsBytesMax,
            Clients = node.ContextOf("zeromq"),
        };
        return new ZeroMqApi(node.Node, options, loggers, node.Http.MeterScope);
    }

    /// <inheritdoc/>
    public string Scheme => "tcp";

    /// <inheritdoc/>
    public IReadOnlyList<string> ListenUrls => _options.ListenUrls;

    /// <inheritdoc/>
    public async Task ServeAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var channel = new ClientChannel(connection, _unsent, _troubles, _time);
        channel.Outbox.AheadBytesMax = _options.UnsentBytesPerConnectionMax;
        channel.Outbox.StalledMax = _options.StallMax;
        using var stopping = _stopping.Token.Register(() => channel.Close(null));
        try
        {
            await channel.RunAsync(() => ServeAsync(connection, channel)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _log.ConnectionFailed(connection.ConnectionId, e);
            throw;
        }
    }

    /// <summary>Closes all connections, so that clients use another server.</summary>
    public async ValueTask DisposeAsync()
    {
        await _heartbeats.DisposeAsync().ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        _meter.Dispose();
    }

    private MessageBudget Claim(string purpose, long wantedBytes) =>
        new(_clients.Claim(purpose, wantedBytes, 2L * _options.RequestBytesMax)) { Spill = _clients.Spill };

    private async Task ServeAsync(ConnectionContext connection, ClientChannel channel)
    {
        using var handshakeParser = new MessageParser(SubscriptionBytesMax, 1, _received);
        var login = _clients.LoginOf(connection);
        var client = new MessageChannel(channel, _clients.Requests, _received) { Login = login };
        channel.SetDeadline(HandshakeTimeout);
        var (wantsUpdates, problem) = await Handshake.RunAsync(channel, handshakeParser, login).ConfigureAwait(false);
        channel.SetDeadline(Timeout.InfiniteTimeSpan);
        if (problem is not null)
        {
            _log.Refused(connection.ConnectionId, ClientLog.Sentence(problem));
        }
        else if (!wantsUpdates)
        {
            // A stranger must not take the memory for the requests of users.
            var bytesMax = login.Rights.IsUser ? _options.RequestBytesMax : SubscriptionBytesMax;
            using var parser = new MessageParser(bytesMax, _options.RequestFramesMax, _received);
            await new RequestConnection(client, _commands, _options, _received) { Login = login }.RunAsync(parser)
                .ConfigureAwait(false);
        }
        else
        {
            var subscribed = login.Rights.IsUser ? _subscribed : _subscribedByStrangers;
            var updates = new UpdateConnection(client, _node, _options, subscribed, _time)
            {
                Caller = login.Caller,
                Login = login,
            };
            _updates[updates] = true;
            try
            {
                await updates.RunAsync(handshakeParser).ConfigureAwait(false);
            }
            finally
            {
                _updates.TryRemove(updates, out _);
            }
        }
    }

    /// <summary>
    /// A node without a leader sends no heartbeats. It may have missed changes, so its clients should use another one.
    /// </summary>
    private void SendHeartbeats()
    {
        if (_updates.IsEmpty || _node.Status is not { Serving: true } status || status.Leader == NodeId.None)
        {
            return;
        }
        _node.Submit(new HubCall((hub, store) =>
        {
            foreach (var (updates, _) in _updates)
            {
                hub.AskProgress(updates, store);
            }
        }));
    }
}

/// <summary>Log messages of the ZeroMQ API.</summary>
internal static partial class ZeroMqLog
{
    [LoggerMessage(LogLevel.Information, "Connection {Id} of a ZeroMQ client is refused: {Problem}")]
    public static partial void Refused(this ILogger log, string id, string problem);

    [LoggerMessage(
        LogLevel.Error, "Connection {Id} of a ZeroMQ client is closed because of a bug in Synod. Please report this.")]
    public static partial void ConnectionFailed(this ILogger log, string id, Exception exception);
}
