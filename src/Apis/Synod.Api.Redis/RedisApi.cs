using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Sessions;
using Synod.Hosting;
using Synod.Hosting.Channels;
using Synod.Hosting.Cluster;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Stores.Registers.Relay;
using Synod.Registers;
using Synod.Transport.Tls;

namespace Synod.Api.Redis;

/// <summary>
/// Serves Redis clients from registers. The registers must use <see cref="Changes.RedisChanges"/>. Add the API to an
/// <see cref="HttpHost"/>, which listens for it.
/// </summary>
internal sealed class RedisApi : IConnectionApi
{
    /// <summary>Room for the buffers of a few of the longest commands or values.</summary>
    private const long ShareBytesMin = 8 << 20;

    private readonly RedisApiOptions _options;
    private readonly ClientContext _clients;
    private readonly IRegisterNode _node;
    private readonly TimeProvider _time;
    private readonly ClientLog _troubles;
    private readonly OpenConnections _connections;
    private readonly CommandHandlers _handlers;
    private readonly ByteBudget _requests;
    private readonly ByteBudget _answers;
    private readonly Subscriptions _subscriptions;
    private readonly Publisher _publisher;
    private readonly RegisterCalls _registers;
    private readonly IMemberRelay _relay;

    /// <summary>Creates the API.</summary>
    /// <param name="node">The registers.</param>
    /// <param name="options">Addresses and limits.</param>
    /// <param name="loggers">Where to log.</param>
    /// <param name="time">The clock, for example for absolute expiry times. The default is the system clock.</param>
    public RedisApi(IRegisterNode node, RedisApiOptions options, ILoggerFactory loggers, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        _node = new PromptRegisters(node);
        _options = options;
        _clients = options.Clients ?? new("redis") { Authenticator = options.Authenticator };
        _requests = new ByteBudget(_clients.Claim("requests", options.ReceivedBytesMax, ShareBytesMin))
        {
            Spill = _clients.Spill,
        };
        _answers = new ByteBudget(_clients.Claim("answers", options.AnswersBytesMax, ShareBytesMin))
        {
            Spill = _clients.Spill,
        };
        _time = time ?? TimeProvider.System;
        var log = loggers.CreateLogger("Synod.Api.Redis");
        _troubles = new ClientLog("Redis", log);
        _connections = new OpenConnections(_time, log);
        var registers = _registers = new RegisterCalls(_node, _answers, _time, options.QueueDelayMax);
        _relay = options.Relay ?? new LocalRelay();
        var members = new MemberMessages(_relay, _requests);
        (_subscriptions, _publisher) = (new Subscriptions(members, _answers), new Publisher(members));
        var scans = new ScanCommands(registers, members, _clients, _answers);
        var scripts = new ScriptCommands(
            registers, members, _publisher, _clients, options, new UndeclaredKeyLog(_troubles, _time));
        var addresses = new NodeAddresses(members, isAdvertised: options.AdvertiseUrls.Count > 0);
        var names = new MasterNames(members);
        members.HaveChanged += new MasterEvents(addresses, names, _subscriptions, _connections.Sessions).Announce;
        _handlers = new(
            new(members, _subscriptions), new(members, _subscriptions, _publisher, _troubles),
            new(members, addresses, names), new(addresses), new(_connections.Sessions),
            new(options, _time, () => _connections.Sessions.Count, node, scans, members), scans, new(node),
            new(registers, scripts, _publisher), scripts);
        var urls = options.AdvertiseUrls.Count > 0 ? options.AdvertiseUrls : options.ListenUrls;
        _relay.Attach(members, NodeAddresses.NoteOf(urls, options.OwnHost, _time.GetUtcNow()));
    }

    /// <summary>Creates the API of a hosted node that has registers, with limits that fit its memory.</summary>
    /// <param name="node">The node.</param>
    /// <param name="listenUrls">See <see cref="RedisApiOptions.ListenUrls"/>.</param>
    /// <param name="loggers">Where to log.</param>
    public static RedisApi For(HostedNode node, IReadOnlyList<string> listenUrls, ILoggerFactory loggers) =>
        For(node, new RedisApiOptions { ListenUrls = listenUrls }, loggers);

    /// <summary>Creates the API of a hosted node that has registers.</summary>
    /// <param name="node">The node.</param>
    /// <param name="options">Addresses and the order of pipelines. The node replaces the limits and the users.</param>
    /// <param name="loggers">Where to log.</param>
    public static RedisApi For(HostedNode node, RedisApiOptions options, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(options);
        options = options with
        {
            Relay = node.Relay,
            AgreedTime = node.AgreedTime,
            Cluster = () => ClusterMark.TextOf(node.Node.Node.Membership.List),
            OwnHost =
                node.Options.AdvertiseClientUrls.Where(static url => url is { SocketFile: null, IsWildcard: false })
                .Select(static url => url.Host).FirstOrDefault(),
            Authenticator = node.Authenticator,
            ConnectionsMax = node.Clients.ConnectionsMax,
            ReceivedBytesMax = node.Memory.RequestsBytesMax,
            AnswersBytesMax = node.Memory.AnswersBytesMax,
            Clients = node.ContextOf("redis"),
        };
        var registers = node.Registers ?? throw new ArgumentException("The node has no registers.", nameof(node));
        return new RedisApi(registers, options, loggers);
    }

    /// <summary>Whether scripts can run.</summary>
    /// <returns>Always true, because the interpreter needs no native library.</returns>
    public static bool TryLoadLua() => true;

    /// <inheritdoc/>
    public string Scheme => "redis";

    /// <inheritdoc/>
    public IReadOnlyList<string> ListenUrls => _options.ListenUrls;

    /// <inheritdoc/>
    public bool RunsInline => true;

    /// <summary>Libraries recognize the words of Redis.</summary>
    public byte[] EncodeRefusal(string reason) =>
        System.Text.Encoding.ASCII.GetBytes($"-ERR max number of clients reached: {reason}\r\n");

    /// <inheritdoc/>
    public async Task ServeAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var channel = new ClientChannel(connection, _answers, _troubles, TimeProvider.System);
        var clock = new CommandClock(_time, _options.AgreedTime);
        var session = new ClientSession(
            _connections.NextId(), connection.RemoteEndPoint, connection.LocalEndPoint, clock.Read())
        {
            Login = new SessionLogin(_clients.LoginOf(connection), connection),
            Subscriber = new Subscriber(_answers, DropSubscriber),
            Registers = _registers,
            Handlers = _handlers,
            HasTls = connection.Features.Get<TlsConnection>() is not null,
        };
        var served = new RedisConnection(
            channel, session, new CommandBatch(_node, _answers, _options.OrdersPipelines),
            new PublishBatch(_publisher), _requests, _clients.Requests, clock, _relay);
        await _connections.RunAsync(session, served, _subscriptions).ConfigureAwait(false);

        void DropSubscriber(string reason)
        {
            _connections.LogDroppedSubscriber(connection.RemoteEndPoint, reason);
            channel.Abort(null);
        }
    }

    /// <summary>Lets running commands end and closes all connections.</summary>
    public ValueTask DisposeAsync()
    {
        _connections.Stop();
        return default;
    }
}
