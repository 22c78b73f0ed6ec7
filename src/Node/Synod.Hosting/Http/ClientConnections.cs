using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Http;

/// <summary>
/// Counts client connections. Above the limit new ones are closed at once, so that the journal, snapshots and peer
/// links always get a file descriptor. Existing connections stay open.
/// </summary>
internal sealed class ClientConnections(int connectionsMax, TimeProvider time, ILogger logger)
{
    /// <summary>The shortest time between two log lines about refused connections.</summary>
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long _refused;
    private long? _lastLine;
    private int _open;

    public int Open => Volatile.Read(ref _open);

    public int OpenMax => connectionsMax;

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
            description: "Connections that were closed at once because the limit was reached.");
        return meter;
    }

    /// <summary>Counts a new connection.</summary>
    /// <returns>False if it has to be refused.</returns>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _open) <= connectionsMax)
        {
            return true;
        }
        Interlocked.Decrement(ref _open);
        var refused = Interlocked.Increment(ref _refused);
        if (MayWriteLine())
        {
            logger.ConnectionsRefused(connectionsMax, refused);
        }
        return false;
    }

    /// <summary>Removes a closed connection from the count.</summary>
    public void Leave() => Interlocked.Decrement(ref _open);

    /// <summary>Reports that the operating system returned an error instead of a connection.</summary>
    public void AcceptFailed(string problem)
    {
        if (MayWriteLine())
        {
            logger.AcceptFailed(problem);
        }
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
