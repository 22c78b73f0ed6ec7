// Start it in three terminals, with 1, 2 and 3. Freeze one instance with Ctrl-Z, and continue it with fg.
// The counter in the registers always goes on. The keys pause if the frozen instance was their leader.
using System.Diagnostics;
using System.Text.Json.Serialization;
using Synod;
using Synod.Client;

var port = 23800;
if (args is not ["1" or "2" or "3", ..] || (args.Length > 1 && !int.TryParse(args[1], out port)))
{
    Console.Error.WriteLine("Give the number of this instance, from 1 to 3, and optionally the first port.");
    return 2;
}
var options = new SynodNodeOptions { Name = $"counter{args[0]}", StartTimeout = TimeSpan.FromHours(1) }.AddRegisters();
for (var number = 1; number <= 3; number++)
{
    options.Members[$"counter{number}"] = $"http://127.0.0.1:{port + number - 1}";
}
Console.WriteLine("Waiting for the other instances.");
await using var node = await SynodNode.StartAsync(options);

await Task.WhenAll(
    RepeatAsync("counter", () => node.Registers.UpdateAsync("counter", count => count + 1, Json.Default.Int64)),
    RepeatAsync("revision of the keys", async () => (await node.Keys.PutAsync("key", "")).Revision));
return 0;

static async Task RepeatAsync(string name, Func<Task<long>> change)
{
    while (true)
    {
        var time = Stopwatch.StartNew();
        try
        {
            Console.WriteLine($"{name}: {await change()} after {time.ElapsedMilliseconds} ms");
        }
        catch (SynodException e)
        {
            Console.WriteLine($"{name} failed after {time.ElapsedMilliseconds} ms: {e.Message}");
        }
        await Task.Delay(TimeSpan.FromMilliseconds(300));
    }
}

[JsonSerializable(typeof(long))]
internal sealed partial class Json : JsonSerializerContext;
