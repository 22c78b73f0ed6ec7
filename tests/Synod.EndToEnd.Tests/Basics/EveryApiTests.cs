namespace Synod.EndToEnd.Tests.Basics;

/// <summary>Three real processes serve all APIs. This needs only the SDK, so <c>./test.sh</c> runs it.</summary>
public sealed class EveryApiTests(ITestOutputHelper output)
{
    private const int Members = 3;

    /// <summary>S3 stores a text of this length in a chunk, and not beside its name.</summary>
    private const int TextCharacters = 100_000;

    private readonly NuGetClients _clients = new(Members);

    [Fact]
    public async Task No_API_loses_a_write_with_the_leader_with_a_disk_or_with_all_processes()
    {
        await using var cluster = await TestCluster.StartAsync(output, Members, _clients.FlagsOf);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var leader = await cluster.LeaderAsync();
        var others = cluster.Nodes.Except([leader]).ToList();
        await WriteAsync(leader, "first");

        await leader.KillAsync();
        await WriteAsync(others[0], "second");
        await ExpectAsync(others[1], "first", "second");

        leader.Wipe();
        leader.Start(_clients.FlagsOf(leader));
        await cluster.WaitUntilReadyAsync(leader);
        await WriteAsync(leader, "third");

        // The refilled member and one other must have everything.
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        leader.Start(_clients.FlagsOf(leader));
        others[1].Start(_clients.FlagsOf(others[1]));
        await ExpectAsync(leader, "first", "second", "third");
    }

    private static string TextOf(string name) => name.PadRight(TextCharacters, '.');

    private Task WriteAsync(NodeUnderTest node, string name) => Task.WhenAll(_clients.All.Select(client =>
        RetryAsync($"{client.Api} writes {name} at {node.Name}", () => client.WriteAsync(node, name, TextOf(name)))));

    private Task ExpectAsync(NodeUnderTest node, params string[] names) => Task.WhenAll(
        from client in _clients.All
        from name in names
        select RetryAsync($"{client.Api} reads {name} at {node.Name}", async () => Assert.True(
            await client.ReadAsync(node, name) == TextOf(name), $"{client.Api} has lost {name} at {node.Name}")));

    /// <summary>A node may refuse while it starts or has no leader. A wrong answer fails at once.</summary>
    private Task RetryAsync(string what, Func<Task> attempt) => TestCluster.WaitAsync(what, async () =>
    {
        try
        {
            await attempt();
            return true;
        }
        catch (Exception e) when (NuGetClients.IsTemporary(e))
        {
            output.WriteLine($"{what}: {e.Message}");
            return false;
        }
    });
}
