using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Synod.DependencyInjection;
using static Synod.Embedding.Tests.Leaderless.RegisterCluster;

namespace Synod.Embedding.Tests.Leaderless;

/// <summary>Registers while instances start, stop, and are replaced.</summary>
public sealed class RegisterLifeTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_rolling_restart_turns_them_on_and_the_health_check_lets_it_pass()
    {
        Action<SynodNodeOptions>? version = null;
        await using var cluster = await SynodTestCluster.StartAsync(3, options => version?.Invoke(options));
        Assert.Null(cluster.Nodes[0].Host!.Registers);
        Assert.Throws<InvalidOperationException>(() => cluster.Nodes[0].Registers);

        version = Patiently;
        for (var index = 0; index < 3; index++)
        {
            await cluster.RestartAsync(index);
            await Task.WhenAll(cluster.Nodes.Select(node => HealthAsync(node, HealthStatus.Degraded)));
        }

        Assert.Equal(1, await AddOneAsync(cluster.Nodes[0].Registers, "count"));
        await Task.WhenAll(cluster.Nodes.Select(node => HealthAsync(node, HealthStatus.Healthy)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_first_instance_with_registers_stops_no_backup_of_the_others_and_can_be_rolled_back()
    {
        Action<SynodNodeOptions>? version = null;
        await using var cluster = await SynodTestCluster.StartAsync(3, options => version?.Invoke(options));
        version = Patiently;
        await cluster.RestartAsync(0);
        await HealthAsync(cluster.Nodes[0], HealthStatus.Degraded);

        Assert.Single((await cluster.Nodes[1].BackupAsync(Stream.Null)).Stores);

        version = null;
        await cluster.RestartAsync(0);
        await Task.WhenAll(cluster.Nodes.Select(node => HealthAsync(node, HealthStatus.Healthy)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task They_begin_when_the_last_old_voter_stops_and_survive_its_return()
    {
        Action<SynodNodeOptions>? version = null;
        await using var cluster = await SynodTestCluster.StartAsync(3, options => version?.Invoke(options));
        version = Patiently;
        await cluster.RestartAsync(0);
        await cluster.RestartAsync(1);
        await cluster.StopAsync(2);
        Assert.Equal(1, await AddOneAsync(cluster.Nodes[0].Registers, "count"));

        version = null;
        await cluster.RestartAsync(2);
        await cluster.RestartAsync(1);
        version = Patiently;
        await cluster.RestartAsync(1);
        await cluster.RestartAsync(2);
        await cluster.StopAsync(0);

        Assert.Equal(2, await AddOneAsync(cluster.Nodes[2].Registers, "count"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_stops_releases_its_locks_and_ends_its_waiters()
    {
        await using var cluster = await SynodTestCluster.StartAsync(3, Patiently);
        await cluster.StopAsync(2);
        var registers = cluster.Nodes[0].Registers;
        var held = await registers.Locks.AcquireAsync("lock");
        var waiting = registers.Locks.AcquireAsync("lock");
        await cluster.RestartAsync(2);

        await cluster.StopAsync(0);

        Assert.True(held.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => registers.GetAsync("key"));
        await using var next = await cluster.Nodes[2].Registers.Locks.AcquireAsync("lock", Waiting.Deadline);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_holder_without_a_majority_loses_its_lock()
    {
        await using var cluster = await SynodTestCluster.StartAsync(2, options =>
        {
            Patiently(options);
            options.TimeToLive = TimeSpan.FromSeconds(3);
        });
        var held = await cluster.Nodes[0].Registers.Locks.AcquireAsync("lock");

        await cluster.StopAsync(1);

        await Waiting.UntilAsync(() => Task.FromResult(held.Lost.IsCancellationRequested));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_restored_application_has_its_values_and_repeats_no_lost_version()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.UseSynodTestCluster().AddSynodMember(o => o.RequestTimeout *= 12).AddRegisters();
        using var application = builder.Build();
        await application.StartAsync();
        var registers = application.Services.GetRequiredService<IRegisters>();
        using var backup = new MemoryStream();
        (await registers.PutAsync("key", "saved")).EnsureDone();
        await application.Services.GetRequiredService<SynodNode>().BackupAsync(backup);
        var lost = (await registers.PutAsync("key", "lost")).EnsureDone().Revision;
        var token = (await registers.Locks.AcquireAsync("lock")).FencingToken;
        Assert.Contains("synod_register_changes_total", Instruments());
        await application.StopAsync();

        var options = new SynodNodeOptions { DataDirectory = Directory.CreateTempSubdirectory("synod-").FullName };
        Patiently(options);
        backup.Position = 0;
        await SynodNode.RestoreAsync(backup, options);

        await using (var node = await SynodNode.StartAsync(options))
        {
            Assert.Equal("saved", $"{(await node.Registers.GetAsync("key"))!.Value}");
            Assert.True((await node.Registers.PutAsync("key", "new")).EnsureDone().Revision > lost);
            Assert.True((await node.Registers.Locks.AcquireAsync("lock")).FencingToken > token);
        }
        Directory.Delete(options.DataDirectory, recursive: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_learner_serves_through_a_voter_and_keeps_its_lock_when_it_gets_the_vote()
    {
        await using var platform = new Platform(output) { Configure = options => options.Voters = 1 };
        var voter = (await platform.StartReadyAsync(1, Patiently))[0];
        var learner = (await platform.StartReadyAsync(1, Patiently))[0];
        Assert.Single(Platform.ListOf(learner).Voters.Voters);

        Assert.Equal(1, await AddOneAsync(learner.Registers, "count"));
        await using var held = await learner.Registers.Locks.AcquireAsync("lock");
        await platform.StopAsync(voter);

        Assert.Equal(2, await AddOneAsync(learner.Registers, "count"));
        Assert.Null(await learner.Registers.Locks.TryAcquireAsync("lock"));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_deployment_with_discovery_turns_them_on_and_the_next_one_keeps_them(bool startsNewOnesFirst)
    {
        await using var platform = new Platform(output);
        await platform.StartReadyAsync(3);
        for (var replaced = 1; replaced <= 6; replaced++)
        {
            await platform.StopAsync(platform.Running.Take(startsNewOnesFirst ? 0 : 1));
            var started = await platform.StartAsync(Patiently);
            await HealthAsync(started, HealthStatus.Degraded);
            await platform.StopAsync(platform.Running.Take(startsNewOnesFirst ? 1 : 0));
            if (replaced >= 3)
            {
                Assert.Equal(replaced - 2, await AddOneAsync(started.Registers, "count"));
            }
        }
        await Platform.ReadyAsync(platform.Running);
    }

    private static List<string> Instruments()
    {
        var names = new System.Collections.Concurrent.ConcurrentBag<string>();
        using var listener = new MeterListener { InstrumentPublished = (each, _) => names.Add(each.Name) };
        listener.Start();
        return [.. names];
    }

    private static Task HealthAsync(SynodNode node, HealthStatus least)
    {
        var context = new HealthCheckContext { Registration = new("synod", _ => null!, null, null) };
        return Waiting.UntilAsync(
            async () => (await new NodeHealthCheck(node).CheckHealthAsync(context)).Status >= least);
    }
}
