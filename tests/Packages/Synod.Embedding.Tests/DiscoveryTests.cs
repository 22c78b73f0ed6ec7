using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Synod.DependencyInjection;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using static Synod.Embedding.Tests.PlatformChecks;

namespace Synod.Embedding.Tests;

/// <summary>Instances that find each other, and come and go without an operator.</summary>
[Trait("Category", "Slow")]
public sealed class DiscoveryTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_target_that_cannot_be_looked_up_prevents_a_founding_but_no_joining()
    {
        await using var platform = new Platform(output) { Configure = options => options.Founders = 1 };
        platform.Stale.Add(new(IPAddress.Loopback, TestPorts.Take()));
        platform.Names.FailingTarget = 1;
        var first = await platform.StartAsync();
        Assert.Contains("1.target. cannot be looked up", first.Problem, StringComparison.Ordinal);
        Assert.Null(first.Host);

        platform.Stale.Clear();
        platform.Publish();
        await Platform.ReadyAsync(first);
        await platform.StartReadyAsync(1); // It is the failing target itself.
        Assert.Equal(2, Platform.ListOf(first).Members.Count);
    }

    [Fact]
    public async Task A_slow_name_server_only_delays_a_founding()
    {
        // The three questions for SRV, A and AAAA together take longer than a round waits.
        using var names = new TestNameServer { Delay = TimeSpan.FromSeconds(1.3) };
        var port = TestPorts.Take();
        names.Instances = [new(IPAddress.IPv6Loopback, port)];
        await using var platform = new Platform(output);
        await platform.StartReadyAsync(1, options => (options.Founders, options.Discover, options.ListenUrl) =
            (1, $"srv://{names.Address}/_synod._tcp.test", $"https://[::1]:{port}"));
    }

    [Fact]
    public async Task An_instance_without_a_name_has_the_one_that_the_members_list()
    {
        await using var platform = new Platform(output)
        {
            Configure = options => options.Founders = 1,
            UsesSecret = true,
        };
        var first = (await platform.StartReadyAsync(1, options => options.Name = SynodNodeOptions.NameDefault))[0];
        var second = (await platform.StartReadyAsync(1, options => options.Name = SynodNodeOptions.NameDefault))[0];
        Assert.Equal(Environment.MachineName, first.Name);
        Assert.Equal([first.Name, second.Name], Platform.ListOf(second).Members.Select(member => member.Name));
    }

    [Fact]
    public async Task Founders_that_crash_before_their_last_step_complete_the_founding_with_their_disks()
    {
        await using var platform = new Platform(output);
        var old = await platform.StartReadyAsync(3);
        await platform.CrashAsync(old);
        foreach (var node in old)
        {
            // Only the first founder has recorded that the founding is complete. No decree is chosen.
            var disk = node.Options.DataDirectory!;
            Directory.Delete(Path.Combine(disk, "groups"), recursive: true);
            Array.ForEach([.. Directory.GetFiles(disk, "journal-*"), Path.Combine(disk, "progress")], File.Delete);
            Array.ForEach(Directory.GetFiles(disk, "chosen*"), File.Delete);
            using var files = new LockedDirectory(disk);
            var directory = new DataDirectory(files.OpenDisk());
            directory.Save(
                directory.Record! with { Active = node == old[0], JournalBegun = false }, () => Thread.Yield());
        }

        await Platform.ReadyAsync(await Task.WhenAll(old.Select(node => platform.StartAsync(
            options => options.DataDirectory = node.Options.DataDirectory)).ToList()));

        await WriteAsync(platform.Running[1]);
        await AssertWritesAsync(platform, 1);
    }

    [Fact]
    public async Task Former_fixed_members_call_their_old_addresses_only_with_tls()
    {
        await using var platform = new Platform(output) { UsesSecret = true };
        SynodNodeOptions[] former = [platform.NewOptions(), platform.NewOptions()];
        var members = former.ToDictionary(each => each.Name, each => each.ListenUrl!.Replace("https:", "http:"));
        await platform.StopAsync(await Task.WhenAll(former.Select(each => SynodNode.StartAsync(
            Keep(each, new SynodNodeOptions().AddStateMachine<Counter>("counter"))))));
        using var successor = new TcpListener(IPAddress.Loopback, new Uri(members["i2"]).Port);
        successor.Start();

        await platform.StartAsync(options => Keep(former[0], options));

        for (var calls = 0; calls < 4; calls++)
        {
            using var call = await successor.AcceptTcpClientAsync(Waiting.Deadline);
            Assert.Contains(call.GetStream().ReadByte(), new[] { 0x16, -1 }); // A TLS handshake, or nothing.
        }
        successor.Stop();
        await platform.StartReadyAsync(1, options => Keep(former[1], options));

        SynodNodeOptions Keep(SynodNodeOptions own, SynodNodeOptions options)
        {
            (options.Name, options.DataDirectory) = (own.Name, own.DataDirectory);
            members.ToList().ForEach(options.Members.Add);
            return options;
        }
    }

    [Fact]
    public async Task A_secret_leaves_the_certificates_of_the_user_in_the_data_directory_alone()
    {
        await using var platform = new Platform(output)
        {
            Configure = options => options.Founders = 1,
            UsesSecret = true,
        };
        var disk = platform.NewOptions().DataDirectory!;
        var own = Path.Combine(Directory.CreateDirectory(Path.Combine(disk, "certificates")).FullName, "ca.key");
        await File.WriteAllTextAsync(own, "the only copy");

        await platform.StartReadyAsync(1, options => options.DataDirectory = disk);

        Assert.Equal("the only copy", await File.ReadAllTextAsync(own));
    }

    [Fact]
    public async Task A_backup_is_restored_on_one_instance_and_the_others_join_it()
    {
        await using var platform = new Platform(output)
        {
            Configure = options => options.Founders = 1,
            UsesSecret = true,
        };
        using var backup = new MemoryStream();
        var lost = (await platform.StartReadyAsync(1))[0];
        await WriteAsync(lost);
        await lost.BackupAsync(backup);
        await platform.CrashAsync(lost);
        var restored = platform.NewOptions();
        backup.Position = 0;
        await SynodNode.RestoreAsync(backup, restored);

        var first = await platform.StartReadyAsync(1, o => (o.DataDirectory, o.Join) = (restored.DataDirectory, true));
        await platform.StartReadyAsync(2, options => options.Join = true);
        await platform.StopAsync(first);

        Assert.Equal(1, await platform.Running[0].StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task One_instance_grows_to_six_and_shrinks_to_a_learner_of_them()
    {
        await using var platform = new Platform(output) { Configure = options => options.Founders = 1 };
        await WriteAsync((await platform.StartReadyAsync(1))[0]);
        var added = await platform.StartReadyAsync(5);
        var voters = await VotersAsync(added[0]);
        Assert.Equal(3, voters.Count);
        var last = added.First(node => !voters.Contains(node.Name));
        await WriteAsync(last);

        await platform.StopAsync(platform.Running.Where(node => node != last));

        await WriteAsync(last);
        await AssertWritesAsync(platform, 3);
        Assert.Equal([last.Name], await VotersAsync(last));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_new_instance_is_ready_only_when_the_dead_voter_is_replaced_which_then_joins_anew()
    {
        await using var platform = new Platform(output) { Configure = o => o.ReplaceAfter = TimeSpan.FromSeconds(1) };
        var old = await platform.StartReadyAsync(3);
        await WriteAsync(old[0]);
        foreach (var dying in old)
        {
            await platform.CrashAsync(dying);
            await platform.StartReadyAsync(1);
        }
        await Waiting.UntilAsync(() => Task.FromResult(Platform.ListOf(platform.Running[0]).Members.Count == 3));

        await platform.StartReadyAsync(1, options => options.DataDirectory = old[0].Options.DataDirectory);

        await AssertWritesAsync(platform, 1);
        Assert.Empty(Directory.GetDirectories(old[0].Options.DataDirectory!, "damaged-*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task All_members_return_with_their_disks_at_new_addresses()
    {
        await using var platform = new Platform(output);
        var old = await platform.StartReadyAsync(3);
        await WriteAsync(old[0]);
        await platform.CrashAsync(old);

        var disks = new Queue<string?>(old.Select(node => node.Options.DataDirectory));
        var moved = await platform.StartReadyAsync(3, options => options.DataDirectory = disks.Dequeue());

        await AssertWritesAsync(platform, 1);
        await Waiting.UntilAsync(async () => (await moved[0].Members.ListAsync()).Select(member => member.Url).Order()
            .SequenceEqual(moved.Select(node => node.Options.ListenUrl).Order()));
        Assert.Equal(["i1", "i2", "i3"], await VotersAsync(moved[0]));
    }

    [Fact]
    public async Task New_instances_found_nothing_after_a_majority_of_the_disks_is_lost_even_when_the_last_one_goes()
    {
        await using var platform = new Platform(output);
        var old = await platform.StartReadyAsync(3);
        await platform.CrashAsync(old.Take(2).ToList());
        await Waiting.UntilAsync(() => Task.FromResult(old[2].Problem is not null));

        var empty = await Task.WhenAll(platform.StartAsync(), platform.StartAsync(), platform.StartAsync());
        Assert.All(empty, node => Assert.Contains("synod recover", node.Problem));
        await platform.CrashAsync(old[2]);

        await Waiting.UntilAsync(() => Task.FromResult(empty.All(node => node.Problem!.Contains("must not found"))));
    }

    [Fact]
    public async Task An_address_that_does_not_answer_or_has_another_secret_prevents_the_founding()
    {
        await using var platform = new Platform(output)
        {
            Configure = options => options.Founders = 1,
            UsesSecret = true,
        };
        platform.Stale.Add(new IPEndPoint(IPAddress.Loopback, TestPorts.Take()));
        var node = await platform.StartAsync();
        Assert.Contains($"{platform.Stale[0]} may have data", node.Problem);
        platform.Stale.Clear();
        platform.Publish();
        await Platform.ReadyAsync(node);

        var stranger = await platform.StartAsync(
            options => (options.Secret, options.Join) = ("a stranger knows only this", true));

        Assert.Contains("Secret must be the same on all members", stranger.Problem);
        Assert.Single(await node.Members.ListAsync());
    }

    [Fact]
    public async Task The_voters_spread_over_the_zones()
    {
        await using var platform = new Platform(output);
        var first = await platform.StartReadyAsync(3, options => options.Zone = "a");
        await platform.StartReadyAsync(1, options => options.Zone = "b");
        await platform.StartReadyAsync(1, options => options.Zone = "c");
        await Waiting.UntilAsync(async () => await VotersAsync(first[0]) is [_, "i4", "i5"]);
    }

    [Fact]
    public async Task A_node_without_settings_grows_later_and_a_second_such_node_stops()
    {
        await using var platform = new Platform(output);
        var disks = new[] { platform.NewOptions().DataDirectory, platform.NewOptions().DataDirectory };
        foreach (var disk in disks)
        {
            await using var alone = await SynodNode.StartAsync(
                new SynodNodeOptions { DataDirectory = disk }.AddStateMachine<Counter>("counter"));
            await WriteAsync(alone);
        }
        await platform.StartReadyAsync(1, options => options.DataDirectory = disks[0]);
        await platform.StartReadyAsync(2);
        await AssertWritesAsync(platform, 1);

        var second = await platform.StartAsync(options => options.DataDirectory = disks[1]);

        await Waiting.UntilAsync(() => Task.FromResult(second.Problem?.Contains("belongs to another cluster") == true));
        Assert.All(platform.Running.Where(node => node != second), node => Assert.Null(node.Problem));
    }

    [Fact]
    public async Task An_old_member_that_returns_after_a_restore_stops_although_its_voters_have_changed_more()
    {
        await using var platform = new Platform(output) { Configure = options => options.Founders = 1 };
        var first = await platform.StartReadyAsync(1);
        var old = (await platform.StartReadyAsync(1))[0];
        await platform.StopAsync(first);
        using var backup = new MemoryStream();
        await Platform.ReadyAsync(old);
        await old.BackupAsync(backup);
        await platform.StopAsync(old);
        var (settings, _) = (platform.NewOptions(), backup.Position = 0);
        await SynodNode.RestoreAsync(backup, settings);
        var restored = await platform.StartReadyAsync(
            1, options => (options.Name, options.DataDirectory) = (settings.Name, settings.DataDirectory));

        var returned = await platform.StartAsync(options => options.DataDirectory = old.Options.DataDirectory);

        await Waiting.UntilAsync(() => Task.FromResult(returned.Problem?.Contains("another cluster") == true));
        await WriteAsync(restored[0]);
    }

    [Fact]
    public async Task A_copy_of_a_running_instance_stops()
    {
        await using var platform = new Platform(output);
        var disks = new[] { platform.NewOptions().DataDirectory!, platform.NewOptions().DataDirectory! };
        await (await SynodNode.StartAsync(
            new SynodNodeOptions { DataDirectory = disks[0] }.AddStateMachine<Counter>("counter"))).DisposeAsync();
        foreach (var file in Directory.GetFiles(disks[0], "*", SearchOption.AllDirectories))
        {
            var copied = file.Replace(disks[0], disks[1]);
            Directory.CreateDirectory(Path.GetDirectoryName(copied)!);
            File.Copy(file, copied);
        }
        await platform.StartReadyAsync(1, options => options.DataDirectory = disks[0]);

        await platform.StartAsync(options => options.DataDirectory = disks[1]);

        await Waiting.UntilAsync(() => Task.FromResult(
            platform.Running.Any(node => node.Problem?.Contains("a copy of this data directory") == true)));
        await WriteAsync(Assert.Single(platform.Running, node => node.Problem?.Contains("has stopped") != true));
    }

    [Fact]
    public async Task A_node_that_once_ran_without_settings_does_not_stop_a_cluster_that_has_never_changed()
    {
        await using var platform = new Platform(output);
        var disk = platform.NewOptions().DataDirectory;
        await platform.StopAsync(await SynodNode.StartAsync(
            new SynodNodeOptions { DataDirectory = disk }.AddStateMachine<Counter>("counter")));
        var stray = await platform.StartAsync(options => options.DataDirectory = disk);
        await Waiting.UntilAsync(() => Task.FromResult(Platform.ListOf(stray).Number > 1)); // Its address is listed.
        await platform.StopAsync(stray);
        var real = await platform.StartReadyAsync(3);

        await platform.StartAsync(options => options.DataDirectory = disk);

        await Waiting.UntilAsync(() => Task.FromResult(platform.Running.Any(node => node.Host!.Faulted.IsCompleted)));
        Assert.All(real, node => Assert.Null(node.Problem));
    }

    [Fact]
    public async Task Applications_find_each_other_by_service_discovery_and_are_degraded_without_a_spare_voter()
    {
        await using var platform = new Platform(output);
        var all = Enumerable.Range(0, 3).Select(_ => platform.NewOptions()).ToList();
        var hosts = all.ConvertAll(own =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Configuration.AddInMemoryCollection(all
                .Select((each, i) => KeyValuePair.Create($"Services:shop:synod:{i}", each.ListenUrl))
                .Concat(new Dictionary<string, string?>
                {
                    ["Synod:Discover"] = "service:_synod.shop",
                    ["Synod:Secret"] = Platform.Secret,
                    ["Synod:Init"] = "true",
                    ["Synod:ListenUrl"] = own.ListenUrl,
                    ["Synod:DataDirectory"] = own.DataDirectory,
                }));
            builder.Services.AddServiceDiscovery().AddSynodMember();
            return builder.Build();
        });
        try
        {
            await Task.WhenAll(hosts.Select(host => host.StartAsync()));
            await UntilAsync(HealthStatus.Healthy);
            await hosts[2].StopAsync();
            await UntilAsync(HealthStatus.Degraded);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
        }

        Task UntilAsync(HealthStatus status) => Waiting.UntilAsync(async () =>
            (await hosts[0].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == status);
    }

    [Theory]
    [InlineData("shop:2380", null, 3, "Discover needs either Secret or CertificatesDirectory")]
    [InlineData("shop:2380", "short", 3, "Secret needs at least 16")]
    [InlineData("shop:2380", Platform.Secret, 2, "Voters must be an odd number")]
    [InlineData("shop:port", Platform.Secret, 3, "Discover: \"shop:port\" is not understood; write NAME:PORT")]
    [InlineData("service:shop", Platform.Secret, 3, "needs AddSynodMember() and AddServiceDiscovery()")]
    [InlineData(null, Platform.Secret, 3, "Secret is set, but the node has no peers")]
    public async Task Wrong_settings_are_refused(string? discover, string? secret, int voters, string problem)
    {
        var refusal = await Assert.ThrowsAsync<NodeStartException>(
            () => SynodNode.StartAsync(new SynodNodeOptions { Discover = discover, Secret = secret, Voters = voters }));
        Assert.Contains(problem, refusal.Message);
    }
}
