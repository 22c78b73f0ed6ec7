// Three nodes with real disks and sockets run in this process. Clients without a protocol change and read random
// registers of 64 bytes through all nodes. Arguments: clients, keys, seconds.
using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Registers.Requests;

const int Members = 3;
const int FirstPort = 24900;
var arguments = args.Select(static text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
var (clients, keys, seconds) = arguments is [var a, var b, var c] ? (a, b, c) : (150, 100_000, 5);

static NodeUrl Url(int member, int offset) => new("127.0.0.1", FirstPort + (10 * member) + offset);
var data = Directory.CreateTempSubdirectory("synod-throughput-").FullName;
var hosts = await Task.WhenAll(Enumerable.Range(1, Members).Select(number => NodeHost.StartAsync(
    new NodeHostOptions
    {
        Name = $"n{number}",
        DataDirectory = Path.Combine(data, $"n{number}"),
        ListenClientUrls = [Url(number, 0)],
        AdvertiseClientUrls = [Url(number, 0)],
        ListenPeerUrl = Url(number, 1),
        InitialCluster =
            [.. Enumerable.Range(1, Members).Select(member => new ClusterMember($"n{member}", Url(member, 1)))],
        Registers = new RegisterHostOptions { Function = new SetFunction() },
    },
    NullLoggerFactory.Instance)));
var nodes = hosts.Select(static host => (RegisterNode)host.Registers!).ToArray();
while (!nodes.All(static node => node.IsServing))
{
    await Task.Delay(100);
}
try
{
    Console.WriteLine("| load | per second | median | p99 | CPU per request | allocated per request | failed |");
    Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|");
    await RunAsync("set, random keys", keys, isRead: false);
    await RunAsync("set again", keys, isRead: false);
    await RunAsync("get", keys, isRead: true);
    await RunAsync("set, one key", 1, isRead: false);
    await RunAsync("get, one key", 1, isRead: true);
}
finally
{
    await Task.WhenAll(hosts.Select(static host => host.StopAsync()));
    Directory.Delete(data, recursive: true);
}

async Task RunAsync(string name, int keyCount, bool isRead)
{
    using var process = Process.GetCurrentProcess();
    var load = new Load(keyCount, isRead);
    var (cpu, allocated) = (process.TotalProcessorTime, GC.GetTotalAllocatedBytes());
    var counters = nodes.Select(
        static node =>
            (node.Counters.Rounds, node.Counters.RoundsPrepared, node.Counters.Forwarded, node.Counters.Refusals,
            node.Counters.ReadsWrittenBack)).ToArray();
    var began = Stopwatch.GetTimestamp();
    for (var i = 0; i < clients; i++)
    {
        load.Next(nodes[i % Members], i);
    }
    await Task.Delay(TimeSpan.FromSeconds(seconds));
    load.IsOver = true;
    var took = Stopwatch.GetElapsedTime(began);
    while (load.Open > 0)
    {
        await Task.Delay(10);
    }
    process.Refresh();
    var times = load.Times.ToArray();
    Array.Sort(times);
    var count = times.Length;
    Console.WriteLine(string.Create(
        CultureInfo.InvariantCulture,
        $"| {name} | {count / took.TotalSeconds:F0} | {times[count / 2].TotalMilliseconds:F1} ms "
        + $"| {times[count * 99 / 100].TotalMilliseconds:F1} ms | {(process.TotalProcessorTime - cpu).TotalMicroseconds / count:F0} µs "
        + $"| {(GC.GetTotalAllocatedBytes() - allocated) / count} B | {load.Failed} |"));
    for (var i = 0; i < Members && Environment.GetEnvironmentVariable("SYNOD_COUNTERS") is not null; i++)
    {
        var now = nodes[i].Counters;
        Console.WriteLine($"    node {i + 1}: rounds {now.Rounds - counters[i].Rounds} prepared {now.RoundsPrepared - counters[i].RoundsPrepared} forwarded {now.Forwarded - counters[i].Forwarded} refusals {now.Refusals - counters[i].Refusals} written back {now.ReadsWrittenBack - counters[i].ReadsWrittenBack}");
    }
}

/// <summary>Each client has one request at a time. The end of one starts the next.</summary>
internal sealed class Load(int keyCount, bool isRead)
{
    private static readonly byte[] s_value = new byte[64];

    private readonly Lock _lock = new();
    private int _open;

    public volatile bool IsOver;

    public int Open => Volatile.Read(ref _open);

    public List<TimeSpan> Times { get; } = new(1 << 22);

    public int Failed { get; private set; }

    public void Next(RegisterNode node, int client)
    {
        if (!IsOver)
        {
            Interlocked.Increment(ref _open);
            var key = new byte[16];
            BinaryPrimitives.WriteInt32LittleEndian(key, Random.Shared.Next(keyCount));
            node.Submit(isRead ? new Read(this, node, client, key) : new Change(this, node, client, key));
        }
    }

    private void End(RegisterNode node, int client, long began, bool hasFailed)
    {
        lock (_lock)
        {
            Times.Add(Stopwatch.GetElapsedTime(began));
            Failed += hasFailed ? 1 : 0;
        }
        Next(node, client);
        Interlocked.Decrement(ref _open);
    }

    private sealed class Change(Load load, RegisterNode node, int client, byte[] key) : ChangeRequest(key, s_value)
    {
        private readonly long _began = Stopwatch.GetTimestamp();

        public override void Done(ReadOnlyMemory<byte> outcome) => load.End(node, client, _began, hasFailed: false);

        public override void Fail(RegisterFailure failure) => load.End(node, client, _began, hasFailed: true);
    }

    private sealed class Read(Load load, RegisterNode node, int client, byte[] key) : ReadRequest(key)
    {
        private readonly long _began = Stopwatch.GetTimestamp();

        public override void Done(in RegisterView state) => load.End(node, client, _began, hasFailed: false);

        public override void Fail(RegisterFailure failure) => load.End(node, client, _began, hasFailed: true);
    }
}

/// <summary>Replaces the payload.</summary>
internal sealed class SetFunction : IChangeFunction
{
    private static readonly byte[] s_outcome = [1];

    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change) =>
        new() { Writes = true, Payload = change.ToArray(), Outcome = s_outcome };
}
