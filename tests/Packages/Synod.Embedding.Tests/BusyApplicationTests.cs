using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Client;
using Synod.Client.Configuration;
using Synod.Client.Leases;

namespace Synod.Embedding.Tests;

/// <summary>Applications whose threads are blocked.</summary>
public sealed class BusyApplicationTests : FaultyClientTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lease_ends_without_a_thread_of_the_pool()
    {
        var client = Connect(call => call.Method == "LeaseKeepAlive" ? call.HangAsync() : call.PassAsync());
        var usedPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        RenewedLease lease;
        do
        {
            lease = (RenewedLease)await client.Leases.GrantAsync(TimeSpan.FromSeconds(1));
        }
        while (!TryObserve(lease, usedPool));
        Assert.False(await usedPool.Task.WaitAsync(Waiting.Deadline));
    }

    [Fact]
    public async Task A_callback_that_blocks_does_not_keep_elected_work_running()
    {
        using var blocked = new ManualResetEventSlim();
        var work = new BlockingWork(blocked);
        var client = Connect(call => call.PassAsync());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client).AddSingleton(work).AddLeaderElected<BlockingWork>();
        using var host = builder.Build();
        await host.StartAsync();
        var token = await work.Began.Task.WaitAsync(Waiting.Deadline);
        await client.DisposeAsync();
        var isCancelled = token.IsCancellationRequested;
        blocked.Set();
        await host.StopAsync();
        Assert.True(isCancelled);
    }

    [Fact]
    public async Task A_holder_on_a_blocked_thread_of_a_user_interface_learns_that_its_key_is_deleted()
    {
        var held = await Healthy.Locks.AcquireAsync("job");
        var lost = OnBlockedThread(() => held.Lost);
        (await Healthy.Keys.DeleteAsync(KeyRange.All.WithLocks())).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(lost.IsCancellationRequested));
    }

    [Fact]
    public async Task The_configuration_starts_on_a_blocked_thread_of_a_user_interface()
    {
        var answered = new TaskCompletionSource();
        var client = Connect(call => call.PassAfterAsync(answered.Task));
        var directory = Directory.CreateTempSubdirectory("synod-app-");
        var configuration = new ConfigurationBuilder().AddSynod(copyPath: Path.Combine(directory.FullName, "copy"));
        using var follower = new ConfigurationFollower(
            client, NullLogger<ConfigurationFollower>.Instance, configuration.Build());
        var starting = OnBlockedThread(() => follower.StartAsync(default));
        answered.SetResult();
        await starting.WaitAsync(Waiting.Deadline);
        await follower.StopAsync(default);
        directory.Delete(recursive: true);
    }

    /// <returns>False if the lease had ended before.</returns>
    private static bool TryObserve(RenewedLease lease, TaskCompletionSource<bool> usedPool)
    {
        var (registering, hadEnded) = (Thread.CurrentThread, false);
        lease.Ended.Register(() =>
        {
            if (Thread.CurrentThread == registering)
            {
                hadEnded = true;
                return;
            }
            usedPool.TrySetResult(Thread.CurrentThread.IsThreadPoolThread);
        });
        registering = null;
        return !hadEnded;
    }

    private static T OnBlockedThread<T>(Func<T> call)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedContext());
        try
        {
            return call();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }

    private sealed class BlockingWork(ManualResetEventSlim blocked) : ILeaderElected
    {
        public TaskCompletionSource<CancellationToken> Began { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
        {
            leadership.Lost.Register(() => blocked.Wait(CancellationToken.None));
            Began.TrySetResult(stoppingToken);
            await Task.Delay(Timeout.InfiniteTimeSpan, stoppingToken);
        }
    }
}
