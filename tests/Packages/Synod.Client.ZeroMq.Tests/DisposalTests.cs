using static Synod.Client.ZeroMq.Tests.ScriptedServer;

namespace Synod.Client.ZeroMq.Tests;

/// <summary>Clients and locks are disposed while other threads use them.</summary>
public sealed class DisposalTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_callback_of_a_lost_lock_can_wait_for_its_release()
    {
        TaskCompletionSource registered = new(), released = new();
        await using var server = new ScriptedServer(async (request, send) =>
        {
            if (request is [_])
            {
                return true; // The subscription of the key gets no update.
            }
            await (request[0] == "keep" ? registered.Task : Task.CompletedTask);
            await send(request[0] == "keep" ? Refusal(request, "not-done", "expired") : Done(request, 1, 2));
            return true;
        });
        await using var client = new ZeroMqClient(server.Url);
        var held = await ZeroMqLock.AcquireAsync(client, "lost");
        held.Lost.Register(() =>
        {
            held.DisposeAsync().AsTask().Wait();
            released.SetResult();
        });
        registered.SetResult();
        await released.Task.WaitAsync(Patience);
    }

    /// <summary>The answer has many frames, so that the disposal often happens while it is parsed.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Disposing_a_client_never_changes_an_answer_that_is_arriving()
    {
        const int Rounds = 40;
        const int SpinsPerRound = 200;
        var results = Enumerable.Repeat((Frame)"x", 20_000).ToArray();
        ZeroMqClient client = null!;
        var spins = 0;
        await using var server = new ScriptedServer(async (request, send) =>
        {
            var (asking, wait) = (client, spins);
            await send(Done(request, results));
            Thread.SpinWait(wait);
            await asking.DisposeAsync();
            return true;
        });
        for (; spins < Rounds * SpinsPerRound; spins += SpinsPerRound)
        {
            client = new ZeroMqClient(server.Url);
            var failure = await Record.ExceptionAsync(async () =>
                Assert.Equal(results.Length, (await client.CallAsync("list", [])).Count(x => x.ToString() == "x")));
            Assert.True(failure is null or ObjectDisposedException, failure?.ToString());
        }
    }
}
