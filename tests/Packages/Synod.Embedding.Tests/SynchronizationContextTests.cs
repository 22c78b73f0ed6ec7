using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Client;
using Synod.Client.Configuration;

namespace Synod.Embedding.Tests;

/// <summary>Applications with a user interface, whose thread may wait for the client.</summary>
public sealed class SynchronizationContextTests
{
    [Fact]
    public async Task No_call_needs_the_synchronization_context_of_its_caller()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var (client, context) = (cluster.Client, new CountingContext());
        var copy = Path.Combine(Path.GetTempPath(), $"synod-{Guid.NewGuid():N}");
        using var follower = new ConfigurationFollower(
            client, NullLogger<ConfigurationFollower>.Instance,
            new ConfigurationBuilder().AddSynod(copyPath: copy).Build());
        await context.Call(() => follower.StartAsync(Waiting.Deadline));
        await follower.StopAsync(Waiting.Deadline);
        File.Delete(copy);

        await using var held = await client.Locks.AcquireAsync("job");
        await using var changes = client.Keys.WatchAsync("group/one", 1, Waiting.Deadline).GetAsyncEnumerator();
        await using var members = client.Groups.ObserveAsync("group", Waiting.Deadline).GetAsyncEnumerator();
        Assert.True(await context.Call(members.MoveNextAsync));
        var change = context.Call(() => changes.MoveNextAsync().AsTask());
        var joined = context.Call(() => members.MoveNextAsync().AsTask());
        var lost = context.Call(() => held.Lost);
        await using var member = await client.Groups.JoinAsync("group", "one", "");
        Assert.True(await change && await joined);
        (await client.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks())).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(lost.IsCancellationRequested));
        Assert.Equal(0, context.Posts);
    }

    private sealed class CountingContext : SynchronizationContext
    {
        private int _posts;

        public int Posts => _posts;

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref _posts);
            base.Post(d, state);
        }

        public T Call<T>(Func<T> call)
        {
            var previous = Current;
            SetSynchronizationContext(this);
            try
            {
                return call();
            }
            finally
            {
                SetSynchronizationContext(previous);
            }
        }
    }
}
