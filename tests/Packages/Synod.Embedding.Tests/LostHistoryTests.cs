using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Clients that wait while the store compacts its history or loses it.</summary>
public sealed class LostHistoryTests : FaultyClientTests
{
    [Theory]
    [InlineData("Range", true)]
    [InlineData("Range", false)]
    [InlineData("Watch", true)]
    [InlineData("Watch", false)]
    public async Task A_barrier_survives_a_compaction(string heldMethod, bool otherLeavesFirst)
    {
        var (isHeld, compacted) = (new TaskCompletionSource(), new TaskCompletionSource());
        var client = Connect(call => call.Method == heldMethod && isHeld.TrySetResult()
            ? call.PassAfterAsync(compacted.Task)
            : call.PassAsync());
        var waiting = client.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        await isHeld.Task.WaitAsync(Waiting.Deadline);
        if (otherLeavesFirst)
        {
            await Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
            await KeysAsync("start/", 1);
        }
        await CompactAsync();
        compacted.SetResult();
        if (!otherLeavesFirst)
        {
            await Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        }
        await waiting;
        await KeysAsync("start/", 0);
    }

    [Fact]
    public async Task The_last_participant_passes_although_the_others_have_left_before_a_compaction()
    {
        var compacted = new TaskCompletionSource();
        var client = Connect(call => call.Method == "Range" ? call.PassAfterAsync(compacted.Task) : call.PassAsync());
        var first = Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        await KeysAsync("start/", 1);
        var last = client.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        await first;
        await KeysAsync("start/", 1);
        await CompactAsync();
        compacted.SetResult();
        await last;
    }

    [Fact]
    public async Task After_a_wipe_a_watch_fails_and_an_observer_reads_again()
    {
        var client = Connect(call => call.PassAsync());
        await CompactAsync();
        var written = (await Healthy.Keys.PutAsync("key", "1")).EnsureDone().Revision;
        await using var changes = client.Keys.WatchAsync("key", written, Waiting.Deadline).GetAsyncEnumerator();
        await using var members = client.Groups.ObserveAsync("web", Waiting.Deadline).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync() && await members.MoveNextAsync());
        await WipeAsync();
        await Healthy.Groups.JoinAsync("web", "n1", "");
        var error = await Assert.ThrowsAsync<SynodException>(async () => await changes.MoveNextAsync());
        Assert.Contains("wiped or restored", error.Message, StringComparison.Ordinal);
        Assert.True(await members.MoveNextAsync());
        Assert.Equal("n1", Assert.Single(members.Current).Key);
    }

    [Fact]
    public async Task A_watch_notices_a_wipe_although_the_new_store_has_passed_its_revision()
    {
        var reachable = Task.CompletedTask;
        var client = Connect(call => call.PassAfterAsync(reachable));
        var written = (await Healthy.Keys.PutAsync("key", "old")).EnsureDone().Revision;
        await using var changes = client.Keys.WatchAsync("key", written, Waiting.Deadline).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        var refilled = new TaskCompletionSource();
        reachable = refilled.Task;
        await WipeAsync();
        foreach (var value in (string[])["missed", "seen"])
        {
            (await Healthy.Keys.PutAsync("key", value)).EnsureDone();
        }
        refilled.SetResult();
        var error = await Assert.ThrowsAsync<SynodException>(async () => await changes.MoveNextAsync());
        Assert.Contains("wiped or restored", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_only_lags_behind_does_not_end_a_watch()
    {
        var start = (await Healthy.Keys.PutAsync("key", "1")).EnsureDone().Revision;
        var client = Connect(async call =>
        {
            if (call.Method == "Range")
            {
                await Healthy.Keys.PutAsync("key", "2");
                await Healthy.Keys.PutAsync("key", "3");
            }
            return await call.PassAsync();
        });
        var change = await client.Keys.WatchAsync("key", start + 2, Waiting.Deadline).FirstAsync();
        Assert.Equal("3", change.Entry!.Value.ToString());
    }
}
