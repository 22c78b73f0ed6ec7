using System.Net;
using System.Net.Sockets;
using Synod.Protocol.ZeroMq;

namespace Synod.Client.ZeroMq;

/// <summary>The value of a key.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">The revision of the last change. <see cref="ZeroMqClient.CompareAndSetAsync"/> wants it.</param>
public sealed record VersionedValue(Frame Value, long Version);

/// <summary>
/// A client of the key-value store. It uses one server at a time. If that is silent for a second, it sends the request
/// again through the next one, and a change still runs only once. Calls run one after the other.
/// </summary>
public sealed class ZeroMqClient : IAsyncDisposable
{
    /// <summary>
    /// A server that does not answer for this time is replaced by the next one. If no server answers, each gets more
    /// time.
    /// </summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    /// <summary>The pause before the next server is used. Otherwise clients would flood servers that start.</summary>
    internal static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Commands that change something. They need a session, so that a retry does not run them again.</summary>
    private static readonly string[] Changes =
        ["put", "cas", "delete", "txn", "grant", "revoke", "lock", "campaign", "unlock"];

    private readonly string[] _servers;
    private readonly SemaphoreSlim _turn = new(1);
    private ZeroMqConnection? _connection;
    private Frame _session = "";
    private long _sequence;
    private volatile int _server;
    private volatile bool _isDisposed;

    /// <summary>Creates a client, which connects at the first call.</summary>
    /// <param name="servers">The addresses of all servers, for example <c>tcp://10.0.0.1:5555</c>.</param>
    /// <exception cref="ArgumentException">There is no address.</exception>
    public ZeroMqClient(params IEnumerable<string> servers) => _servers = servers.ToArray() is { Length: > 0 } all
        ? all
        : throw new ArgumentException("A client needs the address of a server.", nameof(servers));

    /// <summary>How long a call tries all servers before it fails.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The user and its password, which is sent without encryption; null for none.</summary>
    public NetworkCredential? Login { get; init; }

    /// <summary>The addresses of all servers, the current one first.</summary>
    internal IReadOnlyList<string> Servers
    {
        get
        {
            var first = _server;
            return [.. _servers[first..], .. _servers[..first]];
        }
    }

