namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Every protocol without HTTP has the same rule. The ports wait for it together, on one node.</summary>
public sealed class SlowClientTests(ITestOutputHelper output)
{
    private const int QuickClients = 40;
    private const int PollsPerLaterClient = 20;
    private const int SlowTransfers = 100;
    private const int ShortBytes = 100_000;

    [Fact]
    [Checklist("30")]
    public async Task Clients_that_stall_are_disconnected_when_others_need_their_memory()
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        await Task.WhenAll(node.Ports.Where(static port => port is not (EtcdPort or S3Port)).Select(async port =>
        {
            await StallAsync(node, port, LoadedNode.ManyReads(port), "it does not read its answers in time");
            await StallAsync(node, port, node.IncompleteWrite(port), "it does not complete its request");
        }));
        await node.AssertReadsAsync("stalled clients");
    }

    [Fact]
    [Checklist("30")]
    public async Task A_hundred_slow_transfers_on_a_port_all_begin_and_another_client_is_served()
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        foreach (var port in node.Ports.Where(static port => port is not EtcdPort))
        {
            using var slow = new SlowClients(port);
            for (var client = 0; client < SlowTransfers; client++)
            {
                await slow.AddReaderAsync(port.Read(LoadedNode.LargeKey));
                await (port is S3Port ? slow.AddWriterAsync(node.LargeWrite(port)) : Task.CompletedTask);
            }
            await node.AssertServesAsync(port, ShortBytes);
        }
    }

    [Theory]
    [InlineData("Redis")]
    [InlineData("ZEO")]
    [InlineData("ZeroMQ")]
    [InlineData("ZooKeeper")]
    [Checklist("30")]
    public async Task A_long_write_passes_a_hundred_slow_ones_which_still_succeed(string protocol)
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        var port = node.Ports.Single(port => port.Name == protocol);
        using var slow = new SlowClients(port);
        List<Func<Task<string?>>> endings = [];
        for (var client = 0; client < SlowTransfers; client++)
        {
            endings.Add(await slow.AddWriterAsync(node.LargeWrite(port), quickBytes: 3 * ShortBytes));
        }

        await node.AssertServesAsync(port, LoadedNode.LargeBytes);
        foreach (var group in endings.Chunk(10))
        {
            Assert.Null(await group[^1]());
        }

        Assert.DoesNotContain("does not complete its request", node.Node.Log, StringComparison.Ordinal);
    }

    /// <summary>
    /// The clients come one by one, and later ones more slowly. Otherwise a port could refuse so many that its memory
    /// is free, for example while the clients of the previous step still hold it.
    /// </summary>
    private static async Task StallAsync(LoadedNode node, ClientPort port, ReadOnlyMemory<byte> bytes, string reason)
    {
        using var ends = new CancellationTokenSource();
        List<Task> clients = [];
        var polls = 0;
        await TestCluster.WaitAsync($"{port.Name}: {reason}", () =>
        {
            var isDue = clients.Count < QuickClients || ++polls % PollsPerLaterClient == 0;
            clients.AddRange(isDue ? [LoadedNode.StallAsync(port, bytes, ends.Token)] : []);
            return Task.FromResult(node.Node.HasLine($"The {port.Name} client at", reason));
        });
        await ends.CancelAsync();
        await Task.WhenAll(clients);
    }
}
