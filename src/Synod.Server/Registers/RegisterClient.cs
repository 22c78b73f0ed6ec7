using System.Collections.Frozen;
using System.Globalization;
using StackExchange.Redis;
using Synod.Client.Etcd;
using Synod.Hosting.Cluster;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Registers;

/// <summary>Runs commands of the Redis API for <c>synod register</c>, through the first endpoint that answers.</summary>
internal sealed class RegisterClient : IAsyncDisposable
{
    private const int PortDefault = 6379;

    /// <summary>
    /// The time for a connection to an endpoint that has others behind it. A suspended node accepts connections but does
    /// not answer.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    private static readonly FrozenSet<string> ReadOnly =
        new[] { "INFO", "GET", "GETVER", "SCAN", "PEXPIRETIME", "TYPE", "LOCKINFO", "HGETALL", "LRANGE", "SMEMBERS",
            "ZRANGE", "EXPORT", "EVAL_RO" }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private readonly ConnectionMultiplexer _connection;
    private IDatabase _database;

    private RegisterClient(ConnectionMultiplexer connection) =>
        (_connection, _database) = (connection, connection.GetDatabase());

    /// <summary>The database of the next commands.</summary>
    public int Database => _database.Database;

    /// <summary>Connects to the first endpoint that answers.</summary>
    /// <param name="endpoints">Addresses as <c>host:port</c> or <c>unix:///path</c>, comma-separated.</param>
    /// <param name="timeout">The time for the connection, and for each answer.</param>
    /// <param name="credentials">The certificates and the login.</param>
    /// <param name="cluster">The cluster that other endpoints of the command have named.</param>
    /// <exception cref="UserErrorException">An address is invalid or leads elsewhere, or none answers.</exception>
    public static async Task<RegisterClient> ConnectAsync(
        string endpoints, TimeSpan timeout, ClientCredentials credentials, OneCluster? cluster = null)
    {
        var tried = UrlSecrets.MaskEndpoints(endpoints)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        cluster ??= new OneCluster();
        await cluster.CompareAsync(tried, static each => each, async each =>
        {
            await using var asked = await TryConnectAsync(each, timeout, timeout, credentials).ConfigureAwait(false);
            return asked is null ? null : await asked.TryIdentifyAsync(each).ConfigureAwait(false);
        }).ConfigureAwait(false);
        foreach (var endpoint in tried)
        {
            var connectTimeout = endpoint == tried[^1] || timeout < ConnectTimeout ? timeout : ConnectTimeout;
            if (await TryConnectAsync(endpoint, connectTimeout, timeout, credentials).ConfigureAwait(false)
                is not { } client)
            {
                continue;
            }
            try
            {
                cluster.Require(endpoint, await client.IdentifyAsync(endpoint).ConfigureAwait(false));
            }
            catch (UserErrorException)
            {
                await client.DisposeAsync().ConfigureAwait(false);
                throw;
            }
            return client;
        }
        throw new UserErrorException(
            $"no node answers at {string.Join(", ", tried)}. Name other addresses with --endpoints or "
            + "SYNOD_REDIS_ENDPOINTS; synod undo has --redis-endpoints. Registers are served with --listen-redis-urls; "
            + "synod dev sets it. With TLS or users, check --cacert, --cert, --key and --user",
            SynodCommandLine.ExitCodeFailure)
        {
            IsTemporary = true,
        };
    }

    /// <summary>Chooses the database of the next commands.</summary>
    public void Select(int database) => _database = _connection.GetDatabase(database);

    /// <summary>The databases above 0 that have keys. Finding them needs the right to read all keys.</summary>
    public async Task<IEnumerable<int>> FindFurtherDatabasesAsync() =>
        from line in ((string)(await SendAsync("INFO", "keyspace").ConfigureAwait(false))!).Split('\n')
        where line.StartsWith("db", StringComparison.Ordinal) && !line.StartsWith("db0:", StringComparison.Ordinal)
        select int.Parse(line.AsSpan("db".Length..line.IndexOf(':', StringComparison.Ordinal)),
            CultureInfo.InvariantCulture);

