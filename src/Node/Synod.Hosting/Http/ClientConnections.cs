using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Synod.Paxos;

namespace Synod.Hosting.Http;

/// <summary>
/// Counts client connections, so that the journal, snapshots and peer links always get memory and a file descriptor.
/// Above the limit, a new connection is a spare one: an operator can use it, and any other client is told the reason.
/// </summary>
internal sealed class ClientConnections(int connectionsMax, TimeProvider time, ILogger logger)
{
    public const int SparesMax = 32;

    private static readonly TimeSpan SpareRetry = TimeSpan.FromMilliseconds(10);

    /// <summary>The shortest time between two log lines about refused connections.</summary>
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>The open spare connections, the oldest first. There are at most <see cref="SparesMax"/>.</summary>
    private readonly List<(ClientConnection Connection, ConnectionRefusal Refusal, long Since)> _spares = [];
    private long _refused;
    private long? _lastLine;

    /// <summary>The other open connections, from 0 to <see cref="OpenMax"/>.</summary>
    private int _open;

    public int Open => Volatile.Read(ref _open);

    public int OpenMax => connectionsMax;

    /// <inheritdoc cref="HttpHostOptions.MemoryLimitsConnections"/>
    public bool IsLimitedByMemory { get; init; }

    private string Reason => field ??= ConnectionRefusal.ReasonFor(connectionsMax, IsLimitedByMemory);

    /// <summary>Creates the instruments for these counts.</summary>
    /// <param name="scope">See <see cref="HttpHost.MeterScope"/>.</param>
    public Meter CreateMeter(object scope)
    {
        var meter = new Meter(new MeterOptions("Synod.Hosting") { Scope = scope });
        meter.CreateObservableGauge(
            "synod.api.connections", () => Open, description: "Open client connections.");
        meter.CreateObservableGauge(
            "synod.api.connections.limit", () => connectionsMax, description: "The most client connections.");
        meter.CreateObservableCounter(
            "synod.api.connections.refused.total", () => Interlocked.Read(ref _refused),
            description: "Connections that were opened above the limit.");
        return meter;
    }

    /// <summary>Counts a new connection. Above the limit it becomes a spare one.</summary>
    /// <remarks>It waits while all spare connections are new, because their clients need time for a request.</remarks>
    public async ValueTask EnterAsync(ClientConnection connection)
    {
        while (!TryEnter(connection))
        {
            await Task.Delay(SpareRetry, time).ConfigureAwait(false);
        }
        if (connection.IsSpare)
        {
            var refused = Interlocked.Increment(ref _refused);
            if (MayWriteLine())
            {
                logger.ConnectionsRefused(Reason, refused);
            }
        }
    }

    /// <summary>Removes a closed connection from the count.</summary>
    public void Leave(ClientConnection connection)
    {
        lock (_gate)
        {
            if (connection.IsSpare)
            {
                _spares.RemoveAll(spare => spare.Connection == connection);
            }
            else
            {
                Check.That(_open > 0);
                _open--;
            }
        }
    }

    /// <summary>Reports that the operating system returned an error instead of a connection.</summary>
    public void AcceptFailed(string problem)
    {
        if (MayWriteLine())
        {
            logger.AcceptFailed(problem);
        }
    }

    private bool TryEnter(ClientConnection connection)
    {
        ClientConnection? displaced = null;
        lock (_gate)
        {
            if (_open < connectionsMax)
            {
                _open++;
                return true;
            }
            if (_spares.Count == SparesMax)
            {
                var place = _spares.FindIndex(spare => time.GetElapsedTime(spare.Since) >= spare.Refusal.LifeMin);
                if (place < 0)
                {
                    return false;
                }
                displaced = _spares[place].Connection;
                _spares.RemoveAt(place);
            }
            var refusal = new ConnectionRefusal(Reason);
            connection.MakeSpare(refusal);
            _spares.Add((connection, refusal, time.GetTimestamp()));
            Check.That(_open == connectionsMax && _spares.Count <= SparesMax);
        }
        displaced?.Abort();
        return true;
    }

    private bool MayWriteLine()
    {
        lock (_gate)
        {
            if (_lastLine is { } last && time.GetElapsedTime(last) < LineInterval)
            {
                return false;
            }
            _lastLine = time.GetTimestamp();
            return true;
        }
    }
}
