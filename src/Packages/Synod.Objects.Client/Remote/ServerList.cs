using System.Diagnostics;
using System.Net.Sockets;

namespace Synod.Objects.Client.Remote;

/// <summary>Connects to one of the servers. All connections prefer the server that was found last.</summary>
/// <param name="servers">The servers.</param>
/// <param name="storage">The name of the database.</param>
/// <param name="options">The settings.</param>
internal sealed class ServerList(IReadOnlyList<IServer> servers, string storage, ObjectStoreOptions options)
{
    /// <summary>A server that is not ready in this time may have no majority, so the next one gets a try.</summary>
    private static readonly TimeSpan TryFor = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private int _preferred;

    /// <summary>Opens a connection, with any server.</summary>
    /// <param name="changed">Called with each transaction of other clients, or null.</param>
    /// <param name="registered">Gets the last transaction.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ObjectStoreException">No server was ready in time.</exception>
    public async Task<ZeoConnection> ConnectAsync(
        Action<ulong, IReadOnlyList<ulong>>? changed, Action<ulong> registered, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        for (var number = Volatile.Read(ref _preferred); ; number = (number + 1) % servers.Count)
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            patience.CancelAfter(TryFor);
            Exception failure;
            try
            {
                var connection = await OpenAsync(servers[number], changed, registered, patience.Token)
                    .ConfigureAwait(false);
                Volatile.Write(ref _preferred, number);
                return connection;
            }
            catch (Exception e) when (e is SocketException or IOException or ConnectionLostException
                || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                failure = e;
            }
            if (Stopwatch.GetElapsedTime(began) > options.Timeout)
            {
                throw new ObjectStoreException(
                    $"None of the servers {string.Join(", ", servers)} was ready in {options.Timeout.TotalSeconds} s: "
                    + (failure is OperationCanceledException ? "Check that a majority runs." : failure.Message),
                    failure);
            }
            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<ZeoConnection> OpenAsync(
        IServer server, Action<ulong, IReadOnlyList<ulong>>? changed, Action<ulong> registered,
        CancellationToken cancellationToken)
    {
        var link = await server.ConnectAsync(cancellationToken).ConfigureAwait(false);
        var connection = new ZeoConnection(link, options.Timeout, changed);
        try
        {
            await connection.RegisterAsync(storage, registered, cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
