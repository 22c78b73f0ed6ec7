using System.Diagnostics;
using System.Globalization;
using System.Net;
using Synod.Client.Etcd;
using Synod.Hosting.Cluster;
using Synod.Server.CommandLine;

namespace Synod.Server.ObjectFiles;

/// <summary>Runs the copy of a database, continues it over another connection, and reports its progress.</summary>
/// <param name="endpoints">The addresses of the nodes, comma-separated.</param>
/// <param name="storage">The name of the database.</param>
/// <param name="output">Receives lines about the progress.</param>
/// <param name="cancellation">Interrupts the copy between two transactions.</param>
internal sealed class DatabaseCopy(string endpoints, string storage, TextWriter output, CancellationToken cancellation)
{
    private const int PortDefault = 8100;
    private const int AttemptsMax = 5;
    private const double MegaByte = 1_000_000;

    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    private readonly string[] _endpoints = UrlSecrets.MaskEndpoints(endpoints)
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private readonly OneCluster _cluster = new();
    private readonly long _began = Stopwatch.GetTimestamp();
    private long _reported = Stopwatch.GetTimestamp();
    private long _transactions;
    private long _bytes;
    private int _attempts;

    /// <summary>Runs a copy until it ends. After a lost connection the copy runs again, and must continue.</summary>
    /// <param name="copy">Copies.</param>
    /// <param name="prepare">Runs before each connection. It can take long.</param>
    /// <exception cref="UserErrorException">No node answers, or there was no progress for several attempts.</exception>
    public void Run(Action<ZeoClient> copy, Action? prepare = null)
    {
        _cluster.CompareAsync(_endpoints, static each => each, TryAskAsync).GetAwaiter().GetResult();
        var hasBegun = false;
        while (true)
        {
            try
            {
                prepare?.Invoke();
                using var client = Connect();
                hasBegun = true;
                copy(client);
                return;
            }
            catch (TransferInterruptedException e) when (hasBegun && ++_attempts < AttemptsMax)
            {
                output.WriteLine($"interrupted: {e.Message}; continuing");
                cancellation.WaitHandle.WaitOne(RetryAfter);
                cancellation.ThrowIfCancellationRequested();
            }
            catch (TransferInterruptedException e)
            {
                throw new UserErrorException(
                    hasBegun ? $"interrupted: {e.Message}. Run the same command again to continue"
                    : $"no node answers at {string.Join(", ", _endpoints)}: {e.Message}. ZODB needs "
                        + "--listen-zeo-urls; synod dev --zodb sets it", SynodCommandLine.ExitCodeFailure);
            }
        }
    }

    /// <summary>Counts what was copied, and reports it from time to time.</summary>
    /// <param name="transactions">The number of transactions.</param>
    /// <param name="bytes">Their bytes, with their blobs.</param>
    /// <param name="share">The finished part of the whole copy; null if it is not known.</param>
    public void Add(long transactions, long bytes, double? share = null)
    {
        _attempts = 0;
        _transactions += transactions;
        _bytes += bytes;
        if (Stopwatch.GetElapsedTime(_reported) >= ReportEvery)
        {
            _reported = Stopwatch.GetTimestamp();
            var percent = share is { } part ? string.Create(CultureInfo.InvariantCulture, $"{part * 100:F0} %, ") : "";
            output.WriteLine(percent + Summary);
        }
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>What was copied until now, and how fast.</summary>
    public string Summary => string.Create(
        CultureInfo.InvariantCulture,
        $"{_transactions} transactions, {_bytes / MegaByte:F1} MB, {_bytes / MegaByte / Seconds:F1} MB/s");

    /// <summary>The certificates.</summary>
    public ClientCredentials Credentials { get; init; } = ClientCredentials.None;

    /// <summary>Whether the copy needs no permission to write.</summary>
    public bool IsReadOnly { get; init; }

    private double Seconds => Math.Max(0.001, Stopwatch.GetElapsedTime(_began).TotalSeconds);

    private ZeoClient Connect()
    {
        TransferInterruptedException? last = null;
        foreach (var endpoint in _endpoints)
        {
            try
            {
                _cluster.Require(endpoint, ClusterOf(endpoint));
                return Connect(endpoint);
            }
            catch (TransferInterruptedException e)
            {
                last = e; // The next node may answer.
            }
        }
        throw last ?? new TransferInterruptedException("--endpoints is empty");
    }

    private ZeoClient Connect(string endpoint)
    {
        var address = EndpointText.Parse(endpoint, "zeo", PortDefault);
        var tls = Credentials.RequiresTls || EndpointText.IsTls(endpoint, "zeo")
            ? Credentials.TlsOptions((address as DnsEndPoint)?.Host)
            : null;
        return new ZeoClient(address, storage, IsReadOnly, tls);
    }

    private ClusterMark? ClusterOf(string endpoint)
    {
        using var client = Connect(endpoint);
        return client.AskForCluster(endpoint);
    }

    /// <summary>Each question blocks a thread of its own.</summary>
    private async Task<ClusterMark?> TryAskAsync(string endpoint)
    {
        try
        {
            return await Task.Factory.StartNew(
                () => ClusterOf(endpoint), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransferInterruptedException or ZeoErrorException)
        {
            return null; // The copy reports this if it needs the node.
        }
    }
}
