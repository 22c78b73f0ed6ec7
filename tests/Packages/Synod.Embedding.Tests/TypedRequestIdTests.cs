using Synod.Client;
using Synod.Hosting;
using Synod.TypedState.RequestIds;

namespace Synod.Embedding.Tests;

/// <summary>Request ids with the settings, the gate and the clocks of real nodes.</summary>
public sealed class TypedRequestIdTests
{
    [Fact]
    public async Task The_settings_of_one_member_count_for_all_and_a_full_budget_refuses_only_new_ids()
    {
        await using var cluster = await StartAsync(static options =>
        {
            options.RequestIdBytesMax = options.Name == "n2" ? 5 * IdTable.BytesPerId : 0;
            options.RequestIdRetention = TimeSpan.FromMinutes(options.Name == "n3" ? 20 : 10);
        });
        var shop = cluster.Nodes[0].StateMachine<Shop>("shop");
        var upkeep = cluster.Nodes[0].States["shop"].Upkeep;
        await UntilAsync(() => upkeep.Rules.Ids == IdRules.Of(5 * IdTable.BytesPerId, TimeSpan.FromMinutes(20)));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(call => shop.ExecuteAsync(new Count(), $"{call / 2}")));

        var full = await Assert.ThrowsAsync<SynodException>(() => shop.ExecuteAsync(new Count(), "new"));

        Assert.False(full.IsOutcomeUnknown);
        Assert.Contains("RequestIdBytesMax", full.Message, StringComparison.Ordinal);
        Assert.InRange(await shop.ExecuteAsync(new Count(), "0"), 1, 5);
        Assert.Equal(6, await shop.ExecuteAsync(new Count()));
        await UntilAsync(() => upkeep.Warning?.StartsWith("5 of at most 5 ", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task An_attempt_that_reaches_no_cluster_does_not_call_its_id_unused()
    {
        await using var cluster = await StartAsync(static _ => { });
        var shop = cluster.Nodes[0].StateMachine<Shop>("shop");
        await shop.ExecuteAsync(new Count(), "paid");
        await cluster.StopAsync(0);

        await Failing.UnknownAsync(shop.ExecuteAsync(new Count(), "paid"));
        await Failing.RefusedAsync(shop.ExecuteAsync(new Count()));
    }

    [Fact]
    public async Task The_first_command_of_a_new_node_has_its_refusal_remembered()
    {
        await using var node = await SynodNode.StartAsync(new SynodNodeOptions
        {
            Files = new Storage.Memory.MemoryMedium(),
            DataDirectory = Path.Combine(Path.GetTempPath(), $"synod-test-{Guid.NewGuid():N}"),
            RequestTimeout = TimeSpan.FromMinutes(1),
        }.AddStateMachine<Shop>("shop"));
        try
        {
            var shop = node.StateMachine<Shop>("shop");
            var take = new Do(static state => state.Numbers["absent"]);
            await Assert.ThrowsAsync<KeyNotFoundException>(() => shop.ExecuteAsync(take, "id"));
            await shop.ExecuteAsync(new Do(static state => state.Numbers["absent"] = 1));

            await Assert.ThrowsAsync<KeyNotFoundException>(() => shop.ExecuteAsync(take, "id"));
        }
        finally
        {
            await node.DisposeAsync();
            Directory.Delete(node.Options.DataDirectory!, recursive: true);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_members_advance_the_clock_and_a_restart_of_all_keeps_the_ids()
    {
        await using var cluster = await StartAsync(static _ => { });
        Assert.Equal(1, await cluster.Nodes[0].StateMachine<Shop>("shop").ExecuteAsync(new Count(), "id"));
        await UntilAsync(() => IdClock.TickOf(cluster.Nodes[1].States["shop"].Requests.Replica!.Rows) > 0);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.StopAsync));
        for (var node = 0; node < 3; node++)
        {
            await cluster.RestartAsync(node);
        }

        Assert.Equal(1, await cluster.Nodes[2].StateMachine<Shop>("shop").ExecuteAsync(new Count(), "id"));
        Assert.Equal(1, cluster.Nodes[2].States["shop"].Requests.Replica!.Rows.Ids!.Count);
    }

    [Fact]
    public async Task A_retention_below_ten_minutes_stops_the_start()
    {
        var refusal = await Assert.ThrowsAsync<NodeStartException>(
            () => StartAsync(static options => options.RequestIdRetention = TimeSpan.FromMinutes(9)));
        Assert.StartsWith("RequestIdRetention", refusal.Message, StringComparison.Ordinal);
    }

    private static Task<SynodTestCluster> StartAsync(Action<SynodNodeOptions> configure) =>
        SynodTestCluster.StartAsync(configure: options =>
        {
            options.AddStateMachine<Shop>("shop").RequestTimeout = TimeSpan.FromMinutes(1);
            configure(options);
        });

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!condition())
        {
            await Task.Delay(20, deadline.Token);
        }
    }
}
