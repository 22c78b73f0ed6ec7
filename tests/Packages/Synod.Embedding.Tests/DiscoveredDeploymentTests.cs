using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Client;
using Synod.DependencyInjection;
using Synod.Engine.Lifecycle;
using static Synod.Embedding.Tests.PlatformChecks;

namespace Synod.Embedding.Tests;

/// <summary>Deployments of instances that find each other.</summary>
public sealed class DiscoveredDeploymentTests(ITestOutputHelper output)
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deployment_replaces_every_name_address_and_disk(bool startsNewOnesFirst)
    {
        await using var platform = new Platform(output);
        var old = await platform.StartReadyAsync(3);
        foreach (var leaving in old)
        {
            await WriteAsync(leaving);
            await platform.StartReadyAsync(startsNewOnesFirst ? 1 : 0);
            await platform.StopAsync(leaving);
            await platform.StartReadyAsync(startsNewOnesFirst ? 0 : 1);
        }
        await AssertWritesAsync(platform, 3);
        Assert.Equal(["i4", "i5", "i6"], await VotersAsync(platform.Running[0]));
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task A_deployment_that_adds_a_state_machine_is_not_held_up_by_the_health_check()
    {
        await using var platform = new Platform(output);
        var context = new HealthCheckContext { Registration = new("synod", _ => null!, null, null) };
        foreach (var leaving in await platform.StartReadyAsync(3))
        {
            var check = new NodeHealthCheck(
                await platform.StartAsync(options => options.AddStateMachine<Counter>("new")));
            await Waiting.UntilAsync(
                async () => (await check.CheckHealthAsync(context)).Status != HealthStatus.Unhealthy);
            await platform.StopAsync(leaving);
        }
        await Platform.ReadyAsync(platform.Running);
        (await platform.Running[0].StateMachine<Counter>("new").ExecuteAsync(Counter.Add(1))).EnsureDone();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_deployment_that_removes_a_state_machine_deletes_it_at_its_end()
    {
        await using var platform = new Platform(output);
        var context = new HealthCheckContext { Registration = new("synod", _ => null!, null, null) };
        foreach (var leaving in await platform.StartReadyAsync(3, o => o.AddStateMachine<OldTheatre>("theatre")))
        {
            await leaving.StateMachine<OldTheatre>("theatre").ExecuteAsync(new Sell("a", "ann"));
            var check = new NodeHealthCheck(await platform.StartAsync(o => o.RemoveStateMachine("theatre")));
            await Waiting.UntilAsync(
                async () => (await check.CheckHealthAsync(context)).Status != HealthStatus.Unhealthy);
            await platform.StopAsync(leaving);
        }
        await Waiting.UntilAsync(() => Task.FromResult(platform.Running.All(
            node => !Directory.Exists(Path.Combine(node.Options.DataDirectory!, "groups", "theatre")))));
        await platform.StartReadyAsync(1);
        await platform.StopAsync(platform.Running[0]);
        await Platform.ReadyAsync(platform.Running);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task With_one_setting_for_all_the_named_instance_restores_and_the_others_join()
    {
        var file = Path.GetTempFileName();
        await using (var lost = new Platform(output) { Configure = options => options.Founders = 1 })
        {
            var node = (await lost.StartReadyAsync(1))[0];
            (await node.Keys.PutAsync("key", "saved")).EnsureDone();
            await using var backup = File.Create(file);
            await node.BackupAsync(backup);
        }
        await using var platform = new Platform(output) { Configure = options => options.RestoreFrom = $"i2={file}" };

        await Assert.AllAsync(
            await platform.StartReadyAsync(3),
            async node => Assert.Equal("saved", $"{(await node.Keys.GetAsync("key"))?.Value}"));

        Array.ForEach([file, $"{file}.restored"], File.Delete);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_deployment_that_lacks_a_state_machine_is_held_up_because_it_could_take_no_vote()
    {
        await using var platform = new Platform(output) { Configure = options => options.Founders = 1 };
        await platform.StartReadyAsync(1, options => options.AddStateMachine<Counter>("dropped"));

        var lacking = await platform.StartAsync();
        await Waiting.UntilAsync(() => Task.FromResult(lacking.Host?.State.Stores.Select(store => store.Condition)
            .SequenceEqual([StoreCondition.Ready, StoreCondition.Ready, StoreCondition.Absent]) == true));

        var context = new HealthCheckContext { Registration = new("synod", _ => null!, null, null) };
        Assert.Equal(HealthStatus.Unhealthy, (await new NodeHealthCheck(lacking).CheckHealthAsync(context)).Status);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_instance_with_a_damaged_journal_joins_anew_after_its_removal_and_keeps_the_files()
    {
        await using var platform = new Platform(output) { Configure = o => o.ReplaceAfter = TimeSpan.FromSeconds(1) };
        var old = await platform.StartReadyAsync(3);
        await WriteAsync(old[0]);
        await platform.StopAsync(old[2]);
        await Waiting.UntilAsync(() => Task.FromResult(Platform.ListOf(old[0]).Members.Count == 2));
        var disk = old[2].Options.DataDirectory!;
        Array.ForEach(Directory.GetFiles(disk, "journal-*"), File.Delete);

        await platform.StartReadyAsync(1, options => options.DataDirectory = disk);

        await AssertWritesAsync(platform, 1);
        Assert.Single(Directory.GetDirectories(disk, "damaged-*"));
    }
}
