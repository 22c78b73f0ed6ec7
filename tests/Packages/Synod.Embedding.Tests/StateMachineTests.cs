using System.Buffers.Binary;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>State machines of an application.</summary>
public sealed class StateMachineTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        configure: static options => options.AddStateMachine<Counter>("counter").AddStateMachine<Counter>("other")
            .RequestTimeout = TimeSpan.FromMinutes(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Every_member_has_the_state_of_all_commands()
    {
        var answers = new List<long>();
        for (var i = 0; i < 9; i++)
        {
            var done = (await _cluster.Nodes[i % 3].StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(i)))
                .EnsureDone();
            answers.Add(BinaryPrimitives.ReadInt64LittleEndian(done.Answer.Span));
        }
        Assert.Equal([0, 1, 3, 6, 10, 15, 21, 28, 36], answers);
        await _cluster.RestartAsync(0);
        foreach (var node in _cluster.Nodes)
        {
            Assert.Equal(36, await node.StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
            Assert.Equal(0, await node.StateMachine<Counter>("other").ReadAsync(counter => counter.Total));
        }
    }

    [Fact]
    public async Task A_state_machine_that_throws_stops_alone_and_its_callers_get_the_reason()
    {
        // Only a member that has applied the command knows the reason. Here it is the only member.
        await using var cluster = await SynodTestCluster.StartAsync(1, static options =>
            options.AddStateMachine<Counter>("counter").AddStateMachine<Counter>("other"));
        var counter = cluster.Nodes[0].StateMachine<Counter>("counter");
        await Assert.ThrowsAsync<SynodException>(() => counter.ExecuteAsync(Counter.Add(-1), Waiting.Deadline));
        var refused = await Failing.RefusedAsync(counter.ExecuteAsync(Counter.Add(1), Waiting.Deadline));
        Assert.Contains("the state machine counter has stopped", refused, StringComparison.Ordinal);
        Assert.Contains("a bug of the application", refused, StringComparison.Ordinal);
        (await cluster.Nodes[0].StateMachine<Counter>("other").ExecuteAsync(Counter.Add(1))).EnsureDone();
        (await cluster.Nodes[0].Keys.PutAsync("key", "value")).EnsureDone();
    }

    [Fact]
    public async Task An_applied_command_without_an_answer_is_not_reported_as_not_done()
    {
        var counter = _cluster.Nodes[0].StateMachine<Counter>("counter");
        await Failing.UnknownAsync(counter.ExecuteAsync(Counter.Add(Counter.Unencodable)));
        Assert.Equal(Counter.Unencodable, await counter.ReadAsync(state => state.Total));
    }

    [Fact]
    public async Task A_command_that_is_cancelled_before_the_call_is_not_applied()
    {
        var counter = _cluster.Nodes[0].StateMachine<Counter>("counter");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => counter.ExecuteAsync(Counter.Add(5), new CancellationToken(canceled: true)));
        (await counter.ExecuteAsync(Counter.Add(1))).EnsureDone();
        Assert.Equal(1, await counter.ReadAsync(state => state.Total));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_with_another_order_of_state_machines_is_told_so_and_can_correct_it()
    {
        var wrong = "n3";
        await using var cluster = await SynodTestCluster.StartAsync(configure: options =>
        {
            string[] names = options.Name == wrong ? ["other", "counter"] : ["counter", "other"];
            options.AddStateMachine<Counter>(names[0]).AddStateMachine<Counter>(names[1]);
            options.RequestTimeout = TimeSpan.FromSeconds(options.Name == wrong ? 1 : 60);
        });
        await Waiting.UntilAsync(() => Task.FromResult(
            cluster.Nodes[2].StateMachineProblem?.Contains("same order", StringComparison.Ordinal) == true));
        var refused = await Failing.RefusedAsync(
            cluster.Nodes[2].StateMachine<Counter>("other").ExecuteAsync(Counter.Add(1)));
        Assert.Contains("number 1 is other here, but counter on n", refused, StringComparison.Ordinal);
        wrong = "";
        await cluster.RestartAsync(2);
        (await cluster.Nodes[2].StateMachine<Counter>("other").ExecuteAsync(Counter.Add(2))).EnsureDone();
        Assert.Equal(2, await cluster.Nodes[0].StateMachine<Counter>("other").ReadAsync(state => state.Total));
    }

    [Fact]
    public async Task A_test_cluster_leaves_no_files_of_state_machines_for_the_next_test()
    {
        var path = "";
        var cluster = await SynodTestCluster.StartAsync(1, options => options.AddStateMachine("files", directory =>
        {
            File.WriteAllText(path = Path.Combine(directory, "state"), "");
            return new Counter();
        }));
        await cluster.DisposeAsync();
        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task Commands_of_extreme_lengths_stop_nothing()
    {
        foreach (var counter in _cluster.Nodes.Select(node => node.StateMachine<Counter>("counter")))
        {
            (await counter.ExecuteAsync(default)).EnsureDone();
            (await counter.ExecuteAsync(new byte[2 << 20])).EnsureDone();
            Assert.Equal(
                "the command is too long", await Failing.RefusedAsync(counter.ExecuteAsync(new byte[9 << 20])));
            (await counter.ExecuteAsync(Counter.Add(1))).EnsureDone();
        }
    }

    [Fact]
    public void A_state_machine_of_another_type_is_one_line() => Assert.Contains(
        "counter is a Counter, not a OrderedStore", Assert.Throws<ArgumentException>(
            () => _cluster.Nodes[0].StateMachine<KeyValue.OrderedStore>("counter")).Message, StringComparison.Ordinal);

    [Fact]
    public void An_unknown_state_machine_is_one_line() => Assert.Contains(
        "The node has no state machine typo", Assert.Throws<ArgumentException>(
            () => _cluster.Nodes[0].StateMachine<Counter>("typo")).Message, StringComparison.Ordinal);
}
