using Synod.Client;

namespace Synod.DistributedLock.Tests;

/// <summary>The semaphore of docs/dotnet/recipes-in-csharp.md.</summary>
public sealed class SemaphoreRecipeTests
{
    [Fact]
    public async Task Two_clients_print_together_and_a_third_does_not()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var third = new SynodSynchronizationProvider(cluster.Client).CreateSemaphore("printers", 2);

        await PrintAsync(cluster.Client, work => PrintAsync(cluster.Client, RefuseThirdAsync, work), deadline.Token);

        await using var afterwards = await third.TryAcquireAsync();
        Assert.NotNull(afterwards);

        async Task RefuseThirdAsync(CancellationToken work) =>
            Assert.Null(await third.TryAcquireAsync(cancellationToken: work));
    }

    // page: semaphore
    private static async Task PrintAsync(SynodClient synod, Func<CancellationToken, Task> print, CancellationToken ct)
    {
        var printers = new SynodSynchronizationProvider(synod).CreateSemaphore("printers", maxCount: 2);
        await using var held = await printers.AcquireAsync(cancellationToken: ct);
        using var work = CancellationTokenSource.CreateLinkedTokenSource(ct, held.HandleLostToken);
        await print(work.Token);
    }
    // end of page
}
