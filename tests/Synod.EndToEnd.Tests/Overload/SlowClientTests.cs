using Xunit.Abstractions;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Every protocol without HTTP has the same rule. The ports wait for it together, on one node.</summary>
public sealed class SlowClientTests(ITestOutputHelper output)
{
    private const int Clients = 40;

    [Fact]
    [Checklist("30")]
    public async Task Clients_that_stall_are_disconnected_when_others_need_their_memory()
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        using var ends = new CancellationTokenSource();
        var ports = node.Ports.Where(static port => port is not (EtcdPort or S3Port)).ToList();
        var stalls = Task.WhenAll(ports.Select(port => node.StallBothWaysAsync(port, Clients, ends.Token)));
        foreach (var port in ports)
        {
            await node.Node.WaitForLineAsync($"The {port.Name} client at", "it does not read its answers in time");
            await node.Node.WaitForLineAsync($"The {port.Name} client at", "it does not complete its request");
        }
        await ends.CancelAsync();
        await stalls;
        await node.AssertReadsAsync("stalled clients");
    }
}