    /// <summary>Sends a command.</summary>
    /// <exception cref="UserErrorException">The server refused it, or it is unknown whether it ran.</exception>
    public Task<RedisResult> SendAsync(string command, params object[] arguments) =>
        ExplainAsync(command, () => _database.ExecuteAsync(command, arguments));

    /// <summary>Like <see cref="SendAsync"/>, whichever database is selected.</summary>
    public Task<RedisResult> SendToAsync(int database, string command, params object[] arguments) =>
        ExplainAsync(command, () => _connection.GetDatabase(database).ExecuteAsync(command, arguments));

    /// <summary>Sends commands between MULTI and EXEC.</summary>
    /// <exception cref="UserErrorException">The server refused one, or it is unknown whether they ran.</exception>
    public Task SendTransactionAsync(IEnumerable<(string Name, object[] Arguments)> commands) => ExplainAsync("EXEC", async () =>
    {
        var transaction = _database.CreateTransaction();
        var answers = commands.Select(command => transaction.ExecuteAsync(command.Name, command.Arguments)).ToList();
        await transaction.ExecuteAsync().ConfigureAwait(false);
        return await Task.WhenAll(answers).ConfigureAwait(false);
    });

    private static async Task<RegisterClient?> TryConnectAsync(
        string endpoint, TimeSpan connectTimeout, TimeSpan timeout, ClientCredentials credentials)
    {
        var options = new ConfigurationOptions
        {
            AbortOnConnectFail = true,
            AllowAdmin = true, // For INFO.
            ConnectRetry = 1,
            ConnectTimeout = (int)connectTimeout.TotalMilliseconds,
            AsyncTimeout = (int)timeout.TotalMilliseconds,
            EndPoints = { EndpointText.Parse(endpoint, "redis", PortDefault) },
            Ssl = credentials.RequiresTls || EndpointText.IsTls(endpoint, "redis"),
            SslClientAuthenticationOptions = credentials.TlsOptions,
            Tunnel = new AnyAddress(connectTimeout),
            User = credentials.User,
            Password = credentials.Password,
            TieBreaker = "", // The library would read a key that the user may not read.
        };
        try
        {
            return new RegisterClient(await ConnectionMultiplexer.ConnectAsync(options).ConfigureAwait(false));
        }
        catch (RedisConnectionException)
        {
            return null; // The next endpoint may answer.
        }
    }

    /// <summary>The default address is that of Redis too, and an import would replace that server's keys.</summary>
    private async Task<ClusterMark?> IdentifyAsync(string endpoint)
    {
        var info = (string)(await SendAsync("INFO", "server").ConfigureAwait(false))!;
        var fields = info.Split("\r\n").Select(static line => line.Split(':'));
        var mark = fields.FirstOrDefault(static each => each is [ClusterMark.FieldName, _])
            ?? throw OneCluster.OtherProgramAt(endpoint);
        return ClusterMark.Parse(mark[1]);
    }

    private async Task<ClusterMark?> TryIdentifyAsync(string endpoint)
    {
        try
        {
            return await IdentifyAsync(endpoint).ConfigureAwait(false);
        }
        catch (UserErrorException)
        {
            return null; // The command reports its own failure if it needs this node.
        }
    }

    private static async Task<T> ExplainAsync<T>(string command, Func<Task<T>> send)
    {
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (RedisServerException refused)
        {
            var kind = refused.Message.Split(' ')[0];
            throw new UserErrorException(refused.Message, kind == "UNKNOWN" ? ExitCode.Unknown : ExitCode.Failed)
            {
                IsTemporary = kind is "UNKNOWN" or "CLUSTERDOWN" or "TRYAGAIN" or "LOADING",
            };
        }
        catch (RedisCommandException unsupported)
        {
            throw new UserErrorException($"{command} cannot be sent: {unsupported.Message}", ExitCode.Failed);
        }
        catch (Exception lost) when (lost is RedisTimeoutException or RedisConnectionException)
        {
            var isRead = ReadOnly.Contains(command);
            var advice = isRead ? "try" : "a change may have been made. Read the key, or try";
            throw new UserErrorException(
                $"no answer to {command}; {advice} another endpoint", isRead ? ExitCode.Failed : ExitCode.Unknown)
            {
                IsTemporary = true,
            };
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();
}
