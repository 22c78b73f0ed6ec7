using System.Globalization;
using System.Runtime.InteropServices;
using StackExchange.Redis;
using Synod.Embedding.Registers;

const int InFlight = 64;
const int Rounds = 3;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (args is ["instance", var name, var data])
{
    await Instance.RunAsync(name, data);
    return 0;
}
var seconds = 4.0;
if (args.Length is < 2 or > 3 || !File.Exists(args[0]) || (args.Length == 3 && !double.TryParse(args[2], out seconds)))
{
    Console.Error.WriteLine("Arguments: SYNOD_EXECUTABLE DIRECTORY [SECONDS_PER_ROUND]");
    return 2;
}
using var processes = new Processes(Path.GetFullPath(args[0]), args[1]);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => processes.Dispose());
await processes.StartAsync();
await CompareRatesAsync();
var isExact = await CountAsync();
await ComparePausesAsync();
return isExact ? 0 : 1;

int ShareOf(int instance) => (InFlight + instance) / 3;

async Task CompareRatesAsync()
{
    var servers = await Task.WhenAll(Processes.RedisAddresses.Select(
        static address => ConnectionMultiplexer.ConnectAsync($"{address},abortConnect=false")));
    List<double> embedded = [], redis = [];
    for (var round = 0; round <= Rounds; round++)
    {
        var time = round == 0 ? 3 * seconds : seconds; // The runtime compiles the code in the first round.
        embedded.Add((await processes.AskAsync(i => $"put {time} {ShareOf(i)}")).Sum(each => each[0].Done) / time);
        var sets = await Task.WhenAll(servers.Select((server, i) => Load.RunAsync(
            time, ShareOf(i), () => server.GetDatabase().StringSetAsync(Load.NextKey(), Load.Value))));
        redis.Add(sets.Sum(static each => each.Done) / time);
    }
    Array.ForEach(servers, static server => server.Dispose());
    Console.WriteLine($"Changes of different keys a second, {InFlight} in flight: IRegisters {Median(embedded):N0}, "
        + $"StackExchange.Redis {Median(redis):N0}; ratio {Median(embedded) / Median(redis):F2} (goal: 1 or more)");

    static double Median(List<double> rates) => rates.Skip(1).Order().ElementAt(Rounds / 2);
}

async Task<bool> CountAsync()
{
    var loads = (await processes.AskAsync(i => $"count {2 * seconds} {ShareOf(i)}")).ConvertAll(each => each[0]);
    var counter = (await processes.AskAsync(static _ => "read 0 0"))[0][0].Done;
    var done = loads.Sum(static each => each.Done);
    var failed = loads.Sum(static each => each.Failed);
    Console.WriteLine($"One hot counter: {done / (2 * seconds):N0} updates a second; "
        + $"{string.Join(" + ", loads.Select(static each => each.Done))} = {done} done, {failed} failed, "
        + $"and the counter is {counter}; longest pause of an instance {loads.Max(each => each.PauseMs):F0} ms");
    return counter >= done && counter <= done + failed;
}

// All loads together saturate two processors, so a contended update is then slow even without a freeze.
async Task ComparePausesAsync()
{
    await processes.AskAsync(static _ => "all 1 1");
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
        var running = processes.AskAsync(_ => $"{load} {Load.LeadSeconds + frozenFor} 1");
        await Task.Delay(TimeSpan.FromSeconds(Load.LeadSeconds));
        await processes.FreezeAsync(frozen, TimeSpan.FromSeconds(frozenFor));
        others.AddRange((await running).Where((_, i) => i != frozen));
        await Task.Delay(TimeSpan.FromSeconds(1));
    }
    return [.. others[0].Select((_, each) => others.Max(results => results[each].PauseMs))];
}
