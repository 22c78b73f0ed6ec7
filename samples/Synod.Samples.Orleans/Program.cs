// Three silos of Orleans, each a process of its own. They are the members of a Synod cluster too, so they need no
// database. A client counts visits with grains, kills a silo, and then replaces each silo in turn, as a deployment
// does. The grains keep their state and their reminders.
//
// The silo is in CounterSilo.cs, and the grain in Counter.cs. This file starts the processes; with the arguments
// "silo NUMBER DIRECTORY PORT" it is one of them.
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;
using Synod.Samples.Orleans;

const int Silos = 3;
const int Grains = 12;

if (args is ["silo", var number, var directory, var firstPort])
{
    await CounterSilo.RunAsync(
        int.Parse(number, CultureInfo.InvariantCulture), Silos, directory,
        int.Parse(firstPort, CultureInfo.InvariantCulture));
    return 0;
}

var data = Directory.CreateTempSubdirectory("synod-orleans-").FullName;
var port = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 21100;
var silos = await Task.WhenAll(Enumerable.Range(1, Silos).Select(StartAsync));

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Critical);
builder.Services.AddSynodClient(
    string.Join(',', Enumerable.Range(1, Silos).Select(silo => CounterSilo.ClientUrlOf(silo, port))));
builder.UseOrleansClient(static client => client
    .UseSynodClustering()
    .Configure<ClientMessagingOptions>(static options => options.ResponseTimeout = TimeSpan.FromSeconds(3)));
using (var client = builder.Build())
{
    await client.StartAsync();
    var grains = client.Services.GetRequiredService<IClusterClient>();
    var counters = Enumerable.Range(1, Grains).Select(page => grains.GetGrain<ICounter>($"page {page}")).ToList();
    await Task.WhenAll(counters.Select(counter => RepeatAsync(counter.StartReminderAsync)));
    var tallies = await VisitAsync(counters, "at the start");
    var home = tallies[0].ProcessId;

    var victim = Array.FindIndex(silos, silo => silo.Id == home);
    silos[victim].Kill();
    await silos[victim].WaitForExitAsync();
    await VisitAsync(counters, "after a silo was killed");
    silos[victim] = await StartAsync(victim + 1);

    for (var silo = 1; silo <= Silos; silo++)
    {
        silos[silo - 1].StandardInput.Close();
        await silos[silo - 1].WaitForExitAsync();
        silos[silo - 1] = await StartAsync(silo);
        await VisitAsync(counters, $"after silo {silo} was replaced");
    }
    await client.StopAsync();
}

foreach (var silo in silos)
{
    silo.StandardInput.Close(); // The silo ends.
}
foreach (var silo in silos)
{
    await silo.WaitForExitAsync();
}
Directory.Delete(data, recursive: true);
return 0;

// Visits each grain, and waits until its reminder has fired once more.
static async Task<Tally[]> VisitAsync(List<ICounter> counters, string occasion)
{
    var tallies = await Task.WhenAll(counters.Select(async counter =>
    {
        var before = await RepeatAsync(() => counter.VisitAsync(occasion));
        return await RepeatAsync(counter.ReadAsync, until: tally => tally.Ticks > before.Ticks);
    }));
    Console.WriteLine($"{occasion}: {tallies.Sum(tally => tally.Visits)} visits, and each reminder has fired");
    return tallies;
}

// A call to a dead silo has no answer, and fails when its time is over.
static async Task<Tally> RepeatAsync(Func<Task<Tally>> call, Func<Tally, bool>? until = null)
{
    Exception? failure = null;
    var waited = Stopwatch.StartNew();
    while (waited.Elapsed < TimeSpan.FromMinutes(3))
    {
        try
        {
            var tally = await call();
            if (until is null || until(tally))
            {
                return tally;
            }
        }
        catch (Exception e) when (e is TimeoutException or OrleansException)
        {
            failure = e;
        }
        await Task.Delay(250);
    }
    throw new TimeoutException("a grain does not answer, or its reminder does not fire", failure);
}

async Task<Process> StartAsync(int silo)
{
    var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!)
    {
        ArgumentList = { "silo", $"{silo}", data, $"{port}" },
        RedirectStandardInput = true, // Its end stops the silo, also if this process is killed.
        RedirectStandardOutput = true,
    })!;
    var line = await process.StandardOutput.ReadLineAsync();
    if (line != "ready")
    {
        throw new InvalidOperationException($"silo {silo} has not started");
    }
    return process;
}
