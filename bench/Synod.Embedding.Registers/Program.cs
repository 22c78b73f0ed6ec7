using System.Globalization;
using System.Runtime.InteropServices;
using Synod.Embedding.Registers;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (args is ["instance", var name, var data])
{
    await Instance.RunAsync(name, data);
    return 0;
}
var seconds = 4.0;
if (args.Length is < 1 or > 2 || (args.Length == 2 && !double.TryParse(args[1], out seconds)))
{
    Console.Error.WriteLine("Arguments: DIRECTORY [SECONDS_OF_A_FREEZE]");
    return 2;
}
using var processes = new Processes(args[0]);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => processes.Dispose());
await processes.AskAsync($"all {3 * seconds}"); // The runtime compiles the code meanwhile.
await ComparePausesAsync();
return 0;

// All loads together saturate two processors, so a contended update is then slow even without a freeze.
async Task ComparePausesAsync()
{
    List<double> alone = [];
    foreach (var load in (string[])["put", "count", "lock", "keys"])
    {
        alone.AddRange(await FreezeEachAsync(load));
    }
    Print("each load alone", alone);
    Print("all loads at once", await FreezeEachAsync("all"));

    static void Print(string title, List<double> pauses) => Console.WriteLine(
        $"Longest pause beside a frozen instance, {title}: puts {pauses[0]:F0} ms, shared counter {pauses[1]:F0} ms, "
        + $"locks {pauses[2]:F0} ms, IKeys {pauses[3]:F0} ms; "
        + $"ratio {pauses[..3].Max() / pauses[3]:F2} (goal: 0.1 or less)");
}

// The first leader of the keys leads until its turn, so one of the turns freezes a leader.
async Task<List<double>> FreezeEachAsync(string load)
{
    var frozenFor = Math.Max(seconds, 2);
    List<Load[]> others = [];
    for (var frozen = 0; frozen < 3; frozen++)
    {
        var running = processes.AskAsync($"{load} {Load.LeadSeconds + frozenFor}");
        await Task.Delay(TimeSpan.FromSeconds(Load.LeadSeconds));
        await processes.FreezeAsync(frozen, TimeSpan.FromSeconds(frozenFor));
        others.AddRange((await running).Where((_, i) => i != frozen));
        await Task.Delay(TimeSpan.FromSeconds(1));
    }
    return [.. others[0].Select((_, each) => others.Max(results => results[each].PauseMs))];
}
