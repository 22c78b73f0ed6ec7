using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Rows.Content;
using TreeRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ZooKeeperClient>;

namespace Synod.Benchmark.Rows;

internal static class ZooKeeperRows
{
    private static readonly TreeRow Set =
        new("setData", static (tree, _) => tree.SetAsync($"/set/{Any()}", Fresh())) { Data = FillAsync };

    private static readonly TreeRow Get = new("getData", static (tree, _) => GetAsync(tree))
    { Data = FillAsync, Begin = SyncAsync };

    public static Suite Suite { get; } = new("zookeeper", SynodServers.ForZooKeeper, [Peer.ZooKeeper],
    [
        Set,
        Set with { Name = "setData, one client", Callers = 1, Connections = 3 },
        Set with { Name = "setData, 64 in flight", Callers = 64, Connections = 3 },
        Get,
        Get with { Name = "getData, 64 in flight", Callers = 64, Connections = 3 },
        Get with
        {
            Name = "sync and getData",
            Operation = static (tree, _) => Task.WhenAll(tree.SyncAsync(), GetAsync(tree)),
        },
        Get with
        {
            Name = "getChildren of 10",
            Operation = static async (tree, _) => Expect.Equal(10, await tree.CountChildrenAsync("/few")),
        },
        Get with
        {
            Name = "getChildren of 10,000",
            Operation = static async (tree, _) => Expect.Equal(Many, await tree.CountChildrenAsync("/get")),
        },
        Set with
        {
            Name = "multi of 100",
            Operation = static (tree, _) =>
                tree.SetAllAsync(Enumerable.Range(0, 100).Select(static _ => ($"/set/{Any()}", Fresh()))),
        },
        new TreeRow("ephemeral node, and its deletion", static async (tree, me) =>
            await tree.DeleteAsync(
                await tree.CreateAsync($"/{me.Key}/lock-", Fresh(), ZooKeeperClient.EphemeralSequential)))
        { Begin = CreateAsync },
        new TreeRow("watch, setData and event", static async (tree, me) =>
        {
            await tree.ExistsAsync($"/{me.Key}", watches: true);
            await Task.WhenAll(tree.SetAsync($"/{me.Key}", Fresh(), (int)me.Done), tree.WaitForEventAsync());
        }) { Begin = CreateAsync },
        new TreeRow("setData of 100 kB", static (tree, me) => tree.SetAsync($"/{me.Key}", Fresh(Large)))
        { Begin = CreateAsync },
        new TreeRow("getData of 100 kB", static async (tree, me) =>
            Expect.Same(Stored(me.Number, Large), await tree.GetAsync($"/{me.Key}")))
        { Begin = static (tree, me) => tree.CreateAsync($"/{me.Key}", Stored(me.Number, Large)) },
    ]);

    private static async Task FillAsync(ZooKeeperClient tree)
    {
        foreach (var (parent, children) in new[] { ("/set", Many), ("/get", Many), ("/few", 10) })
        {
            await tree.CreateAsync(parent, default);
            await Content.FillAsync(children, number => tree.CreateAsync($"{parent}/{number}", Stored(number)));
        }
    }

    private static Task SyncAsync(ZooKeeperClient tree, Caller me) => tree.SyncAsync();

    private static async Task CreateAsync(ZooKeeperClient tree, Caller me) =>
        await tree.CreateAsync($"/{me.Key}", default);

    private static async Task GetAsync(ZooKeeperClient tree)
    {
        var number = Any();
        Expect.Same(Stored(number), await tree.GetAsync($"/get/{number}"));
    }
}
