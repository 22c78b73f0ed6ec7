// Starts three instances of the application on this machine, for development.
using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using System.Threading.Channels;

const int PeerPortOffset = 10;
int[] numbers = [1, 2, 3];

if (args.Length > 1 || !ushort.TryParse(args.FirstOrDefault("5100"), out var port)
    || port + PeerPortOffset + numbers.Length > IPEndPoint.MaxPort)
{
    Console.Error.WriteLine("The only argument is a port, by default 5100. The instances use the 13 ports after it.");
    return 2;
}

var commands = Channel.CreateBounded<string>(1);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Quit); // On Windows, this is Ctrl+C too.
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Quit);
_ = Task.Run(async () =>
{
    while (Console.ReadLine() is { } line)
    {
        await commands.Writer.WriteAsync(line.Trim());
    }
});

var instances = numbers.ToDictionary(number => number, Start);
try
{
    ShowHelp();
    await foreach (var command in commands.Reader.ReadAllAsync().TakeWhile(command => command != "q"))
    {
        if (!int.TryParse(command, out var number) || !instances.TryGetValue(number, out var instance))
        {
            ShowHelp();
        }
        else if (instance.HasExited)
        {
            instances[number] = Start(number);
        }
        else
        {
            Kill(instance);
        }
    }
}
finally
{
    // This loses nothing, because each confirmed change is on disk.
    foreach (var instance in instances.Values)
    {
        Kill(instance);
    }
}
return 0;

Process Start(int number)
{
    var url = $"http://127.0.0.1:{port + number}";
    string[] arguments =
    [
        Path.Combine(AppContext.BaseDirectory, "Synod-App.dll"),
        $"--urls={url}",
        "--environment=Development",
        $"--Synod:Name=n{number}",
        $"--Synod:DataDirectory=../cluster-{port}.synod/n{number}",
        .. numbers.Select(member => $"--Synod:Members:n{member}=http://127.0.0.1:{port + PeerPortOffset + member}"),
        "--Logging:LogLevel:Synod=Warning",
        "--Logging:LogLevel:Microsoft=Warning",
        "--Logging:Console:FormatterName=simple",
        "--Logging:Console:FormatterOptions:SingleLine=true",
    ];
    var dotnet = Path.GetFullPath("../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory());
    var process = Process.Start(new ProcessStartInfo(dotnet, arguments)
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!;
    Console.WriteLine($"n{number} | starts at {url}");
    process.OutputDataReceived += (_, line) => Console.WriteLine($"n{number} | {line.Data ?? "has ended"}");
    process.BeginOutputReadLine();
    return process;
}

void Quit(PosixSignalContext signal)
{
    signal.Cancel = true;
    commands.Writer.TryComplete();
}

static void Kill(Process instance)
{
    instance.Kill();
    instance.WaitForExit();
}

static void ShowHelp() => Console.WriteLine("Enter 1, 2 or 3 to kill an instance or to start it again, and q to quit.");
