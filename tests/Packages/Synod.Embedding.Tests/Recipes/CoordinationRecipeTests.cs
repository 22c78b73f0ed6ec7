using Synod.Client;

namespace Synod.Embedding.Tests.Recipes;

/// <summary>The lock and the election of docs/dotnet/recipes-in-csharp.md.</summary>
public sealed class CoordinationRecipeTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    private SynodClient Client => _cluster.Client;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_former_holder_is_told_to_stop_and_cannot_overwrite_the_report()
    {
        await Assert.ThrowsAsync<LockLostException>(() => PublishAsync(Client, OutliveTheLockAsync, Waiting.Deadline));

        Assert.Equal("new", (await Client.Keys.GetAsync("report"))!.Value.ToString());

        async Task<string> OutliveTheLockAsync(CancellationToken work)
        {
            await Client.Keys.DeleteAsync(KeyRange.Prefix("locks/").WithLocks(), Waiting.Deadline);
            await Waiting.UntilAsync(() => Task.FromResult(work.IsCancellationRequested));
            await PublishAsync(_cluster.Nodes[0].Client, _ => Task.FromResult("new"), Waiting.Deadline);
            return "old";
        }
    }

    [Fact]
    public async Task The_next_candidate_leads_when_the_first_has_finished()
    {
        List<string?> leaders = [];

        await Task.WhenAll(
            LeadAsync(Client.Elections, "a", RecordLeaderAsync, Waiting.Deadline),
            LeadAsync(Client.Elections, "b", RecordLeaderAsync, Waiting.Deadline));

        Assert.Equal(["a", "b"], leaders.Order(StringComparer.Ordinal));
        Assert.Null(await FindLeaderAsync(Client.Elections, Waiting.Deadline));

        async Task RecordLeaderAsync(CancellationToken work) =>
            leaders.Add(await FindLeaderAsync(Client.Elections, work));
    }

    // page: fenced-lock
    private static async Task PublishAsync(
        SynodClient synod, Func<CancellationToken, Task<string>> buildReport, CancellationToken ct)
    {
        await using var held = await synod.Locks.AcquireAsync("locks/report", ct);
        using var work = CancellationTokenSource.CreateLinkedTokenSource(ct, held.Lost);
        var report = await buildReport(work.Token);

        // This throws, and writes nothing, if the lock was lost meanwhile.
        await synod.Keys.CommitAsync(new KeyTransaction().IfHeld(held).Put("report", report), ct);
    }
    // end of page

    // page: election
    private static async Task LeadAsync(
        IElections elections, string address, Func<CancellationToken, Task> serve, CancellationToken ct)
    {
        // The call waits until this instance leads. Disposing the leadership resigns.
        await using var leadership = await elections.CampaignAsync("elections/scheduler", address, ct);
        using var work = CancellationTokenSource.CreateLinkedTokenSource(ct, leadership.Lost);
        await serve(work.Token);
    }

    private static async Task<string?> FindLeaderAsync(IElections elections, CancellationToken ct) =>
        (await elections.GetLeaderAsync("elections/scheduler", ct))?.Value.ToString();
    // end of page
}
