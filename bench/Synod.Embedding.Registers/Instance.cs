using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Embedding.Registers;

[JsonSerializable(typeof(Load[]))]
internal sealed partial class Json : JsonSerializerContext;

/// <summary>An application with a node. It runs the load that each line of its input names.</summary>
internal static class Instance
{
    public static async Task RunAsync(string name, string directory)
    {
        var options = new SynodNodeOptions { Name = name, DataDirectory = directory }.AddRegisters();
        for (var i = 0; i < 3; i++)
        {
            options.Members[$"n{i}"] = $"http://127.0.0.1:{Processes.FirstPort + i}";
        }
        await using var node = await SynodNode.StartAsync(options);
        while ((await ReadLineAsync())?.Split(' ') is [var load, var seconds])
        {
            var results = await Task.WhenAll(ChangesOf(node, load).Select(
                change => Load.RunAsync(double.Parse(seconds, CultureInfo.InvariantCulture), change)));
            Console.WriteLine(JsonSerializer.Serialize(results, Json.Default.LoadArray));
        }
    }

    /// <summary>The console blocks its thread, which the pool would miss.</summary>
    private static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Func<Task>[] ChangesOf(SynodNode node, string load)
    {
        return load switch
        {
            "put" => [PutAsync],
            "count" => [CountAsync],
            "lock" => [LockAsync],
            "keys" => [PutKeyAsync],
            _ => [PutAsync, CountAsync, LockAsync, PutKeyAsync],
        };

        Task PutAsync() => node.Registers.PutAsync(Load.NextKey(), Load.Value);

        Task CountAsync() => node.Registers.UpdateAsync("hot", static count => count + 1, Json.Default.Int64);

        // Each instance has its own lock, because a frozen holder rightly keeps a shared one for its time to live.
        async Task LockAsync() => await (await node.Registers.Locks.AcquireAsync($"locks/{node.Name}")).DisposeAsync();

        Task PutKeyAsync() => node.Keys.PutAsync(Load.NextKey(), Load.Value);
    }
}
