using System.Net;
using System.Net.Sockets;
using System.Runtime;
using Synod.Hosting;

namespace Synod.Embedding.Tests;

/// <summary>Nodes with real files and connections, and everything that can be wrong at their start.</summary>
public sealed class SynodNodeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-node-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_single_node_needs_no_settings_but_its_directory_and_keeps_its_keys()
    {
        await using (var node = await SynodNode.StartAsync(Alone()))
        {
            (await node.Keys.PutAsync("key", "value")).EnsureDone();
        }
        await using var next = await SynodNode.StartAsync(Alone());
        Assert.Equal("value", (await next.Keys.GetAsync("key"))!.Value.ToString());
    }

    /// <summary>The host of an application can be stopped or disposed while it starts its services.</summary>
    [Fact]
    public async Task A_node_that_is_disposed_during_its_start_stops_and_frees_its_directory()
    {
        TaskCompletionSource starts = new(TaskCreationOptions.RunContinuationsAsynchronously), disposed = new();
        var options = Alone().AddStateMachine("counter", _ =>
        {
            starts.TrySetResult();
            disposed.Task.Wait();
            return new Counter();
        });
        var node = new SynodNode(options, loggers: null);
        var opening = node.OpenAsync(CancellationToken.None);
        await starts.Task.WaitAsync(Waiting.Deadline);
        await node.DisposeAsync();
        disposed.SetResult();
        var failure = await Record.ExceptionAsync(() => opening);
        await using var next = await SynodNode.StartAsync(options);
        Assert.IsType<ObjectDisposedException>(failure);
    }

    [Fact]
    public async Task A_node_leaves_the_thread_pool_and_the_collector_as_they_are()
    {
        var before = SettingsOfProcess();
        await using var node = await SynodNode.StartAsync(Alone());
        (await node.Keys.PutAsync("key", "value")).EnsureDone();
        Assert.Equal(before, SettingsOfProcess());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_nodes_form_a_cluster_over_the_network()
    {
        var nodes = await Task.WhenAll(Three().Select(options => SynodNode.StartAsync(options)));
        (await nodes[0].Keys.PutAsync("key", "value")).EnsureDone();
        Assert.Equal("value", (await nodes[2].Keys.GetAsync("key"))!.Value.ToString());
        await nodes[0].DisposeAsync();
        (await nodes[1].Keys.PutAsync("key", "other")).EnsureDone();
        await nodes[1].DisposeAsync();
        await nodes[2].DisposeAsync();
    }

    /// <summary>The favourite starts while another node leads, so it cannot win by chance.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_node_with_the_highest_priority_takes_over_the_keys_and_a_state_machine()
    {
        var all = Array.ConvertAll(Three(), options => options.AddStateMachine<Counter>("counter"));
        var nodes = await Task.WhenAll(all.Select(options => SynodNode.StartAsync(options)));
        await using var second = nodes[1];
        await using var third = nodes[2];
        await AllVoteAsync(nodes[0]);
        await nodes[0].DisposeAsync();
        await Waiting.UntilAsync(() => Task.FromResult(StoresLedBy(second) + StoresLedBy(third) == 2));

        all[0].LeaderPriority = 255;
        await using var favourite = await SynodNode.StartAsync(all[0]);

        await Waiting.UntilAsync(() => Task.FromResult(StoresLedBy(favourite) == 2));

        static int StoresLedBy(SynodNode node) =>
            new[] { node.Host!.Store, node.Host.Group("counter") }.Count(log => log.Status.Leader == log.Status.Self);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(256)]
    public async Task A_priority_out_of_range_is_named(int priority)
    {
        var options = Alone();
        options.LeaderPriority = priority;
        await AssertRefusedAsync(options, "LeaderPriority is out of range");
    }

    [Fact]
    public async Task A_node_without_a_quorum_names_the_missing_members()
    {
        var options = Three()[0];
        options.StartTimeout = TimeSpan.FromMilliseconds(200);
        await AssertRefusedAsync(
            options, $"n2 ({options.Members["n2"]}), n3 ({options.Members["n3"]}) cannot be reached");
    }

    [Fact]
    public async Task A_directory_in_use_is_named()
    {
        await using var node = await SynodNode.StartAsync(Alone());
        await AssertRefusedAsync(Alone(), $"{Alone().DataDirectory} is in use");
    }

    [Fact]
    public async Task A_port_in_use_is_named()
    {
        var options = Three()[0];
        using var taken = new TcpListener(IPAddress.Loopback, new Uri(options.Members["n1"]).Port);
        taken.Start();
        await AssertRefusedAsync(options, $"{options.Members["n1"]}: the address is in use");
    }

    [Fact]
    public async Task Wrong_members_are_named()
    {
        var options = Three()[0];
        options.Name = "n4";
        await AssertRefusedAsync(options, "n4 is not among the Members: n1, n2, n3");
        options.Name = new SynodNodeOptions().Name;
        await AssertRefusedAsync(options, "is not set (Synod:Name). It must be one of the Members: n1, n2, n3");
        options = Three()[0];
        options.Members["n2"] = options.Members["n1"];
        await AssertRefusedAsync(options, "the members n1 and n2 have the same URL");
        options.Members["n2"] = "10.0.0.2";
        await AssertRefusedAsync(options, "Members: n2: \"10.0.0.2\" is not a URL");
    }

    [Fact]
    public async Task State_machines_with_the_same_name_are_named()
    {
        var options = Alone();
        options.AddStateMachine<Counter>("counter").AddStateMachine<Counter>("counter");
        await AssertRefusedAsync(options, "the groups counter (1) and counter (2) need different names");
    }

    [Fact]
    public async Task A_node_that_is_disposed_under_load_ends_every_call()
    {
        var node = await SynodNode.StartAsync(Alone().AddStateMachine<Counter>("counter"));
        var counter = node.StateMachine<Counter>("counter");
        var done = 0;
        var calls = Enumerable.Range(0, 64).Select(i => Task.Run(async () =>
        {
            while (true)
            {
                var change = i % 2 == 0 ? node.Keys.PutAsync($"key{i}", "value") : counter.ExecuteAsync(Counter.Add(1));
                if (await Failing.FailureOfAsync(change) is not null)
                {
                    return;
                }
                Interlocked.Increment(ref done);
            }
        })).ToList();
        await Waiting.UntilAsync(() => Task.FromResult(done > 500));
        await node.DisposeAsync();
        foreach (var call in calls)
        {
            try
            {
                await call.WaitAsync(Waiting.Deadline);
            }
            catch (ObjectDisposedException)
            {
                // Calls after the end of the client.
            }
        }
    }

    [Fact]
    public async Task A_cancelled_call_ends_at_once()
    {
        await using var node = await SynodNode.StartAsync(Alone());
        using var cancelled = new CancellationTokenSource();
        await using var held = await node.Locks.AcquireAsync("job");
        var waiting = node.Locks.AcquireAsync("job", cancelled.Token);
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => node.Keys.GetAsync("key", cancelled.Token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => node.Keys.PutAsync("key", "", cancelled.Token));
    }

    [Fact]
    public async Task A_new_order_of_state_machines_is_refused_and_harms_no_data()
    {
        await using (var node = await SynodNode.StartAsync(Alone().AddStateMachine<Counter>("old")))
        {
            (await node.StateMachine<Counter>("old").ExecuteAsync(Counter.Add(7))).EnsureDone();
        }
        await AssertRefusedAsync(
            Alone().AddStateMachine<Counter>("new").AddStateMachine<Counter>("old"),
            "old is number 2 now, but number 1 in");
        await using var next =
            await SynodNode.StartAsync(Alone().AddStateMachine<Counter>("old").AddStateMachine<Counter>("new"));
        Assert.Equal(7, await next.StateMachine<Counter>("old").ReadAsync(counter => counter.Total));
    }

    [Fact]
    public async Task A_node_that_cannot_join_names_its_options()
    {
        var options = Alone();
        options.Join = true;
        await AssertRefusedAsync(options, "only joins, but no cluster admits this node: Members names no other");
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task A_cluster_grows_refills_a_wiped_member_and_loses_its_founder()
    {
        var all = Three();
        foreach (var options in all)
        {
            options.AddStateMachine<Counter>("counter").Join = options.Name != "n1";
            options.RequestTimeout = options.StartTimeout = TimeSpan.FromMinutes(1);
        }
        all[0].Members.Remove("n2", out var second);
        all[0].Members.Remove("n3", out var third);
        await using var n1 = await SynodNode.StartAsync(all[0]);
        (await n1.StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(7))).EnsureDone();
        (await n1.Members.AddAsync("n2", second!)).EnsureDone();
        (await n1.Members.AddAsync("n2", second!)).EnsureDone();
        Assert.Equal("another member has this URL", await Failing.RefusedAsync(n1.Members.AddAsync("n3", second!)));
        await using var n2 = await SynodNode.StartAsync(all[1]);
        (await n2.Members.AddAsync("n3", third!)).EnsureDone();
        await using (var lost = await SynodNode.StartAsync(all[2]))
        {
            await AllVoteAsync(lost);
        }
        Directory.Delete(all[2].DataDirectory!, recursive: true);
        await using var n3 = await SynodNode.StartAsync(all[2]);
        await AllVoteAsync(n3);
        await Waiting.UntilAsync(async () => await Failing.FailureOfAsync(n2.Members.RemoveAsync("n1")) is null);
        await Waiting.UntilAsync(
            () => Task.FromResult(n1.Problem?.Contains("Members.AddAsync", StringComparison.Ordinal) == true));
        await Failing.RefusedAsync(n1.StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(1)));
        Assert.Equal(["n2", "n3"], (await n3.Members.ListAsync()).Select(member => member.Name));
        Assert.Equal(7, await n3.StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_founder_that_meets_its_real_cluster_stops_its_state_machines_too()
    {
        var all = Three();
        foreach (var options in all)
        {
            options.AddStateMachine<Counter>("counter").Join = options.Name != "n1";
            options.Members.Remove("n3");
            options.RequestTimeout = options.StartTimeout = TimeSpan.FromMinutes(1);
        }
        all[0].Members.Remove("n2", out var second);
        await using (var founder = await SynodNode.StartAsync(all[0]))
        {
            (await founder.Members.AddAsync("n2", second!)).EnsureDone();
            await using var added = await SynodNode.StartAsync(all[1]);
            await AllVoteAsync(added);
        }
        Directory.Delete(all[0].DataDirectory!, recursive: true);
        await using var wiped = await SynodNode.StartAsync(all[0]);
        var counter = wiped.StateMachine<Counter>("counter");
        (await counter.ExecuteAsync(Counter.Add(1))).EnsureDone();

        await using var member = new SynodNode(all[1], null);
        await member.OpenAsync(Waiting.Deadline);

        await Waiting.UntilAsync(() => Task.FromResult(wiped.Problem?.Contains("has stopped") == true));
        await Failing.RefusedAsync(counter.ExecuteAsync(Counter.Add(1)));
    }

    private static Task AllVoteAsync(SynodNode node) => Waiting.UntilAsync(
        async () => (await node.Members.ListAsync()).All(member => member.IsVoter) && node.StateMachineProblem is null);

    private static async Task AssertRefusedAsync(SynodNodeOptions options, string reason)
    {
        var error = await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(options));
        Assert.DoesNotContain('\n', error.Message);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private static (int, int, int, int, GCLatencyMode, bool) SettingsOfProcess()
    {
        ThreadPool.GetMinThreads(out var workersMin, out var portsMin);
        ThreadPool.GetMaxThreads(out var workersMax, out var portsMax);
        return (workersMin, portsMin, workersMax, portsMax, GCSettings.LatencyMode, GCSettings.IsServerGC);
    }

    private SynodNodeOptions Alone() => new() { DataDirectory = Path.Combine(_directory.FullName, "alone") };

    private SynodNodeOptions[] Three()
    {
        var members = Enumerable.Range(1, 3).ToDictionary(i => $"n{i}", _ => $"http://127.0.0.1:{TestPorts.Take()}");
        return [.. members.Keys.Select(name =>
        {
            var options = new SynodNodeOptions
            {
                Name = name,
                DataDirectory = Path.Combine(_directory.FullName, name),
            };
            foreach (var (member, url) in members)
            {
                options.Members.Add(member, url);
            }
            return options;
        })];
    }
}
