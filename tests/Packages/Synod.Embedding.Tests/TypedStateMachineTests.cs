using Synod.Client;
using Synod.Contracts.Typed;
using Synod.Engine.Requests;
using Synod.TypedState.Commands;

namespace Synod.Embedding.Tests;

/// <summary>Typed state machines in a cluster.</summary>
public sealed class TypedStateMachineTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        configure: static options => options.AddStateMachine<Shop>("shop").AddStateMachine<Inventory>("inventory")
            .RequestTimeout = TimeSpan.FromMinutes(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Three_instances_reserve_no_more_than_the_stock()
    {
        Replicated<Inventory> At(int i) => _cluster.Nodes[i % 3].StateMachine<Inventory>("inventory");
        Assert.Equal(100, await At(0).ExecuteAsync(new Restock("pen", 100)));
        var answers = await Task.WhenAll(
            Enumerable.Range(0, 300).Select(i => At(i).ExecuteAsync(new Reserve($"{i}", "pen", 3))));
        Assert.Equal(33, answers.Count(static isReserved => isReserved));
        Assert.True(await At(1).ExecuteAsync(new Cancel($"{Array.IndexOf(answers, true)}")));
        await _cluster.RestartAsync(0);
        Assert.Equal((4, 32), await At(0).ReadAsync(state => (state.Stock["pen"], state.Orders.Count)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_command_counts_once_while_instances_restart()
    {
        var (sent, isRestarting) = (0, true);
        var clients = Enumerable.Range(0, 6).Select(client => Task.Run(async () =>
        {
            List<long> answers = [];
            while (Volatile.Read(ref isRestarting) || answers.Count < 20)
            {
                answers.Add(await CountAsync(client, $"{Interlocked.Increment(ref sent)}"));
            }
            return answers;
        })).ToList();
        for (var node = 0; node < 3; node++)
        {
            var before = Volatile.Read(ref sent);
            await Waiting.UntilAsync(() => Task.FromResult(Volatile.Read(ref sent) > before + 30));
            await _cluster.RestartAsync(node);
        }
        Volatile.Write(ref isRestarting, false);
        var all = (await Task.WhenAll(clients)).SelectMany(static answers => answers).Order();
        Assert.Equal(Enumerable.Range(1, sent).Select(static i => (long)i), all);

        async Task<long> CountAsync(int node, string id)
        {
            for (var deadline = Waiting.Deadline; ; node++)
            {
                try
                {
                    return await ShopAt(node).ExecuteAsync(new Count(), id, deadline);
                }
                catch (SynodException)
                {
                    // The node has stopped, before or after the commit. The next one gets the same request id.
                }
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_slow_command_does_not_starve_beside_a_busy_instance()
    {
        var runs = 0;
        await ShopAt(1).ExecuteAsync(new Count());
        var slow = ShopAt(0).ExecuteAsync(new Do(state =>
        {
            Thread.Sleep(1000); // The duration of Apply is the input of this test; it waits for nothing.
            return ++runs <= 12 ? ++state.Total.Value : throw new InvalidOperationException("It starves.");
        }));
        while (!slow.IsCompleted)
        {
            await ShopAt(1).ExecuteAsync(new Count());
        }
        await slow;
    }

    [Fact]
    public async Task A_request_id_gets_the_first_answer_and_belongs_to_one_command()
    {
        Assert.Equal(1, await ShopAt(0).ExecuteAsync(new Count(), "first"));
        Assert.Equal(2, await ShopAt(0).ExecuteAsync(new Count()));
        Assert.Equal(1, await ShopAt(1).ExecuteAsync(new Count(), "first"));
        await Assert.ThrowsAsync<RequestIdReusedException>(() => ShopAt(2).ExecuteAsync(new Count(5), "first"));
        Assert.Equal(2, await ShopAt(2).ReadAsync(state => state.Total.Value));
    }

    [Fact]
    public async Task Only_the_caller_runs_a_command_so_random_values_and_exceptions_harm_no_replica()
    {
        var runs = 0;
        var id = await ShopAt(0).ExecuteAsync(new Do(state => state.Texts["id"] = $"{Guid.NewGuid()} {++runs}"));
        var runsOfCaller = runs; // The other instances register at their start, which can be a conflict.
        await Assert.ThrowsAsync<KeyNotFoundException>(
            () => ShopAt(1).ExecuteAsync(
                new Do(state => state.Texts["id"] = state.Texts[$"{++state.Total.Value}"])));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ShopAt(1).ExecuteAsync(Counter.Add(1)));
        await _cluster.RestartAsync(0);
        for (var node = 0; node < 3; node++)
        {
            Assert.Equal(((string)id!, 0L), await ShopAt(node).ReadAsync(s => (s.Texts["id"], s.Total.Value)));
        }
        Assert.Equal(runsOfCaller, runs);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Commands_that_exceed_one_transaction_together_are_all_applied()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(
            i => ShopAt(0).ExecuteAsync(new Do(state => state.Texts[$"{i}"] = new string('x', 600_000)))));
        Assert.Equal(8, await ShopAt(1).ReadAsync(state => state.Texts.Count));
    }

    [Fact]
    public async Task A_command_whose_caller_has_left_before_it_was_sent_is_not_applied()
    {
        using var leaving = new CancellationTokenSource();
        using var hasLeft = new ManualResetEventSlim();
        var abandoned = ShopAt(0).ExecuteAsync(
            new Do(state =>
            {
                _ = leaving.CancelAsync();
                hasLeft.Wait(Waiting.Deadline);
                return state.Total.Value = 100;
            }),
            leaving.Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        hasLeft.Set();
        Assert.Equal(1, await ShopAt(0).ExecuteAsync(new Count()));
    }

    /// <summary>A letter for each send: Applied but timed out, Timed out only, Forgotten, Refused, Normal.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("AN", "1", 1)]
    [InlineData("TAAN", "1", 1)]
    [InlineData("FN", "1", 1)]
    [InlineData("R", "not done", 0)]
    [InlineData("AF", "unknown", 1)]
    [InlineData("AR", "unknown", 1)]
    public async Task A_lost_answer_is_asked_for_again_and_never_reported_as_not_done(
        string sends, string answer, long total)
    {
        var (shop, rest) = (ShopAt(0), new Queue<char>(sends));
        // A registration can have priority, and the conflict would take a further send.
        await Task.WhenAll(_cluster.Nodes.Select(static node => node.States["shop"].Upkeep.Checked))
            .WaitAsync(Waiting.Deadline);
        var typed = _cluster.Nodes[0].States["shop"];
        var writer = new TypedWriter(typed, SendAsync, Timeout.InfiniteTimeSpan);
        try
        {
            var command = new StoredCommand<Shop>(new Shop().Json, new Count(), null);
            Assert.Equal(answer, $"{await writer.ExecuteAsync(command, null, Waiting.Deadline)}");
        }
        catch (SynodException e)
        {
            Assert.Equal(answer, e.IsOutcomeUnknown ? "unknown" : "not done");
        }
        Assert.Empty(rest);
        Assert.Equal(total, await shop.ReadAsync(state => state.Total.Value));

        async Task<(bool, Failure?)> SendAsync(byte[] transaction, ClientCommandId id)
        {
            var send = rest.Dequeue();
            var result = send is 'T' or 'R' ? default
                : await typed.Requests.CommitAsync(
                    transaction, send == 'F' ? id with { Session = ~id.Session } : id);
            return send is 'A' or 'T' ? (false, Failure.TimedOut) : send == 'R' ? (false, Failure.NoSpace) : result;
        }
    }

    private Replicated<Shop> ShopAt(int node) => _cluster.Nodes[node % 3].StateMachine<Shop>("shop");
}
