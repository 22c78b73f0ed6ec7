using System.Globalization;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>At the limit of the heap, an allocation can fail although most of it is garbage (decision 0025).</summary>
public sealed class GarbageTests(ITestOutputHelper output)
{
    private const int HeapBytes = 256 << 20;
    private const int ValueBytes = 1_000_000;
    private const int Keys = 90;
    private const int Readers = 6;

    [Fact]
    public async Task The_garbage_of_long_values_leaves_a_fifth_of_the_heap_free()
    {
        var port = new RedisPort(TestPorts.Take(1));
        await using var cluster = await TestCluster.StartAsync(
            output, [NodePlace.Here with { Launcher = ["env", $"DOTNET_GCHeapHardLimit={HeapBytes:x}"] }],
            static _ => Task.CompletedTask,
            ["--listen-redis-urls", $"redis://127.0.0.1:{port.Number}", "--quota-backend-bytes", "1000000"]);
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        await TestCluster.WaitAsync(
            "Redis serves", async () => await PortClient.RunAsync(port, port.Delete(0), patience.Token) is null);
        var before = StatusBytes("VmRSS:");
        var keys = Enumerable.Range(0, Keys);
        Step[] writes = [.. keys.SelectMany(key => port.Write(key, ValueBytes))];
        Step[] reads = [.. keys.Select(static key => new Step(RedisPort.Command("STRLEN", key), $":{ValueBytes}"))];

        Assert.Null(await PortClient.RunAsync(port, writes, patience.Token));
        await Task.WhenAll(Enumerable.Range(0, Readers).Select(
            async _ => Assert.Null(await PortClient.RunAsync(port, reads, patience.Token))));

        var growth = StatusBytes("VmHWM:") - before;
        output.WriteLine($"the process has grown by {growth >> 20} MiB");
        Assert.InRange(growth, Keys * ValueBytes, HeapBytes / 5 * 4);

        long StatusBytes(string name) => long.Parse(
            File.ReadLines($"/proc/{cluster.Nodes[0].ProcessId}/status")
                .Single(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..^2],
            CultureInfo.InvariantCulture) << 10;
    }
}
