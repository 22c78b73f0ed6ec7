using System.Diagnostics;
using static Synod.Client.ZeroMq.Tests.ScriptedServer;

namespace Synod.Client.ZeroMq.Tests;

/// <summary>Servers are silent, end connections, and forget things. The client must cope with it.</summary>
public sealed class LostServerTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>The first attempt may have run, so the client must not run the change again in a new session.</summary>
    [Fact]
    public async Task A_repeated_change_of_a_closed_session_is_unknown_and_the_next_one_has_a_new_session()
    {
        var puts = 0;
        await using var server = new ScriptedServer(async (request, send) =>
        {
            switch (request[0])
            {
                case "open":
                    // A client repeats this request if the answer is slow. So only the refusal ends the session 1.
                    await send(Done(request, puts > 1 ? 2 : 1));
                    break;
                case "put" when request[1] == "1":
                    if (++puts > 1)
                    {
                        await send(Refusal(request, "unknown", "forgotten"));
                    }
                    break;
                default:
                    await send(Done(request, 7));
                    break;
            }
            return true;
        });
        await using var client = new ZeroMqClient(server.Url);
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => client.PutAsync("a", "b"));
        Assert.True(refusal.IsOutcomeUnknown);
        Assert.Equal(7, await client.PutAsync("a", "b"));
        Assert.Equal(2, puts);
    }

    /// <summary>The server ends the connection for "lost". The last answer repeats.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("put", "not-done/retry", "timeout", false)]
    [InlineData("put", "unknown/timeout not-done/retry", "timeout", true)]
    [InlineData("put", "lost", "timeout", true)]
    [InlineData("get", "lost", "timeout", false)]
    [InlineData("put", "not-done/retry not-done/limit", "limit", false)]
    [InlineData("put", "lost not-done/limit", "limit", true)]
    [InlineData("put", "lost not-done/denied", "denied", true)]
    [InlineData("cas", "lost not-done/conflict", "conflict", false)]
    public async Task A_failure_says_whether_any_attempt_may_have_run(
        string command, string answers, string reason, bool isUnknown)
    {
        var left = new Queue<string>(answers.Split(' '));
        await using var server = new ScriptedServer(async (request, send) =>
        {
            var answer = request[0] != command ? "done" : left.Count > 1 ? left.Dequeue() : left.Peek();
            if (answer == "lost")
            {
                return false;
            }
            await send(answer.Split('/') is [var status, var word] ? Refusal(request, status, word) : Done(request, 1));
            return true;
        });
        await using var client = new ZeroMqClient(server.Url)
        {
            RequestTimeout = reason == "timeout" ? TimeSpan.FromSeconds(1) : Patience,
        };

        var failure = await Assert.ThrowsAsync<RefusedException>(() => client.CallAsync(command, ["a"]));

        Assert.Equal((reason, isUnknown), (failure.Reason, failure.IsOutcomeUnknown));
    }

    /// <summary>
    /// The lease begins when the server receives the first request, even if the client hears of it only later.
    /// </summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lock_is_lost_before_its_lease_ends_also_if_the_lease_was_granted_late()
    {
        const int SecondsToLive = 5;
        var grants = 0;
        var leaseEnds = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = new ScriptedServer(async (request, send) =>
        {
            switch (request[0])
            {
                case "grant" when ++grants == 1:
                    _ = Task.Delay(TimeSpan.FromSeconds(SecondsToLive)).ContinueWith(
                        _ => leaseEnds.SetResult(), TaskScheduler.Default);
                    break;
                case "grant" when grants <= 3:
                    break;
                case "grant":
                    await send(Done(request, 1, SecondsToLive));
                    break;
                case "keep" or "\u00011 late/1":
                    break;
                case "lock":
                    await send(Done(request, 1, "late/1"));
                    break;
                default:
                    await send(Done(request, 1));
                    break;
            }
            return true;
        });
        await using var client = new ZeroMqClient(server.Url);
        await using var held = await ZeroMqLock.AcquireAsync(client, "late", SecondsToLive);
        await leaseEnds.Task;
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_server_that_needs_longer_than_a_second_is_heard()
    {
        await using var server = new ScriptedServer(async (request, send) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1.2));
            await send(Done(request, 5, ""));
            return true;
        });
        await using var client = new ZeroMqClient(server.Url);
        Assert.Null(await client.GetAsync("a"));
    }

    [Fact]
    public async Task A_follower_goes_on_if_the_connection_ends_at_a_gap()
    {
        var lists = 0;
        await using var server = new ScriptedServer(async (request, send) =>
        {
            switch (request[0])
            {
                case "list":
                    await send(++lists == 1 ? Done(request, 5, "") : Done(request, 8, "", "x/a", "1", 7));
                    return true;
                case "origin":
                    await send(Done(request, 3));
                    return true;
                case "\u00015@3 x/":
                    await send(["5@3 x/", 7, 7, "lost", "", "compacted"]);
                    return false;
                default:
                    await send(["8 x/", 8, 9, "put", "x/b", "2"]);
                    return true;
            }
        });
        await using var client = new ZeroMqClient(server.Url);
        using var deadline = new CancellationTokenSource(Patience);
        await using var updates = client.FollowAsync("x/", deadline.Token).GetAsyncEnumerator();
        Assert.True(await updates.MoveNextAsync());
        Assert.Equal((8, "x/a"), (updates.Current.Revision, updates.Current.Key.ToString()));
        Assert.True(await updates.MoveNextAsync());
        Assert.Equal((9, "x/b"), (updates.Current.Revision, updates.Current.Key.ToString()));
    }

    /// <summary>Without a pause, it would use a whole processor, and flood the servers while they start.</summary>
    [Fact]
    public async Task A_follower_pauses_between_attempts_to_subscribe()
    {
        const int Attempts = 10;
        var subscriptions = 0;
        await using var server = new ScriptedServer(async (request, send) =>
        {
            if (request[0] is "list" or "origin")
            {
                await send(request[0] == "list" ? Done(request, 5, "") : Done(request, 3));
                return true;
            }
            if (++subscriptions == Attempts)
            {
                await send([request[0][1..], 5, 6, "put", "x/a", "1"]);
            }
            return subscriptions >= Attempts;
        });
        await using var client = new ZeroMqClient(server.Url);
        using var deadline = new CancellationTokenSource(Patience);
        await using var updates = client.FollowAsync("x/", deadline.Token).GetAsyncEnumerator();
        var since = Stopwatch.GetTimestamp();
        Assert.True(await updates.MoveNextAsync());
        Assert.True(Stopwatch.GetElapsedTime(since) > (Attempts - 1) * TimeSpan.FromMilliseconds(40));
    }

    [Fact]
    public async Task A_list_begins_again_if_its_revision_is_compacted_between_two_pages()
    {
        var lists = 0;
        await using var server = new ScriptedServer(async (request, send) =>
        {
            await send(++lists switch
            {
                1 => Done(request, 5, "b", "a", "old", 1),
                2 => Refusal(request, "not-done", "compacted"),
                _ => Done(request, 9, "", "a", "new", 8),
            });
            return true;
        });
        await using var client = new ZeroMqClient(server.Url);
        var (revision, keys) = await client.ListAsync("");
        Assert.Equal((9, "new"), (revision, Assert.Single(keys).Value.Value.ToString()));
    }
}
