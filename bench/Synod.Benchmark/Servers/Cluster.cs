using System.Diagnostics;
using System.Net.Sockets;
using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Client;

namespace Synod.Benchmark.Servers;

/// <summary>The kinds of ports of a node.</summary>
internal enum Port
{
    Members,
    Elections,
    Etcd,
    Redis,
    ZooKeeper,
    S3,
    Zeo,
    ZeroMq,
}

/// <summary>The running servers of one system.</summary>
internal sealed class Cluster(string name, int nodes, int firstPort, string folder, string fileSystem) : IDisposable
{
    private const int LogLinesShown = 5;
    private const int QuietChecksMax = 25;

    // One tick of the kernel's clock, which idle nodes also use now and then.
    private const int QuietMicroseconds = 10_000;

    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan StartTimeMax = TimeSpan.FromMinutes(2);

    private SyncCounter? _syncs;
    private int _rows;

    public string Name { get; set; } = name;

    /// <summary>Also true for another build of Synod.</summary>
    public bool IsSynod { get; } = name == SynodServers.Name;

    public int Nodes => nodes;

    public int FirstPort => firstPort;

    public string Folder => folder;

    public List<Process> Processes { get; } = [];

    /// <summary>How many rounds the servers need to compile the code of a row.</summary>
    public int WarmUpRounds { get; set; } = 1;

    /// <summary>Whether the callers run inside the processes of the cluster.</summary>
    public bool IsApplication { get; set; }

    /// <summary>The system's own client for the shell.</summary>
    public string? CommandLine { get; set; }

    public (string Id, string Secret) AccessKey { get; set; }

    /// <summary>The functions of rows that have stored their data.</summary>
    public HashSet<Delegate> StoredData { get; } = [];

    public int NextRowNumber() => _rows++;

    public int PortOf(Port port, int node) => firstPort + (3 * (int)port) + node;

    public string AddressOf(Port port, int node) => $"127.0.0.1:{PortOf(port, node)}";

    /// <summary>Starts each node with its command, which can begin with variables as for env(1).</summary>
    public void Start(Func<int, IEnumerable<string>> commandOf)
    {
        for (var node = 0; node < nodes; node++)
        {
            // An application answers on its output. All else goes into the log.
            var redirection = IsApplication ? $"2>{node}.log" : $">{node}.log 2>&1";
            Processes.Add(Process.Start(
                new ProcessStartInfo("sh", ["-c", $"exec env \"$@\" {redirection}", "sh", .. commandOf(node)])
                {
                    WorkingDirectory = folder,
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    Environment = { ["TMPDIR"] = folder, ["HOME"] = folder },
                })!);
        }
    }

    /// <summary>Repeats a step of the start until the servers are ready for it.</summary>
    public void Retry(Action step)
    {
        var time = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                step();
                return;
            }
            catch (Exception problem)
                when (problem is BenchmarkException or SocketException or HttpRequestException or SynodException)
            {
                var ended = Processes.FindIndex(static process => process.HasExited);
                if (ended >= 0 || time.Elapsed > StartTimeMax)
                {
                    var log = File.ReadLines($"{folder}/{Math.Max(ended, 0)}.log").TakeLast(LogLinesShown);
                    throw new BenchmarkException($"{Name} does not start: {problem.Message}\n{string.Join('\n', log)}");
                }
                Thread.Sleep(100); // A server gives no signal when its port opens.
            }
        }
    }

    /// <summary>Waits until a request succeeds at each node.</summary>
    public void WaitFor<TClient>(Func<TClient, Task> request)
        where TClient : IClient<TClient> => Retry(() =>
    {
        // A ZooKeeper that does not serve yet can leave a connection open, and never answer on it.
        using var load = Open(
            new Row<TClient>("ready", (client, _) => request(client)) { Callers = nodes, PatienceSeconds = 5 });
        load.Run(0);
    });

    public ILoad Open(Row row) =>
        IsApplication ? new ApplicationLoad(this, row) : row.Open(this, [.. Enumerable.Range(0, row.Callers)]);

    public void WaitUntilQuiet()
    {
        for (var check = 0; check < QuietChecksMax; check++)
        {
            var before = ServerMicroseconds();
            Thread.Sleep(QuietTime); // The processor time is measured over this period.
            if (ServerMicroseconds() - before <= QuietMicroseconds)
            {
                return;
            }
        }
    }

    public Usage ReadUsage()
    {
        _syncs ??= new SyncCounter(Processes.Select(static process => process.Id), fileSystem);
        return new Usage(
            ServerMicroseconds(), Usage.MicrosecondsOf(Environment.ProcessId), _syncs.Count,
            Processes.Sum(static process => Usage.DiskBytesOf(process.Id)), PrivateNetwork.Bytes);
    }

    public void Dispose()
    {
        _syncs?.Dispose();
        Processes.ForEach(static process => process.Kill());
        Processes.ForEach(static process => process.WaitForExit());
    }

    private double ServerMicroseconds() => Processes.Sum(static process => Usage.MicrosecondsOf(process.Id));
}
