using System.Globalization;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.Embedding.Tests;

/// <summary>Locks, groups and barriers among other keys, and the ways in which an ownership ends.</summary>
public sealed class OwnershipTests : FaultyClientTests
{
    [Fact]
    public async Task A_holder_whose_key_is_deleted_learns_it_and_keeps_its_other_locks()
    {
        var (held, other) = (await Healthy.Locks.AcquireAsync("orders/42"), await Healthy.Locks.AcquireAsync("job"));
        Assert.False(held.Lost.IsCancellationRequested);
        (await Healthy.Keys.DeleteAsync(KeyRange.Prefix("orders/").WithLocks())).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(held.Lost.IsCancellationRequested));
        Assert.False(other.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("reader")]
    [InlineData("semaphore")]
    [InlineData("leadership")]
    [InlineData("membership")]
    public async Task A_holder_learns_of_a_deletion_before_it_first_asks(string kind)
    {
        var held = kind switch
        {
            "lock" => await Healthy.Locks.AcquireAsync("job"),
            "leadership" => await Healthy.Elections.CampaignAsync("job", "n1"),
            "membership" => await Healthy.Groups.JoinAsync("job", "n1", ""),
            _ => (await Healthy.Queue.TryEnterAsync(
                "job", default, kind == "reader" ? OwnershipMode.Reader : new(2), TimeSpan.Zero, default))!,
        };
        (await Healthy.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks())).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(((Ownership)held).Place.Lost.IsCancellationRequested));
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_holder_learns_of_a_deletion_that_the_history_no_longer_has()
    {
        var compacted = new TaskCompletionSource();
        var client = Connect(call => call.Method == "Watch" ? call.PassAfterAsync(compacted.Task) : call.PassAsync());
        var lost = (await client.Locks.AcquireAsync("job")).Lost;
        (await Healthy.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks())).EnsureDone();
        await CompactAsync();
        compacted.SetResult();
        await Waiting.UntilAsync(() => Task.FromResult(lost.IsCancellationRequested));
    }

    [Fact]
    public async Task Unlocking_cancels_the_token_of_the_lock()
    {
        var held = await Healthy.Locks.AcquireAsync("job");
        await held.DisposeAsync();
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Data_below_the_name_of_a_lock_does_not_hold_it()
    {
        (await Healthy.Keys.PutAsync("orders/42/status", "paid")).EnsureDone();
        Assert.Null(await Healthy.Elections.GetLeaderAsync("orders/42"));
        Assert.NotNull(await Healthy.Locks.TryAcquireAsync("orders/42"));
    }

    [Fact]
    public async Task A_group_and_an_election_can_have_the_same_name()
    {
        await Healthy.Groups.JoinAsync("web", "n1", "");
        Assert.Null(await Healthy.Elections.GetLeaderAsync("web"));
        await Healthy.Elections.CampaignAsync("web", "n1", Waiting.Deadline);
        Assert.Equal("n1", Assert.Single(await Healthy.Groups.ListAsync("web")).Key);
    }

    [Theory]
    [InlineData("job/{0:x}", true)] // The Go client, and the lock service of a server.
    [InlineData("job/{0}", true)] // The elections of the Node.js client.
    [InlineData("job/progress", false)]
    public async Task A_key_with_a_lease_holds_a_lock_only_if_it_is_named_after_the_lease(string form, bool holds)
    {
        await using var lease = await Healthy.Leases.GrantAsync(TimeSpan.FromMinutes(5));
        var key = string.Format(CultureInfo.InvariantCulture, form, lease.Id);
        await Healthy.Keys.CommitAsync(new KeyTransaction().Put(KeyTransaction.PutOf(key, "", lease.Id)));
        Assert.Equal(holds, await Healthy.Locks.TryAcquireAsync("job") is null);
    }

    [Fact]
    public async Task A_name_that_ends_within_a_character_is_a_lock_like_others()
    {
        var name = "job \U0001F600"[..^1];
        Assert.NotNull(await Healthy.Locks.TryAcquireAsync(name));
        Assert.Null(await Healthy.Locks.TryAcquireAsync(name));
    }

    [Fact]
    public async Task The_longest_timeout_is_accepted() => Assert.NotNull(await Healthy.Queue.TryEnterAsync(
        "job", default, OwnershipMode.Exclusive, TimeSpan.MaxValue, Waiting.Deadline));

    [Fact]
    public async Task A_group_contains_neither_data_nor_the_members_of_groups_below_it()
    {
        (await Healthy.Keys.PutAsync("web/title", "Shop")).EnsureDone();
        await Healthy.Groups.JoinAsync("web/europe", "n2", "");
        await Healthy.Groups.JoinAsync("web", "n1", "");
        Assert.Equal("n1", Assert.Single(await Healthy.Groups.ListAsync("web")).Key);
    }

    [Fact]
    public async Task A_barrier_counts_only_its_own_participants()
    {
        (await Healthy.Keys.PutAsync("phase/title", "import")).EnsureDone();
        await Healthy.Locks.AcquireAsync("phase/1");
        var waits = new TaskCompletionSource();
        var client = Connect(
            call => call.Method == "Watch" && waits.TrySetResult() ? call.HangAsync() : call.PassAsync());
        Assert.Same(waits.Task, await Task.WhenAny(waits.Task, client.Barriers.ArriveAsync("phase", 2)));
    }

    [Fact]
    public async Task Only_the_present_holder_makes_a_change_that_requires_the_lock()
    {
        var old = await Healthy.Locks.AcquireAsync("job");
        (await Healthy.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks())).EnsureDone();
        var next = await Healthy.Locks.AcquireAsync("job");
        Assert.IsType<Done>(await Healthy.Keys.CommitAsync(new KeyTransaction().IfHeld(next).Put("key", "next")));
        await Assert.ThrowsAsync<LockLostException>(
            () => Healthy.Keys.CommitAsync(new KeyTransaction().IfHeld(old).Put("key", "old")));
    }

    [Fact]
    public async Task A_replaced_member_learns_it_and_does_not_remove_its_successor()
    {
        var old = await Healthy.Groups.JoinAsync("web", "n1", "old");
        await Healthy.Groups.JoinAsync("web", "n1", "new");
        await Waiting.UntilAsync(() => Task.FromResult(old.Lost.IsCancellationRequested));
        await old.DisposeAsync();
        Assert.Equal("new", Assert.Single(await Healthy.Groups.ListAsync("web")).Value.ToString());
    }
}
