// Three processes form a cluster with a number of extra groups, and nothing is written. After a pause the program
// prints what each process costs. The traffic is that of the loopback interface, so run it in a network namespace of
// its own (Linux, see bench/README.md).
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Node.Stores.Groups;

const int Members = 3;
const int FirstPort = 24800;
const double TicksPerSecond = 100; // The unit of /proc/PID/stat on Linux.
var settle = TimeSpan.FromSeconds(10);
var measure = TimeSpan.FromSeconds(20);

if (args is ["member", var number, var directory, var groups])
{
    await RunMemberAsync(
        int.Parse(number, CultureInfo.InvariantCulture), directory, uint.Parse(groups, CultureInfo.InvariantCulture));
    return;
}

Console.WriteLine(
    "| extra groups | memory of a node | threads | peer traffic of a node | packets of a node | CPU of a node |");
Console.WriteLine("|---:|---:|---:|---:|---:|---:|");
foreach (var count in args.Length > 0 ? args : ["0", "1", "16"])
{
    var data = Directory.CreateTempSubdirectory("synod-idle-").FullName;
    var processes = Enumerable.Range(1, Members).Select(member => Start(member, data, count)).ToList();
    try
    {
        foreach (var process in processes)
        {
            if (process.StandardOutput.ReadLine() != "ready")
            {
                throw new InvalidOperationException("A member did not start.");
            }
        }
        await Task.Delay(settle);
        var began = Stopwatch.GetTimestamp();
        var (bytes, packets) = Loopback();
        var ticks = processes.Sum(Ticks);
        await Task.Delay(measure);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds * Members;
        var (bytesAfter, packetsAfter) = Loopback();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {count} | {processes.Average(p => Status(p, "VmRSS:")) / 1024:F0} MB | {processes.Average(p => Status(p, "Threads:")):F0} "
            + $"| {(bytesAfter - bytes) / seconds / 1000:F1} kB/s | {(packetsAfter - packets) / seconds:F0}/s "
            + $"| {(processes.Sum(Ticks) - ticks) / TicksPerSecond / seconds:P1} |"));
    }
    finally
    {
        foreach (var process in processes)
        {
            process.StandardInput.Close(); // The member ends.
            await process.WaitForExitAsync();
        }
        Directory.Delete(data, recursive: true);
    }
}

static Process Start(int member, string data, string groups) =>
    Process.Start(new ProcessStartInfo(Environment.ProcessPath!)
    {
        ArgumentList = { "member", $"{member}", Path.Combine(data, $"n{member}"), groups },
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!;

static double Status(Process process, string name) => double.Parse(
    File.ReadLines($"/proc/{process.Id}/status").Single(line => line.StartsWith(name, StringComparison.Ordinal))
        [name.Length..].Replace("kB", "", StringComparison.Ordinal),
    CultureInfo.InvariantCulture);

// Fields 14 and 15, user and system time. The name of the program, field 2, ends with a parenthesis.
static long Ticks(Process process) => File.ReadAllText($"/proc/{process.Id}/stat").Split(')')[^1].Split(' ')[12..14]
    .Sum(field => long.Parse(field, CultureInfo.InvariantCulture));

static (long Bytes, long Packets) Loopback()
{
    var fields = File.ReadLines("/proc/net/dev").Single(
        line => line.TrimStart().StartsWith("lo:", StringComparison.Ordinal))
        .Split(' ', StringSplitOptions.RemoveEmptyEntries);
    return (long.Parse(fields[1], CultureInfo.InvariantCulture), long.Parse(fields[2], CultureInfo.InvariantCulture));
}

static async Task RunMemberAsync(int number, string directory, uint groups)
{
    static NodeUrl Url(int member, int offset) => new("127.0.0.1", FirstPort + (10 * member) + offset);
    await using var host = await NodeHost.StartAsync(
        new NodeHostOptions
        {
            Name = $"n{number}",
            DataDirectory = directory,
            ListenClientUrls = [Url(number, 0)],
            AdvertiseClientUrls = [Url(number, 0)],
            ListenPeerUrl = Url(number, 1),
            InitialCluster =
                [.. Enumerable.Range(1, Members).Select(member => new ClusterMember($"n{member}", Url(member, 1)))],
            Groups = [.. Enumerable.Range(1, (int)groups).Select(static group => new GroupOptions
            {
                Number = (uint)group,
                Name = $"counter{group}",
                Create = static _ => new Counter(),
            })],
        },
        NullLoggerFactory.Instance);
    while (!host.HasLeader
        || Enumerable.Range(1, (int)groups).Any(group => host.Group($"counter{group}").Status.Leader == default))
    {
        await Task.Delay(100);
    }
    Console.WriteLine("ready");
    await Console.In.ReadLineAsync();
}
