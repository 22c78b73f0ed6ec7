using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Synod.Api.ZeroMq.Rates;
using Synod.LoadGenerator;

// Usage: Synod.Api.ZeroMq.Rates etcd-host:port,... zeromq-host:port,... server-pids [rounds] [seconds] [followers]
if (args.Length < 3)
{
    Console.Error.WriteLine(
        "usage: Synod.Api.ZeroMq.Rates etcd-host:port,... zeromq-host:port,... server-pids [rounds=5] [seconds=3] "
        + "[followers=100]");
    return 2;
}
const int Clients = 64;
const int Connections = 4;
const int Keys = 10_000;
const int Updates = 300;
var etcd = args[0].Split(',');
var zeroMq = args[1].Split(',');
int[] processes = [.. args[2].Split(',').Select(text => int.Parse(text, CultureInfo.InvariantCulture))];
var rounds = Number(3, 5);
var duration = TimeSpan.FromSeconds(Number(4, 3));
var followers = Number(5, 100);
var value = new byte[256];

foreach (var (mode, clients) in new[] { (LoadMode.Put, Clients), (LoadMode.Get, Clients), (LoadMode.Put, 1), (LoadMode.Get, 1) })
{
    if (rounds == 0)
    {
        break; // Only the followers.
    }
    List<Result> overEtcd = [];
    List<Result> overZeroMq = [];
    for (var round = -1; round < rounds; round++)
    {
        var results = new[] { RunEtcd(mode, clients), RunZeroMq(mode, clients) };
        if (round >= 0) // The first round warms up.
        {
            overEtcd.Add(results[0]);
            overZeroMq.Add(results[1]);
        }
    }
    Print($"{mode} {clients} etcd", overEtcd);
    Print($"{mode} {clients} zeromq", overZeroMq);
}
Follow();
return 0;

int Number(int at, int otherwise) =>
    args.Length > at ? int.Parse(args[at], CultureInfo.InvariantCulture) : otherwise;

Result RunEtcd(LoadMode mode, int clients)
{
    var report = EtcdLoad.Run(new LoadPlan
    {
        Endpoints = [.. etcd.Select(address => new Uri("http://" + address))],
        Mode = mode,
        Clients = clients,
        Connections = Math.Min(clients, Connections),
        Keys = Keys,
        Duration = duration,
        ServerProcesses = processes,
    });
    return report.Failure is null && report.Failures == 0
        ? new Result(report.Throughput, report.Latencies, report.ServerMicrosecondsPerRequest ?? 0)
        : throw new InvalidOperationException(report.ToText() + report.Failure);
}

// The same load: each client sends its next request when its last one is answered.
Result RunZeroMq(LoadMode mode, int clients)
{
    var count = Math.Min(clients, Connections);
    ZeroMqSocket[] connections = [.. Enumerable.Range(0, count).Select(
        number => new ZeroMqSocket(zeroMq[number % zeroMq.Length], "DEALER"))];
    var random = new Random(1);
    var latencies = new LatencyHistogram();
    var usedBefore = ProcessorTime.Of(processes);
    var begin = Stopwatch.StartNew();
    foreach (var connection in connections)
    {
        for (var client = 0; client < clients / count; client++)
        {
            Send(connection);
        }
        connection.Flush();
    }
    while (begin.Elapsed < duration)
    {
        List<Socket> readable = [.. connections.Select(connection => connection.Socket)];
        Socket.Select(readable, null, null, 50_000);
        foreach (var connection in connections.Where(connection => readable.Contains(connection.Socket)))
        {
            connection.Receive(answer =>
            {
                latencies.Record(NanosecondsSince(answer[0].Span));
                if (!answer[1].Span.SequenceEqual("done"u8))
                {
                    throw new InvalidOperationException(Encoding.UTF8.GetString(answer[^1].Span));
                }
                Send(connection);
            });
            connection.Flush();
        }
    }
    var elapsed = begin.Elapsed;
    var used = ProcessorTime.Of(processes) - usedBefore;
    foreach (var connection in connections)
    {
        connection.Dispose();
    }
    return new Result(
        latencies.Count / elapsed.TotalSeconds, latencies, (used?.TotalMicroseconds ?? 0) / latencies.Count);

    // The sequence number is the time. Without a session the server only returns it.
    void Send(ZeroMqSocket connection)
    {
        var key = Encoding.ASCII.GetBytes(random.Next(Keys).ToString("0000000000000000", CultureInfo.InvariantCulture));
        if (mode == LoadMode.Put)
        {
            connection.Add("put"u8.ToArray(), [], ZeroMqSocket.Number(ZeroMqSocket.Now), key, value);
        }
        else
        {
            connection.Add("get"u8.ToArray(), [], ZeroMqSocket.Number(ZeroMqSocket.Now), key);
        }
    }
}

