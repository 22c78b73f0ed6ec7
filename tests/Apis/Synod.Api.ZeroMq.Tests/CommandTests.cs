using Synod.Client.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>The commands, as docs/protocols/zeromq-clients.md describes them.</summary>
public sealed class CommandTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    [Fact]
    public async Task Keys_are_written_read_compared_and_deleted()
    {
        await using var client = server.Client();
        Assert.Null(await client.GetAsync("color"));
        var first = await client.PutAsync("color", "red");
        Assert.Equal(("red", first), await ReadAsync(client, "color"));
        Assert.Null(await client.CompareAndSetAsync("color", first - 1, "blue"));
        Assert.Null(await client.CompareAndSetAsync("color", 0, "blue"));
        var second = await client.CompareAndSetAsync("color", first, "green");
        Assert.Equal(("green", second), await ReadAsync(client, "color"));
        Assert.NotNull(await client.CompareAndSetAsync("new", 0, "x"));
        Assert.Equal("conflict", (await RefusalAsync(client, "delete", "color", first)).Reason);
        Assert.True(await client.DeleteAsync("color"));
        Assert.False(await client.DeleteAsync("color"));
        Assert.Null(await client.GetAsync("color"));
    }

    [Fact]
    public async Task A_list_has_pages_of_one_revision()
    {
        await using var client = server.Client();
        var count = (2 * ServerUnderTest.PageKeysMax) + 1;
        for (var i = 0; i < count; i++)
        {
            await client.PutAsync($"page/{i:000}", i);
        }
        var first = await client.CallAsync("list", ["page/"]);
        Assert.Equal("page/010", first[1].ToString());
        Assert.Equal(2 + (3 * ServerUnderTest.PageKeysMax), first.Count);
        await client.PutAsync("page/015", "later");
        await client.PutAsync("outside", "x");
        var second = await client.CallAsync("list", ["page/", first[1], "", first[0]]);
        Assert.Equal("15", second[2 + (3 * 5) + 1].ToString());
        var (_, keys) = await client.ListAsync("page/");
        Assert.Equal(count, keys.Count);
        Assert.Equal("later", keys[15].Value.Value.ToString());
        Assert.Equal(2 + 3, (await client.CallAsync("list", ["page/", "page/007", 1])).Count);
        Assert.Equal("page/000", (await client.CallAsync("list", ["page/", "a", 1]))[2].ToString());
    }

    [Fact]
    public async Task A_page_ends_before_it_is_too_large()
    {
        await using var client = server.Client();
        for (var i = 0; i < 4; i++)
        {
            await client.PutAsync($"large/{i}", new byte[6_000]);
        }
        Assert.Equal("large/1", (await client.CallAsync("list", ["large/"]))[1].ToString());
        Assert.Equal(4, (await client.ListAsync("large/")).Keys.Count);
    }

    [Fact]
    public async Task A_transaction_changes_all_keys_or_none()
    {
        await using var client = server.Client();
        var version = await client.PutAsync("from", "5");
        await client.CallAsync(
            "txn", ["check", "from", version, "check", "to", 0, "put", "from", "4", "", "put", "to", "1", ""]);
        Assert.Equal("conflict", (await RefusalAsync(client, "txn", "check", "to", 0, "delete", "from")).Reason);
        Assert.Equal("4", (await client.GetAsync("from"))!.Value.ToString());
        await client.CallAsync("txn", ["delete", "from", "delete", "to"]);
        Assert.Null(await client.GetAsync("to"));
    }

    [Fact]
    public async Task A_key_with_a_lease_ends_with_the_lease()
    {
        await using var client = server.Client();
        var lease = (await client.CallAsync("grant", [60]))[0];
        await client.CallAsync("put", ["member/1", "here", lease]);
        Assert.InRange((await client.CallAsync("keep", [lease]))[0].ToInt64(), 1, 60);
        await client.CallAsync("revoke", [lease]);
        Assert.Null(await client.GetAsync("member/1"));
        Assert.Equal("no-lease", (await RefusalAsync(client, "keep", lease)).Reason);
        Assert.Equal("no-lease", (await RefusalAsync(client, "put", "member/1", "x", lease)).Reason);
        Assert.Equal("no-lease", (await RefusalAsync(client, "lock", "member", lease)).Reason);
    }

    [Fact]
    public async Task A_lock_goes_to_the_clients_in_their_order_with_growing_tokens()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 3);
        var first = await client.CallAsync("lock", ["report", leases[0]]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "report", leases[1])).Reason);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "report", leases[2])).Reason);
        Assert.Equal(first[0].ToInt64(), (await client.CallAsync("lock", ["report", leases[0]]))[0].ToInt64());
        await client.CallAsync("unlock", ["report", leases[0]]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "report", leases[2])).Reason);
        var second = await client.CallAsync("lock", ["report", leases[1]]);
        Assert.True(second[0].ToInt64() > first[0].ToInt64());
        await client.CallAsync("revoke", [leases[1]]);
        Assert.True((await client.CallAsync("lock", ["report", leases[2]]))[0].ToInt64() > second[0].ToInt64());
    }

    [Fact]
    public async Task A_waiting_client_gets_the_lock_as_soon_as_it_is_free()
    {
        await using var holder = server.Client();
        await using var waiter = server.Client();
        var held = await ZeroMqLock.AcquireAsync(holder, "wake");
        var waiting = ZeroMqLock.AcquireAsync(waiter, "wake");
        while ((await holder.ListAsync("wake/")).Keys.Count < 2)
        {
        }
        Assert.False(waiting.IsCompleted);
        await held.DisposeAsync();
        await using var next = await waiting.WaitAsync(RawClient.Patience);
        Assert.True(next.FencingToken > held.FencingToken);
        Assert.False(next.Lost.IsCancellationRequested);
    }

    /// <summary>A slow server can carry out a request after the client has sent it to another one.</summary>
    [Fact]
    public async Task A_lock_request_that_arrives_again_after_the_unlock_does_not_take_the_lock()
    {
        using var client = await RawClient.ConnectAsync(server);
        var session = (await client.AskAsync("open", "", 1))[2];
        var lease = (await client.AskAsync("grant", session, 1, 60))[2];
        Assert.Equal("done", (await client.AskAsync("lock", session, 2, "late", lease))[1]);
        Assert.Equal("done", (await client.AskAsync("unlock", session, 3, "late", lease))[1]);
        Assert.Equal(["2", "not-done", "waiting"], (await client.AskAsync("lock", session, 2, "late", lease))[..3]);
        Assert.Equal("done", (await client.AskAsync("lock", session, 4, "late", lease))[1]);
        Assert.Equal("done", (await client.AskAsync("unlock", session, 3, "late", lease))[1]);
        Assert.Equal("late/", (await client.AskAsync("list", session, 5, "late/"))[4][..5]);
    }

    /// <summary>The second request finds the client in the queue, and must still be known when it arrives again.</summary>
    [Fact]
    public async Task A_repeated_lock_request_of_the_owner_does_not_take_the_lock_after_the_unlock()
    {
        using var client = await RawClient.ConnectAsync(server);
        var session = (await client.AskAsync("open", "", 1))[2];
        var lease = (await client.AskAsync("grant", session, 1, 60))[2];
        Assert.Equal("done", (await client.AskAsync("lock", session, 2, "again", lease))[1]);
        Assert.Equal("done", (await client.AskAsync("lock", session, 3, "again", lease))[1]);
        Assert.Equal("done", (await client.AskAsync("unlock", session, 4, "again", lease))[1]);
        Assert.Equal(["3", "not-done", "waiting"], (await client.AskAsync("lock", session, 3, "again", lease))[..3]);
    }

    [Fact]
    public async Task Shared_holders_exclude_later_exclusive_ones_and_wait_for_earlier_ones()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 4);
        await client.CallAsync("lock", ["file", leases[0], "shared"]);
        await client.CallAsync("lock", ["file", leases[1], "shared"]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "file", leases[2])).Reason);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "file", leases[3], "shared")).Reason);
        await client.CallAsync("unlock", ["file", leases[0]]);
        await client.CallAsync("unlock", ["file", leases[1]]);
        await client.CallAsync("lock", ["file", leases[2]]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "file", leases[3], "shared")).Reason);
        await client.CallAsync("unlock", ["file", leases[2]]);
        await client.CallAsync("lock", ["file", leases[3], "shared"]);
    }

    [Fact]
    public async Task A_shared_holder_does_not_become_exclusive()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 2);
        await client.CallAsync("lock", ["upgrade", leases[0], "shared"]);
        await client.CallAsync("lock", ["upgrade", leases[1], "shared"]);
        Assert.Equal("conflict", (await RefusalAsync(client, "lock", "upgrade", leases[0])).Reason);
        await client.CallAsync("unlock", ["upgrade", leases[0]]);
        await client.CallAsync("unlock", ["upgrade", leases[1]]);
        await client.CallAsync("lock", ["upgrade", leases[0]]);
        Assert.Equal("conflict", (await RefusalAsync(client, "lock", "upgrade", leases[0], "shared")).Reason);
    }

    [Fact]
    public async Task A_leader_does_not_own_a_name_together_with_a_shared_holder()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 2);
        await client.CallAsync("lock", ["chair", leases[0], "shared"]);
        await client.CallAsync("lock", ["chair", leases[1], "shared"]);
        Assert.Equal("conflict", (await RefusalAsync(client, "campaign", "chair", leases[0], "anna")).Reason);
        Assert.Equal("bad-request", (await RefusalAsync(client, "campaign", "free", leases[0], "shared")).Reason);
    }

    [Theory]
    [InlineData("1", "3")]
    [InlineData("shared", "3")]
    [InlineData("3", "1")]
    [InlineData("3", "shared")]
    public async Task A_lock_and_a_semaphore_of_one_name_exclude_each_other(string first, string second)
    {
        await using var client = server.Client();
        var (name, leases) = ($"mixed-{first}-{second}", await GrantAsync(client, 2));
        await client.CallAsync("lock", [name, leases[0], first]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", name, leases[1], second)).Reason);
        await client.CallAsync("unlock", [name, leases[0]]);
        await client.CallAsync("lock", [name, leases[1], second]);
    }

    [Fact]
    public async Task The_lowest_number_of_a_semaphore_counts()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 3);
        await client.CallAsync("lock", ["lowest", leases[0], 2]);
        await client.CallAsync("lock", ["lowest", leases[1], 5]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "lowest", leases[2], 5)).Reason);
        await client.CallAsync("unlock", ["lowest", leases[0]]);
        await client.CallAsync("lock", ["lowest", leases[2], 5]);
    }

    [Fact]
    public async Task A_holder_of_a_semaphore_does_not_become_the_only_owner()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 2);
        await client.CallAsync("lock", ["pair", leases[0], 2]);
        await client.CallAsync("lock", ["pair", leases[1], 2]);
        Assert.Equal("conflict", (await RefusalAsync(client, "lock", "pair", leases[0])).Reason);
        Assert.Equal("conflict", (await RefusalAsync(client, "campaign", "pair", leases[0], "anna")).Reason);
        Assert.Equal("bad-request", (await RefusalAsync(client, "campaign", "void", leases[0], "semaphore:2")).Reason);
    }

    /// <summary>A put with etcd's <c>ignore_lease</c> leaves the same key.</summary>
    [Theory]
    [InlineData("shared", "shared")]
    [InlineData("semaphore:2", "2")]
    public async Task A_leader_whose_value_becomes_a_mark_admits_no_other_holder(string mark, string mode)
    {
        await using var client = server.Client();
        var (name, leases) = ($"rewritten-{mode}", await GrantAsync(client, 2));
        var leader = await client.CallAsync("campaign", [name, leases[0], "anna"]);
        await client.CallAsync("put", [leader[1], mark, leases[0]]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", name, leases[1], mode)).Reason);
    }

    /// <summary>The key is older than that of the holder, which has taken it for data.</summary>
    [Theory]
    [InlineData("", "1", false)]
    [InlineData("shared", "shared", false)]
    [InlineData("shared", "shared", true)]
    public async Task Data_with_the_key_of_a_candidate_does_not_overtake_the_holder(
        string value, string mode, bool getsLease)
    {
        await using var client = server.Client();
        var (name, leases) = ($"overtaken-{mode}-{getsLease}", await GrantAsync(client, 2));
        var key = $"{name}/{leases[0].ToInt64():x}";
        await client.PutAsync(key, value);
        await client.CallAsync("lock", [name, leases[1]]);
        if (getsLease)
        {
            await client.CallAsync("put", [key, value, leases[0]]);
        }
        Assert.Equal("conflict", (await RefusalAsync(client, "lock", name, leases[0], mode)).Reason);
        Assert.Equal("conflict", (await RefusalAsync(client, "campaign", name, leases[0], "anna")).Reason);
    }

    /// <summary>Data format 4 has the key of a semaphore without its number.</summary>
    [Fact]
    public async Task A_key_without_a_number_keeps_its_place_in_a_semaphore()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 2);
        var place = await client.CallAsync("lock", ["unnumbered", leases[0]]);
        Assert.Equal(place[0].ToInt64(), (await client.CallAsync("lock", ["unnumbered", leases[0], 2]))[0].ToInt64());
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "unnumbered", leases[1], 2)).Reason);
    }

    /// <summary>Applications keep settings and members below the name of a lock.</summary>
    [Fact]
    public async Task Other_keys_below_the_name_of_a_lock_are_not_in_its_queue()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 1);
        await client.PutAsync("workers/config", "x");
        await client.PutAsync("workers/12ab", "a key without a lease");
        await client.CallAsync("put", ["workers/member-1", "x", leases[0]]);
        Assert.Equal("0", Assert.Single(await client.CallAsync("leader", ["workers"])).ToString());
        await client.CallAsync("lock", ["workers", leases[0]]);
    }

    [Fact]
    public async Task A_semaphore_has_as_many_holders_as_it_allows()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 3);
        await client.CallAsync("lock", ["slots", leases[0], 2]);
        await client.CallAsync("lock", ["slots", leases[1], 2]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "slots", leases[2], 2)).Reason);
        await client.CallAsync("unlock", ["slots", leases[0]]);
        await client.CallAsync("lock", ["slots", leases[2], 2]);
    }

    /// <summary>Otherwise the server would read the queue again and again while the client waits.</summary>
    [Fact]
    public async Task A_waiting_client_is_not_woken_by_what_was_before()
    {
        await using var client = server.Client();
        var leases = await GrantAsync(client, 4);
        await client.CallAsync("lock", ["calm", leases[0], 2]);
        await client.CallAsync("lock", ["calm", leases[1], 2]);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "calm", leases[2], 2)).Reason);
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "calm", leases[3], 2)).Reason);
        await client.CallAsync("unlock", ["calm", leases[3]]);
        var events = server.Node.Watches!.EventsGiven;
        Assert.Equal("waiting", (await RefusalAsync(client, "lock", "calm", leases[2], 2)).Reason);
        Assert.Equal(events, server.Node.Watches.EventsGiven);
    }

    [Fact]
    public async Task The_leader_of_an_election_is_observed()
    {
        await using var client = server.Client();
        Assert.Equal("0", Assert.Single(await client.CallAsync("leader", ["chief"])).ToString());
        var leases = await GrantAsync(client, 2);
        await client.CallAsync("campaign", ["chief", leases[0], "anna"]);
        Assert.Equal("waiting", (await RefusalAsync(client, "campaign", "chief", leases[1], "ben")).Reason);
        var anna = await client.CallAsync("leader", ["chief", 0]);
        Assert.Equal("anna", anna[1].ToString());
        Assert.Equal(anna[0].ToInt64(), (await client.CallAsync("leader", ["chief", anna[0]]))[0].ToInt64());

        await using var observer = server.Client();
        var next = observer.CallAsync("leader", ["chief", anna[0]]);
        await client.CallAsync("revoke", [leases[0]]);
        var ben = await next;
        Assert.Equal("ben", ben[0].ToInt64() == anna[0].ToInt64()
            ? (await observer.CallAsync("leader", ["chief", anna[0]]))[1].ToString()
            : ben[1].ToString());
    }

    [Fact]
    public async Task A_change_that_is_sent_again_gets_the_same_answer_and_runs_once()
    {
        using var first = await RawClient.ConnectAsync(server);
        using var second = await RawClient.ConnectAsync(server);
        var session = (await first.AskAsync("open", "", 1))[2];
        Frame[][] changes =
        [
            ["put", session, 1, "once", "a"], ["cas", session, 2, "once", 0, "b"], ["grant", session, 3, 60],
            ["delete", session, 4, "once"], ["txn", session, 5, "check", "once", 0, "put", "once", "c", ""],
        ];
        foreach (var change in changes)
        {
            var answer = await first.AskAsync(change);
            await first.AskAsync("put", "", 0, "other", "x"); // The revision changes in between.
            Assert.Equal(answer, await second.AskAsync(change));
        }
        Assert.Equal("c", (await second.AskAsync("get", "", 6, "once"))[5]);
        await first.AskAsync("close", session, 6);
        Assert.Equal(["7", "unknown", "forgotten"], (await first.AskAsync("put", session, 7, "once", "d"))[..3]);
        Assert.Equal("c", (await second.AskAsync("get", "", 6, "once"))[5]);
    }

    private static async Task<(string Value, long? Version)> ReadAsync(ZeroMqClient client, string key)
    {
        var found = await client.GetAsync(key);
        return (found!.Value.ToString(), found.Version);
    }

    private static async Task<Frame[]> GrantAsync(ZeroMqClient client, int count)
    {
        var leases = new Frame[count];
        for (var i = 0; i < count; i++)
        {
            leases[i] = (await client.CallAsync("grant", [60]))[0];
        }
        return leases;
    }

    private static Task<RefusedException> RefusalAsync(ZeroMqClient client, string command, params Frame[] arguments) =>
        Assert.ThrowsAsync<RefusedException>(() => client.CallAsync(command, arguments));
}
