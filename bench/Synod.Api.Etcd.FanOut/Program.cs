using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Google.Protobuf;
using Synod.Api.Etcd.FanOut;
using Synod.Client.Etcd;
using Synod.LoadGenerator;
using Synod.Protocol.Etcd;

// Usage: Synod.Api.Etcd.FanOut host:port,... [watchers] [events] [connections] [pids]
// Every watcher has its own stream. A key changes ten times a second, and its value contains the time of the put.
if (args.Length == 0)
{
    Console.Error.WriteLine(
        "usage: Synod.Api.Etcd.FanOut host:port,... " +
        "[watchers=1000] [events=50] [connections=3] [server process ids, separated by commas]");
    return 2;
}
Uri[] endpoints = [.. args[0].Split(',').Select(text => new Uri("http://" + text))];
var watchers = Number(1, 1000);
var events = Number(2, 50);
var connectionCount = Number(3, endpoints.Length);
int[] processes = args.Length > 4
    ? [.. args[4].Split(',').Select(text => int.Parse(text, CultureInfo.InvariantCulture))]
    : [];
const int PauseMilliseconds = 100;
const int PollMicroseconds = 1000;
const int WarmUpEvents = 5; // This program compiles its code during the first ones.

var key = ByteString.CopyFromUtf8("fan-out");
var delays = new long[watchers * (WarmUpEvents + events)];
var seen = 0;
WatchConnection[] connections = [.. Enumerable.Range(0, connectionCount).Select(number => new WatchConnection(
    endpoints[number % endpoints.Length],
    (watchers / connectionCount) + (number < watchers % connectionCount ? 1 : 0),
    key,
    (put, arrival) => delays[seen++] = arrival - put))];
using var putter = new EtcdClient([endpoints[0]], TimeSpan.FromSeconds(10));
var puts = Task.CompletedTask;
var hasStarted = false;
TimeSpan? usedBefore = null;
var clock = Stopwatch.StartNew();
while (seen < delays.Length)
{
    if (clock.Elapsed > TimeSpan.FromMinutes(2))
    {
        Console.Error.WriteLine($"only {seen} of {delays.Length} events arrived within two minutes");
        return 1;
    }
    if (puts.IsFaulted)
    {
        await puts;
    }
    List<Socket> readable = [.. connections.Select(connection => connection.Socket)];
    foreach (var connection in connections)
    {
        connection.Flush();
    }
    Socket.Select(readable, null, null, PollMicroseconds);
    foreach (var connection in connections.Where(connection => readable.Contains(connection.Socket)))
    {
        connection.Receive();
    }
    if (!hasStarted && connections.Sum(connection => connection.Created) == watchers)
    {
        hasStarted = true;
        usedBefore = ProcessorTime.Of(processes);
        puts = PutAllAsync();
    }
}
var used = ProcessorTime.Of(processes) - usedBefore;
delays = delays[(watchers * WarmUpEvents)..];
Array.Sort(delays);
var cost = processes.Length == 0 || used is null
    ? ""
    : string.Create(
        CultureInfo.InvariantCulture,
        $", servers {used.Value.TotalMicroseconds / seen:0.0} µs an event and watcher");
Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
    $"{watchers} watchers, {events} events: p50 {At(0.5):0.0} ms, p99 {At(0.99):0.0} ms, " +
    $"worst {At(1):0.0} ms from put to watcher{cost}"));
return 0;

int Number(int at, int otherwise) =>
    args.Length > at ? int.Parse(args[at], CultureInfo.InvariantCulture) : otherwise;

double At(double part) =>
    Stopwatch.GetElapsedTime(0, delays[(int)Math.Min(delays.Length - 1, delays.Length * part)]).TotalMilliseconds;

async Task PutAllAsync()
{
    for (var number = 0; number < WarmUpEvents + events; number++)
    {
        var value = string.Create(CultureInfo.InvariantCulture, $"{Stopwatch.GetTimestamp()} {number}");
        var put = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8(value) };
        await putter.PutAsync(put, CancellationToken.None);
        await Task.Delay(PauseMilliseconds);
    }
}
