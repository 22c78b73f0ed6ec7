// Three processes replicate a counter of their own making. Each adds 1 again and again. One process is killed and
// started again, and at the end all three have the same total.
//
// The counter itself is in Counter.cs. This file starts the processes; with the arguments "member NUMBER DIRECTORY
// PORT" it is one of them.
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod;
using Synod.Client;

const int Members = 3;

if (args is ["member", var number, var directory, var firstPort])
{
    await RunMemberAsync(
        int.Parse(number, CultureInfo.InvariantCulture), directory, int.Parse(firstPort, CultureInfo.InvariantCulture));
    return 0;
}

var data = Directory.CreateTempSubdirectory("synod-counter-").FullName;
var port = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 21000;
var processes = Enumerable.Range(1, Members).Select(member => Start(member, data, port)).ToList();
foreach (var process in processes)
{
    Expect(process, "ready");
}
Console.WriteLine("three members count; killing member 2");
processes[1].Kill();
await processes[1].WaitForExitAsync();
await Task.Delay(TimeSpan.FromSeconds(1)); // The others go on.
Console.WriteLine("starting member 2 again");
processes[1] = Start(2, data, port);
Expect(processes[1], "ready");
foreach (var process in processes)
{
    process.StandardInput.WriteLine("stop");
    Expect(process, "stopped");
}
var totals = new List<long>();
foreach (var process in processes)
{
    process.StandardInput.WriteLine("total");
    var line = process.StandardOutput.ReadLine();
    totals.Add(long.Parse(line!, CultureInfo.InvariantCulture));
}
foreach (var process in processes)
{
    process.StandardInput.Close(); // The member ends.
    await process.WaitForExitAsync();
}
Directory.Delete(data, recursive: true);
Console.WriteLine($"totals: {string.Join(", ", totals)}");
var areEqual = totals.Distinct().Count() == 1;
return areEqual && totals[0] > 0 ? 0 : 1;

static void Expect(Process process, string line)
{
    var found = process.StandardOutput.ReadLine();
    if (found != line)
    {
        throw new InvalidOperationException($"a member wrote \"{found}\" instead of \"{line}\"");
    }
}

static Process Start(int member, string data, int port) => Process.Start(new ProcessStartInfo(Environment.ProcessPath!)
{
    ArgumentList = { "member", $"{member}", Path.Combine(data, $"n{member}"), $"{port}" },
    RedirectStandardInput = true,
    RedirectStandardOutput = true,
})!;

static async Task RunMemberAsync(int number, string directory, int firstPort)
{
    // In Development, empty members create their cluster. Elsewhere they need Init at their first start.
    var settings = new HostApplicationBuilderSettings { EnvironmentName = Environments.Development };
    var builder = Host.CreateApplicationBuilder(settings);
    // Standard output is for the first process, so warnings go to the console as errors.
    builder.Logging.SetMinimumLevel(LogLevel.Warning);
    builder.Logging.AddConsole(options => options.LogToStandardErrorThreshold = LogLevel.Trace);
    var synod = builder.Services.AddSynodMember(options =>
    {
        options.Name = $"n{number}";
        options.DataDirectory = directory;
        for (var member = 1; member <= Members; member++)
        {
            options.Members[$"n{member}"] = $"http://127.0.0.1:{firstPort + (10 * member) + 1}";
        }
    });
    synod.AddStateMachine<Counter>("counter");
    using var host = builder.Build();
    await host.StartAsync();

    var counter = host.Services.GetRequiredService<Replicated<Counter>>();
    using var stopping = new CancellationTokenSource();
    var adding = Task.Run(() => KeepAddingAsync(counter, stopping.Token));
    while (await Console.In.ReadLineAsync() is { } line)
    {
        if (line == "stop")
        {
            await stopping.CancelAsync();
            await adding;
            Console.WriteLine("stopped");
        }
        else
        {
            // The total includes every number that was added before, on any member.
            var total = await counter.ReadAsync(state => state.Total);
            Console.WriteLine(total);
        }
    }
    await stopping.CancelAsync();
    await adding;
    await host.StopAsync();
}

static async Task KeepAddingAsync(Replicated<Counter> counter, CancellationToken stopping)
{
    var hasAdded = false;
    while (!stopping.IsCancellationRequested)
    {
        try
        {
            // The last command is not cancelled, because it could then be applied after a total was read.
            await counter.ExecuteAsync(Counter.Add(1), CancellationToken.None);
            if (!hasAdded)
            {
                hasAdded = true;
                Console.WriteLine("ready");
            }
        }
        catch (SynodException e)
        {
            Console.Error.WriteLine($"an addition is not confirmed: {e.Message}");
            await Task.Delay(TimeSpan.FromMilliseconds(100), CancellationToken.None);
        }
    }
}