    /// <summary>Sends any command of the protocol.</summary>
    /// <param name="command">The command, for example <c>put</c>.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="cancellationToken">Ends the call. A change may then still be carried out.</param>
    /// <returns>The results.</returns>
    /// <exception cref="RefusedException">The command was not carried out, or its outcome is unknown.</exception>
    public async Task<IReadOnlyList<Frame>> CallAsync(
        string command, IReadOnlyList<Frame> arguments, CancellationToken cancellationToken = default)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            while (true)
            {
                if (_session.Bytes.IsEmpty && Changes.Contains(command))
                {
                    _session = (await SendAsync("open", [], cancellationToken).ConfigureAwait(false))[0];
                }
                try
                {
                    return await SendAsync(command, arguments, cancellationToken).ConfigureAwait(false);
                }
                catch (RefusedException e) when (e.Reason == "forgotten")
                {
                    // The cluster has closed the session, because it needed room for other clients.
                    _session = "";
                    if (e.IsOutcomeUnknown)
                    {
                        throw;
                    }
                }
            }
        }
        finally
        {
            if (_isDisposed)
            {
                _connection?.Dispose();
            }
            _turn.Release();
        }
    }

    /// <summary>Reads a key. The result is null if it does not exist.</summary>
    public async Task<VersionedValue?> GetAsync(Frame key, CancellationToken cancellationToken = default) =>
        await CallAsync("get", [key], cancellationToken).ConfigureAwait(false) is [_, _, _, var value, var version]
            ? new VersionedValue(value, (long)version)
            : null;

    /// <summary>Writes a key.</summary>
    /// <returns>The new version.</returns>
    public async Task<long> PutAsync(Frame key, Frame value, CancellationToken cancellationToken = default) =>
        (long)(await CallAsync("put", [key, value], cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Writes a key if it has the expected version; 0 stands for a key that does not exist.</summary>
    /// <returns>The new version, or null if the key has another version.</returns>
    public async Task<long?> CompareAndSetAsync(
        Frame key, long version, Frame value, CancellationToken cancellationToken = default)
    {
        try
        {
            return (long)(await CallAsync("cas", [key, version, value], cancellationToken).ConfigureAwait(false))[0];
        }
        catch (RefusedException e) when (e.Reason == "conflict")
        {
            return null;
        }
    }

    /// <summary>Deletes a key. Returns whether it existed.</summary>
    public async Task<bool> DeleteAsync(Frame key, CancellationToken cancellationToken = default) =>
        (long)(await CallAsync("delete", [key], cancellationToken).ConfigureAwait(false))[1] > 0;

    /// <summary>Reads all keys with a prefix, as they were at one revision.</summary>
    public async Task<(long Revision, IReadOnlyList<KeyValuePair<Frame, VersionedValue>> Keys)> ListAsync(
        Frame prefix, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            try
            {
                return await ListOneRevisionAsync(prefix, cancellationToken).ConfigureAwait(false);
            }
            catch (RefusedException e) when (e.Reason == "compacted")
            {
                // The revision of the first page is not kept any more, so the list begins again with the current one.
            }
        }
    }

    /// <summary>Closes the session and the connection.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isDisposed && !_session.Bytes.IsEmpty && _connection is not null)
        {
            using var deadline = new CancellationTokenSource(SilenceMax);
            try
            {
                await CallAsync("close", [], deadline.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OperationCanceledException or RefusedException or ObjectDisposedException)
            {
                // The cluster replaces sessions that were not used for long.
            }
        }
        // Calls that are still in progress or wait for their turn end now.
        _isDisposed = true;
        _connection?.Dispose();
    }

    private async Task<(long Revision, IReadOnlyList<KeyValuePair<Frame, VersionedValue>> Keys)> ListOneRevisionAsync(
        Frame prefix, CancellationToken cancellationToken)
    {
        List<KeyValuePair<Frame, VersionedValue>> keys = [];
        var (first, revision) = ((Frame)"", 0L);
        do
        {
            var page = await CallAsync("list", [prefix, first, "", revision], cancellationToken).ConfigureAwait(false);
            (revision, first) = ((long)page[0], page[1]);
            for (var index = 2; index < page.Count; index += 3)
            {
                keys.Add(new(page[index], new VersionedValue(page[index + 1], (long)page[index + 2])));
            }
        }
        while (!first.Bytes.IsEmpty);
        return (revision, keys);
    }

    private async Task<IReadOnlyList<Frame>> SendAsync(
        string command, IReadOnlyList<Frame> arguments, CancellationToken cancelled)
    {
        var sequence = ++_sequence;
        IReadOnlyList<Frame> request = [command, _session, sequence, .. arguments];
        var isChange = Changes.Contains(command);
        var mayHaveRun = false;
        var silence = new SilenceLimit(SilenceMax, _servers.Length);
        using var patience = new CancellationTokenSource(RequestTimeout);
        while (!patience.IsCancellationRequested)
        {
            cancelled.ThrowIfCancellationRequested();
            if (_isDisposed && mayHaveRun)
            {
                throw new RefusedException(isUnknown: true, "closed", $"The client was disposed during '{command}'.");
            }
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            try
            {
                _connection ??= await ZeroMqConnection
                    .OpenAsync(_servers[_server], "DEALER", Login, silence.Max, cancelled).ConfigureAwait(false);
                _connection.SilenceMax = silence.Max;
                var mayHaveRunBefore = mayHaveRun;
                mayHaveRun = isChange;
                await _connection.SendAsync(request, cancelled).ConfigureAwait(false);
                var answer = await ReceiveAsync(sequence, cancelled).ConfigureAwait(false);
                List<Frame> frames = [.. Enumerable.Range(0, answer.Count).Select(index => new Frame(answer[index]))];
                var status = frames[1].ToString();
                if (status == "done")
                {
                    return frames[2..];
                }
                var reason = frames[2].ToString();
                mayHaveRun = isChange && MayHaveRun(status, reason, mayHaveRunBefore);
                if (reason is not ("retry" or RefusedException.Timeout))
                {
                    throw new RefusedException(mayHaveRun, reason, frames[3].ToString());
                }
            }
            catch (RefusedException refused) when (_connection is null && mayHaveRun)
            {
                // The login was refused after an earlier attempt had reached a server.
                throw new RefusedException(isUnknown: true, refused.Reason, refused.Message);
            }
            catch (OperationCanceledException)
            {
                silence.Lengthen();
            }
            catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
            {
                // The next server gets the request.
            }
            _connection?.Dispose();
            _connection = null;
            _server = (_server + 1) % _servers.Length;
            await Task.Delay(RetryDelay, cancelled).ConfigureAwait(false);
        }
        throw new RefusedException(
            mayHaveRun, RefusedException.Timeout,
            $"No server has answered '{command}' within {RequestTimeout.TotalSeconds} s.");
    }

    private async Task<Message> ReceiveAsync(long sequence, CancellationToken cancelled)
    {
        while (true)
        {
            var answer = await _connection!.ReceiveAsync(cancelled).ConfigureAwait(false);
            // An answer to a call that was cancelled can still arrive.
            if (!answer.IsCommand && answer.Count >= 2 && new Frame(answer[0]).ToInt64() == sequence)
            {
                return answer;
            }
        }
    }

    /// <summary>Whether any attempt of a change may have run, after the last one has failed.</summary>
    private static bool MayHaveRun(string status, string reason, bool mayHaveRunBefore) => reason switch
    {
        // These answers come from the store, whose session gives all attempts one outcome.
        "conflict" or "no-lease" or "waiting" => false,
        // A closed session carries out nothing.
        "forgotten" => mayHaveRunBefore,
        _ => mayHaveRunBefore || status == "unknown",
    };
}
