using System.Globalization;
using Synod.Embedding.Footprint;

if (args is ["instance", .. var settings])
{
    await Application.RunAsync(settings);
    return 0;
}
CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
var seconds = 30;
if (args.Length is < 1 or > 2 || (args.Length == 2 && (!int.TryParse(args[1], out seconds) || seconds < 1)))
{
    Console.Error.WriteLine("Arguments: DIRECTORY [SECONDS]");
    return 2;
}
var idle = TimeSpan.FromSeconds(seconds);
Console.WriteLine("| instance | idle processor time (ms/s) | resident memory (MiB) | threads | restart (ms) |");
Console.WriteLine("|---|---:|---:|---:|---:|");
await MeasureAsync("empty application", areMembers: false);
await MeasureAsync("with `AddSynodMember()`", areMembers: true);
return 0;

async Task MeasureAsync(string title, bool areMembers)
{
    using var instances = new Instances(args[0], areMembers);
    await instances.StartAsync();
    await Task.Delay(idle); // The runtime still compiles the code that runs while an instance is idle.
    var before = instances.MeanOf(static process => process.TotalProcessorTime.TotalMilliseconds);
    await Task.Delay(idle);
    var used = instances.MeanOf(static process => process.TotalProcessorTime.TotalMilliseconds) - before;
    var memory = instances.MeanOf(static process => process.WorkingSet64) / (1 << 20);
    var threads = instances.MeanOf(static process => process.Threads.Count);
    TimeSpan[] restarts =
        [await instances.RestartAsync(0), await instances.RestartAsync(1), await instances.RestartAsync(2)];
    var median = restarts.Order().ElementAt(1).TotalMilliseconds;
    Console.WriteLine($"| {title} | {used / seconds:F1} | {memory:F0} | {threads:F0} | {median:F0} |");
}
