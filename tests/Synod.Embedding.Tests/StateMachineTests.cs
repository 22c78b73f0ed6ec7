using System.Buffers.Binary;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>State machines of an application.</summary>
public sealed class StateMachineTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        configure: static options => options.AddStateMachine<Counter>("counter").AddStateMachine<Counter>("other"));

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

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
        Assert.IsNotType<Done>(await counter.ExecuteAsync(Counter.Add(-1), Waiting.Deadline));
        var refused = Assert.IsType<NotDone>(await counter.ExecuteAsync(Counter.Add(1), Waiting.Deadline));
        Assert.Contains("the state machine counter has stopped", refused.Reason, StringComparison.Ordinal);
        Assert.Contains("a bug of the application", refused.Reason, StringComparison.Ordinal);
        (await cluster.Nodes[0].StateMachine<Counter>("other").ExecuteAsync(Counter.Add(1))).EnsureDone();
        (await cluster.Nodes[0].Keys.PutAsync("key", "value")).EnsureDone();
    }

    [Fact]
    public async Task An_applied_command_without_an_answer_is_not_reported_as_not_done()
    {
        var counter = _cluster.Nodes[0].StateMachine<Counter>("counter");
        Assert.IsType<OutcomeUnknown>(await counter.ExecuteAsync(Counter.Add(Counter.Unencodable)));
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
    public async Task A_member_with_another_order_of_state_machines_does_not_mix_them_up()
    {
        await using var cluster = await SynodTestCluster.StartAsync(configure: static options =>
        {
            string[] names = options.Name == "n3" ? ["other", "counter"] : ["counter", "other"];
            options.AddStateMachine<Counter>(names[0]).AddStateMachine<Counter>(names[1]);
            options.RequestTimeout = TimeSpan.FromSeconds(2);
        });
        Assert.IsNotType<Done>(await cluster.Nodes[2].StateMachine<Counter>("other").ExecuteAsync(Counter.Add(1)));
    }

    [Fact]
    public void An_unknown_state_machine_is_one_line() => Assert.Contains(
        "The node has no state machine typo", Assert.Throws<ArgumentException>(
            () => _cluster.Nodes[0].StateMachine<Counter>("typo")).Message, StringComparison.Ordinal);
}