void Follow()
{
    ZeroMqSocket[] all = [.. Enumerable.Range(0, followers).Select(
        number => new ZeroMqSocket(zeroMq[number % zeroMq.Length], "SUB"))];
    foreach (var follower in all)
    {
        follower.Add([1, .. "0 follow/"u8]);
        follower.Flush();
        follower.Receive(static _ => { });
    }
    using var writer = new ZeroMqSocket(zeroMq[0], "DEALER");
    var delays = new LatencyHistogram();
    var usedBefore = ProcessorTime.Of(processes);
    for (var update = 0; update < Updates; update++)
    {
        writer.Add("put"u8.ToArray(), [], "1"u8.ToArray(), "follow/key"u8.ToArray(), ZeroMqSocket.Number(ZeroMqSocket.Now));
        writer.Flush();
        for (var seen = 0; seen < followers;)
        {
            List<Socket> readable = [.. all.Select(follower => follower.Socket)];
            Socket.Select(readable, null, null, 50_000);
            foreach (var follower in all.Where(follower => readable.Contains(follower.Socket)))
            {
                follower.Receive(message =>
                {
                    if (message.Count > 3)
                    {
                        delays.Record(NanosecondsSince(message[5].Span));
                        seen++;
                    }
                });
            }
        }
        writer.Receive(static _ => { });
        Thread.Sleep(10); // The next update must find idle nodes, and no event shows when the slowest one has synced.
    }
    var used = ProcessorTime.Of(processes) - usedBefore;
    Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
        $"{followers} followers, {Updates} updates: p50 {Milliseconds(delays, 0.5):0.00} ms, p99 "
        + $"{Milliseconds(delays, 0.99):0.00} ms, worst {delays.MaxNanoseconds / 1e6:0.0} ms from put to follower, servers "
        + $"{used?.TotalMicroseconds / delays.Count:0.0} µs an update and follower"));
}

static long NanosecondsSince(ReadOnlySpan<byte> timestamp) =>
    (long)Stopwatch.GetElapsedTime(long.Parse(timestamp, CultureInfo.InvariantCulture)).TotalNanoseconds;

static double Milliseconds(LatencyHistogram latencies, double part) => latencies.PercentileNanoseconds(part) / 1e6;

static void Print(string name, List<Result> results) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
    $"{name,-16} {Median(results, result => result.PerSecond),9:0}/s  p50 "
    + $"{Median(results, result => Milliseconds(result.Latencies, 0.5)),6:0.00} ms  p99 "
    + $"{Median(results, result => Milliseconds(result.Latencies, 0.99)),6:0.00} ms  servers "
    + $"{Median(results, result => result.ServerMicroseconds),6:0.0} µs a request"));

static double Median(List<Result> results, Func<Result, double> figure) =>
    results.Select(figure).Order().ElementAt(results.Count / 2);

internal sealed record Result(double PerSecond, LatencyHistogram Latencies, double ServerMicroseconds);
