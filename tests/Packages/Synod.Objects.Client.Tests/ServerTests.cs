using System.Diagnostics;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Client.Tests;

public sealed class ServerTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private static readonly ObjectStoreOptions Impatient = new() { Timeout = TimeSpan.FromMilliseconds(300) };

    private sealed class Counter
    {
        public int Value { get; set; }

        public Ref<Counter>? Next { get; set; }

        public Ref<Counter>? Other { get; set; }
    }

    private static Task<int> ReadAsync(ObjectStore<Counter> store) =>
        store.ReadAsync(counter => Task.FromResult(counter.Value));

    private static Task<int> CountAsync(ObjectStore<Counter> store) =>
        store.WriteAsync(counter => Task.FromResult(++counter.Value));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_store_uses_the_servers_that_it_can_reach()
    {
        var storage = server.NewDatabase();
        await using var first = ObjectStore.Connect<Counter>($"zeo://127.0.0.1:1,{server.Address}", storage);
        await using var second = ObjectStore.Connect<Counter>(server.Address, storage);
        Assert.Equal(1, await CountAsync(first));
        Assert.Equal(1, await ReadAsync(first));
        Assert.Equal(2, await CountAsync(second));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(each => CountAsync(each % 2 == 0 ? first : second)));
        Assert.Equal(22, await ReadAsync(second));
        await second.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => ReadAsync(second));
    }

    [Fact]
    public async Task A_connection_that_opens_after_its_store_was_disposed_is_closed()
    {
        var disposed = new TaskCompletionSource();
        var delaying = new DelayingServer(server.Server) { Delay = _ => disposed.Task };
        var store = ObjectStore.Open<Counter>([delaying], server.NewDatabase(), null);
        var reading = ReadAsync(store);
        await store.DisposeAsync();
        disposed.SetResult();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);
        Assert.False(((Stream)delaying.First!.Owner!).CanRead);
    }

    [Fact]
    public async Task An_object_is_loaded_again_only_after_a_change()
    {
        var (breaking, storage) = (new BreakingServer(server.Server), server.NewDatabase());
        var channel = new RemoteChannel(new ServerList([breaking], storage, new()), new());
        await using var store = new ObjectStore<Counter>(channel, new());
        await using var other = ObjectStore.Connect<Counter>(server.Address, storage);
        await store.WriteAsync(counter => Task.FromResult(counter.Next = new Counter { Value = 5 }));
        async Task<int> SumAsync() => await store.ReadAsync(
            async counter => counter.Value + (await counter.Next!.LoadAsync()).Value);
        Assert.Equal(5, await SumAsync());
        var loads = breaking.Loads;
        Assert.Equal(5, await SumAsync());
        Assert.Equal(loads, breaking.Loads);
        var snapshot = await channel.GetSnapshotAsync(isNewest: false, CancellationToken.None);
        await CountAsync(other);
        var patience = Stopwatch.StartNew();
        // The wait reads no object, because a transaction that overlaps the report would load the old record too.
        while (await channel.GetSnapshotAsync(isNewest: false, CancellationToken.None) == snapshot)
        {
            Assert.True(patience.Elapsed < TimeSpan.FromSeconds(20), "the change of the other store was not reported");
            await Task.Yield();
        }
        Assert.Equal(6, await SumAsync());
        Assert.Equal(loads + 1, breaking.Loads);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("loadBefore", false)]
    [InlineData("vote", false)]
    [InlineData("vote", true)]
    [InlineData("tpc_finish", false)]
    [InlineData("tpc_finish", true)]
    public async Task A_transaction_runs_once_although_its_connection_breaks(string method, bool isDelivered)
    {
        var breaking = new BreakingServer(server.Server);
        await using var store = ObjectStore.Open<Counter>([breaking], server.NewDatabase(), null);
        await CountAsync(store);
        (breaking.BreakAt, breaking.IsDelivered) = (method, isDelivered);
        var runs = 0;
        await store.WriteAsync(counter => Task.FromResult((counter.Value++, runs++)));
        Assert.Null(breaking.BreakAt);
        Assert.Equal((2, 1), (await ReadAsync(store), runs));
    }

    [Fact]
    public async Task A_silent_server_is_given_up()
    {
        var breaking = new BreakingServer(server.Server) { IsSilent = true };
        await using var store = ObjectStore.Open<Counter>(
            [breaking], server.NewDatabase(), new() { Timeout = TimeSpan.FromSeconds(6) });
        await CountAsync(store);
        breaking.BreakAt = "vote";
        Assert.Equal(2, await CountAsync(store));
        Assert.Null(breaking.BreakAt);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task If_nobody_can_say_whether_a_transaction_was_committed_the_caller_learns_it()
    {
        var breaking = new BreakingServer(server.Server) { StaysAway = true, BreakAt = "tpc_finish" };
        var storage = server.NewDatabase();
        // The calls before the break must succeed within this time, also on a busy machine.
        await using var store = ObjectStore.Open<Counter>(
            [breaking], storage, new() { Timeout = TimeSpan.FromSeconds(6) });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => CountAsync(store));
        await using var other = ObjectStore.Open<Counter>([breaking], storage, Impatient);
        var failed = await Assert.ThrowsAsync<ObjectStoreException>(() => ReadAsync(other));
        Assert.Contains("stays away", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_that_the_servers_do_not_have_is_refused()
    {
        await using var store = ObjectStore.Connect<Counter>(server.Address, "nothing");
        var refused = await Assert.ThrowsAnyAsync<ObjectStoreException>(() => ReadAsync(store));
        Assert.Contains("unknown storage: nothing", refused.Message, StringComparison.Ordinal);
        Assert.Throws<FormatException>(() => ObjectStore.Connect<Counter>("zeo://nowhere"));
    }

    [Fact]
    public async Task A_transaction_runs_again_if_a_pack_removes_an_object_that_it_links()
    {
        await using var store = ObjectStore.Connect<Counter>(server.Address, server.NewDatabase());
        await store.WriteAsync(root => Task.FromResult(root.Next = new Counter { Next = new Counter() }));
        var runs = 0;
        await store.WriteAsync(async root =>
        {
            root.Other = (await root.Next!.LoadAsync()).Next;
            if (runs++ == 0)
            {
                await store.WriteAsync(async other => (await other.Next!.LoadAsync()).Next = null);
                await store.PackAsync(TimeSpan.Zero);
            }
        });
        Assert.Equal(2, runs);
        Assert.Null(await store.ReadAsync(root => Task.FromResult(root.Other)));
    }

    [Fact]
    public async Task A_lost_commit_is_unknown_if_the_history_does_not_reach_back_to_it()
    {
        var storage = server.NewDatabase();
        await using var store = ObjectStore.Connect<Counter>(server.Address, storage);
        await CountAsync(store);
        var lost = new LostCommit(
            new ServerList([server.Server], storage, new()), TimeSpan.Zero, "id", new(0, 1, default));
        await Assert.ThrowsAsync<ObjectStoreException>(lost.FindAsync);
    }

    [Fact]
    public async Task A_store_reads_its_own_commit_through_a_connection_that_was_opened_meanwhile()
    {
        var delaying = new DelayingServer(server.Server);
        (await delaying.ConnectAsync(default)).Owner!.Dispose(); // As after a slow start of the server.
        await using var store = ObjectStore.Open<Counter>([delaying], server.NewDatabase(), null);
        await CountAsync(store);
        TaskCompletionSource registered = new(), committed = new(), asked = new();
        Task Delay(string text)
        {
            if (text.Contains(".reply", StringComparison.Ordinal) && registered.TrySetResult())
            {
                return committed.Task;
            }
            if (text.Contains("ping", StringComparison.Ordinal)
                || text.Contains("loadBefore", StringComparison.Ordinal))
            {
                asked.TrySetResult();
            }
            return text.Contains("invalidateTransaction", StringComparison.Ordinal) ? asked.Task : Task.CompletedTask;
        }
        var reading = Task.CompletedTask;
        await store.WriteAsync(async counter =>
        {
            counter.Value++;
            delaying.Delay = Delay;
            delaying.Reading!.Owner!.Dispose();
            while (!registered.Task.IsCompleted)
            {
                await Task.Yield();
                reading = ReadAsync(store);
                await Task.WhenAny(reading, registered.Task).Unwrap();
            }
        });
        var value = ReadAsync(store);
        committed.SetResult();
        Assert.Equal(2, await value);
        await reading;
    }
}
