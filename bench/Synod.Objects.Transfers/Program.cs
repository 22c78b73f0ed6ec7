// Measures transactions on C# objects. It replaces the content of the database 1, so use a new cluster.
// Arguments: HOST:PORT of one server for ZODB, the transactions of each load, and the ids of the servers' processes.
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Synod.Objects.Client;
using Synod.Objects.Transfers;

if (args is not [var address, var number, .. var ids])
{
    Console.Error.WriteLine("usage: HOST:PORT TRANSACTIONS [PID ...]");
    return 2;
}
CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
var count = int.Parse(number, CultureInfo.InvariantCulture);
var servers = Array.ConvertAll(ids, static id => Process.GetProcessById(int.Parse(id, CultureInfo.InvariantCulture)));
using var proxy = new CountingProxy(IPEndPoint.Parse(address));
await using var direct = ObjectStore.Connect<Bank>(address);
await using var counted = ObjectStore.Connect<Bank>(proxy.Address);
await direct.WriteAsync(Load.FillAsync);
await direct.ReadAsync(Load.FillCacheAsync);
await counted.ReadAsync(Load.FillCacheAsync);

Console.WriteLine("| load | per second | client µs | servers µs | round trips | bytes up | down | runs | given up |");
Console.WriteLine("|---|---|---|---|---|---|---|---|---|");
foreach (var load in Load.All)
{
    // The proxy takes processor time, so its round only counts. It also warms up the servers.
    await load.RunAsync(counted, count / 4);
    proxy.Reset();
    var (runs, givenUp) = await load.RunAsync(counted, count);
    var traffic = $"{(double)proxy.Calls / count:f2} | {proxy.BytesUp / count} | {proxy.BytesDown / count}";

    await load.RunAsync(direct, count / 4);
    var clientBefore = Environment.CpuUsage.TotalTime;
    var serversBefore = TimeOfServers();
    var watch = Stopwatch.StartNew();
    await load.RunAsync(direct, count);
    Console.WriteLine(
        $"| {load.Name} | {count / watch.Elapsed.TotalSeconds:f0} "
        + $"| {(Environment.CpuUsage.TotalTime - clientBefore).TotalMicroseconds / count:f0} "
        + $"| {(TimeOfServers() - serversBefore).TotalMicroseconds / count:f0} "
        + $"| {traffic} | {(double)runs / count:f2} | {givenUp} |");
}
return 0;

TimeSpan TimeOfServers()
{
    Array.ForEach(servers, static server => server.Refresh());
    return TimeSpan.FromTicks(servers.Sum(static server => server.TotalProcessorTime.Ticks));
}
