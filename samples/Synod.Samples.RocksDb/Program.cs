// A replicated map whose state is in RocksDB. The program writes some thousand entries, stops the node and starts it
// again. The entries are there, and no command was applied a second time.
//
// The map is in RocksDbMap.cs. One node is enough to show this; Synod.Samples.StateMachine has three.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod;
using Synod.Client;

const int Entries = 5000;
const int InFlight = 500;
const string MapName = "map";

var data = Directory.CreateTempSubdirectory("synod-rocksdb-").FullName;
await RunMemberAsync(async map =>
{
    foreach (var numbers in Enumerable.Range(0, Entries).Chunk(InFlight))
    {
        await Task.WhenAll(numbers.Select(number => PutAsync(map, number)));
    }
    Console.WriteLine($"wrote {Entries} entries");
});

var found = 0;
await RunMemberAsync(async map =>
{
    found = await map.ReadAsync(state => state.Count());
    var applied = await map.ReadAsync(state => state.Applied);
    Console.WriteLine($"after the restart: {found} entries, {applied} commands applied again");
});
Directory.Delete(data, recursive: true);
return found == Entries ? 0 : 1;

// Writing the same entry twice does no harm, so an entry is written again if it is not known whether it was written.
static async Task PutAsync(Replicated<RocksDbMap> map, int number)
{
    try
    {
        await map.ExecuteAsync(RocksDbMap.Put($"key {number}", $"value {number}"));
    }
    catch (SynodException e) when (e.IsOutcomeUnknown)
    {
        await PutAsync(map, number);
    }
}

async Task RunMemberAsync(Func<Replicated<RocksDbMap>, Task> work)
{
    var builder = Host.CreateApplicationBuilder();
    builder.Logging.SetMinimumLevel(LogLevel.Error);
    builder.Services.AddSynodMember(options =>
    {
        options.DataDirectory = data;
        options.Alone = true;
        options.AddStateMachine(MapName, directory => new RocksDbMap(directory));
    });
    using var host = builder.Build();
    await host.StartAsync();
    var node = host.Services.GetRequiredService<SynodNode>();
    await work(node.StateMachine<RocksDbMap>(MapName));
    await host.StopAsync();
}
