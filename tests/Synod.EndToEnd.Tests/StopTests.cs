namespace Synod.EndToEnd.Tests;

/// <summary>A node that is asked to stop does so in order, whatever else arrives meanwhile.</summary>
public sealed class StopTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(Signals.Interrupt)]
    [InlineData(Signals.HangUp)]
    [InlineData(Signals.Terminate)]
    public async Task The_end_of_the_supervisor_does_not_count_as_a_signal(int signal)
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        await node.WaitForLineAsync("leading ballot");
        node.Pause(); // Otherwise the node could end before the signal is sent.
        node.CloseInput();
        Signals.Send(node.ProcessId, signal);
        node.Continue();
        Assert.Equal(0, await node.ExitAsync());
        await node.WaitForLineAsync(" stopped");
    }

    [Fact]
    public async Task A_node_without_a_terminal_goes_on_after_a_hangup()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        await node.KillAsync();
        // The last argument is --stop-with-stdin, with which every node ignores the signal.
        node.StartUnder("bash", "-c", """exec "${@:1:$#-1}" >/dev/null""", "bash");
        await cluster.WaitUntilReadyAsync(node);

        Signals.Send(node.ProcessId, Signals.HangUp);
        await cluster.PutEventuallyAsync("key", "value", node);
        Signals.Send(node.ProcessId, Signals.Terminate);

        Assert.Equal(0, await node.ExitAsync());
        await node.WaitForLineAsync("SIGTERM");
    }
}
