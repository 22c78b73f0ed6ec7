// A web shop with three instances. They are a cluster themselves, so there is no server beside them.
//
//     dotnet run --project samples/Synod.Samples.Web
//
// starts the three instances, and starts one again if you kill it. With the arguments "instance NUMBER DIRECTORY PORT"
// this program is one of them: see Shop.cs.
using System.Diagnostics;
using System.Globalization;
using Synod.Samples.Web;

const int Instances = 3;

if (args is ["instance", var number, var directory, var firstPort])
{
    await Shop.RunAsync(
        int.Parse(number, CultureInfo.InvariantCulture), Instances, directory,
        int.Parse(firstPort, CultureInfo.InvariantCulture));
    return 0;
}

var port = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 5100;
var data = Directory.CreateTempSubdirectory("synod-shop-").FullName;
using var stopping = new CancellationTokenSource();
Console.CancelKeyPress += (_, pressed) =>
{
    pressed.Cancel = true;
    stopping.Cancel();
};
var running = Enumerable.Range(1, Instances).Select(KeepRunningAsync).ToList();
Console.WriteLine($"""
    curl http://127.0.0.1:{port + 1}/                      the instance, the leader and its report
    curl -X POST http://127.0.0.1:{port + 2}/buy           sells one piece, under a lock
    curl -X PUT http://127.0.0.1:{port + 3}/greeting -d Hi changes the configuration of all instances
    Ctrl-C or the end of the input stops the shop.
    """);
await Task.WhenAny(Task.Run(static () => Console.In.ReadToEnd()), Task.Delay(Timeout.Infinite, stopping.Token));
await stopping.CancelAsync();
await Task.WhenAll(running);
Directory.Delete(data, recursive: true);
return 0;

async Task KeepRunningAsync(int instance)
{
    while (!stopping.IsCancellationRequested)
    {
        using var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!)
        {
            ArgumentList = { "instance", $"{instance}", data, $"{port}" },
            RedirectStandardInput = true, // Its end stops the instance, also if this process is killed.
        })!;
        try
        {
            await process.WaitForExitAsync(stopping.Token);
            Console.WriteLine($"instance {instance} has ended; starting it again");
            await Task.Delay(TimeSpan.FromSeconds(1)); // It may fail at each start, for example if its port is in use.
        }
        catch (OperationCanceledException)
        {
            process.StandardInput.Close();
            await process.WaitForExitAsync();
        }
    }
}
