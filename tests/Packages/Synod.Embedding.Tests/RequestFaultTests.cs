using Grpc.Core;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Requests and watches at servers that hang or refuse.</summary>
public sealed class RequestFaultTests : FaultyClientTests
{
    [Fact]
    public async Task The_change_after_an_unknown_outcome_goes_to_another_server()
    {
        var client = Connect(call => call.Server == "a"
            ? call.FailAsync(StatusCode.Unavailable, "etcdserver: request timed out")
            : call.PassAsync());
        await Failing.UnknownAsync(client.Keys.PutAsync("key", "1"));
        Assert.Null(await Healthy.Keys.GetAsync("key"));
        Assert.IsType<Done>(await client.Keys.PutAsync("key", "2"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lock_is_acquired_although_the_first_server_hangs()
    {
        var client = Connect(call => call.Server == "a" ? call.HangAsync() : call.PassAsync(), timeoutSeconds: 9);
        await using var held = await client.Locks.AcquireAsync("job");
        Assert.Null(await Healthy.Locks.TryAcquireAsync("job"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_only_server_gets_the_whole_time_of_a_read()
    {
        var client = Connect(call => call.PassAfterAsync(Task.Delay(3200)), timeoutSeconds: 9, servers: "a");
        Assert.Null(await client.Keys.GetAsync("key"));
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "etcdserver: this member is not part of a cluster: its first start waits")]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: too many open calls on this member; use another one")]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: too many requests")]
    public async Task A_change_that_one_server_cannot_take_goes_to_the_next(StatusCode status, string message)
    {
        var client = Connect(call => call.Server == "a" ? call.FailAsync(status, message) : call.PassAsync());
        Assert.IsType<Done>(await client.Keys.PutAsync("key", "1", Waiting.Deadline));
    }

    [Fact]
    public async Task A_change_whose_answer_was_too_large_is_not_reported_as_not_done()
    {
        var client = Connect(call => call.FailAsync(
            StatusCode.ResourceExhausted, "etcdserver: the request was carried out, but its answer is too large"));
        await Failing.UnknownAsync(client.Keys.PutAsync("key", "1"));
    }

    [Fact]
    public async Task A_change_that_fills_etcd_is_not_reported_as_not_done()
    {
        var client = Connect(async call =>
        {
            await call.PassAsync();
            return await call.FailAsync(StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded");
        });
        await Failing.UnknownAsync(client.Keys.PutAsync("key", "1"));
    }

    [Fact]
    public async Task A_watch_that_the_server_refuses_fails_with_the_reason()
    {
        var changes = Healthy.Keys.WatchAsync(KeyRange.Between("b", "a"), 0, Waiting.Deadline);
        var error = await Assert.ThrowsAsync<SynodException>(async () => await changes.FirstAsync());
        Assert.Contains("range is empty", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiting_for_locks_leaders_and_members_survives_a_compaction()
    {
        var (compacted, watches) = (new TaskCompletionSource(), 0);
        var client = Connect(call => call.Method == "Watch" && Interlocked.Increment(ref watches) > 0
            ? call.PassAfterAsync(compacted.Task)
            : call.PassAsync());
        var held = await Healthy.Locks.AcquireAsync("job");
        var locking = client.Locks.AcquireAsync("job", Waiting.Deadline);
        var leader = client.Elections.ObserveAsync("primary", Waiting.Deadline).FirstAsync().AsTask();
        var members = client.Groups.ObserveAsync("web", Waiting.Deadline).FirstAsync(all => all.Count > 0).AsTask();
        await Waiting.UntilAsync(() => Task.FromResult(watches == 3));
        await held.DisposeAsync();
        await Healthy.Elections.CampaignAsync("primary", "a");
        await Healthy.Groups.JoinAsync("web", "n1", "");
        await CompactAsync();
        compacted.SetResult();
        Assert.Equal("job", (await locking).Name);
        Assert.Equal("a", (await leader).Value.ToString());
        Assert.Equal("n1", Assert.Single(await members).Key);
    }

    [Fact]
    public async Task A_watch_that_would_miss_changes_fails()
    {
        await CompactAsync();
        var changes = Healthy.Keys.WatchAsync(KeyRange.All, 1, Waiting.Deadline);
        var error = await Assert.ThrowsAsync<SynodException>(async () => await changes.FirstAsync());
        Assert.Contains("read the keys again", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disposal_ends_every_wait_with_the_same_error_and_leaves_a_sent_change_unknown()
    {
        var (watches, puts) = (0, 0);
        var client = Connect(call =>
        {
            Interlocked.Add(ref watches, call.Method == "Watch" ? 1 : 0);
            return call.Method == "Put" && Interlocked.Increment(ref puts) > 0 ? call.HangAsync() : call.PassAsync();
        });
        await Healthy.Locks.AcquireAsync("job");
        var change = client.Keys.PutAsync("key", "1");
        Task[] waits =
        [
            client.Locks.AcquireAsync("job"), client.Barriers.ArriveAsync("start", 2),
            client.Keys.WatchAsync("key").FirstAsync().AsTask(),
        ];
        await Waiting.UntilAsync(() => Task.FromResult(watches == 3 && puts == 1));
        await client.DisposeAsync();
        await Failing.UnknownAsync(change);
        foreach (var wait in waits.Append(client.Keys.GetAsync("key")))
        {
            var error = await Assert.ThrowsAsync<ObjectDisposedException>(() => wait.WaitAsync(Waiting.Deadline));
            Assert.Equal(typeof(SynodClient).FullName, error.ObjectName);
        }
    }
}
