using Medallion.Threading;

namespace Synod.DistributedLock.Tests;

/// <summary>The DistributedLock family, through different nodes of a cluster.</summary>
public sealed class SynchronizationTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_lock_has_one_holder()
    {
        var (one, other) = (On(0).CreateLock("job"), On(1).CreateLock("job"));
        var held = await one.AcquireAsync();
        Assert.Null(await other.TryAcquireAsync());
        Assert.Null(await other.TryAcquireAsync(TimeSpan.FromMilliseconds(20)));
        await Assert.ThrowsAsync<TimeoutException>(() => other.AcquireAsync(TimeSpan.FromMilliseconds(20)).AsTask());
        Assert.False(held.HandleLostToken.IsCancellationRequested);
        var waiting = other.AcquireAsync(Patience);
        await held.DisposeAsync();
        await (await waiting).DisposeAsync();
    }

    [Fact]
    public async Task Readers_share_a_lock_and_a_waiting_writer_comes_before_later_readers()
    {
        var (one, other) = (On(0).CreateReaderWriterLock("table"), On(1).CreateReaderWriterLock("table"));
        var readers = new[] { await one.AcquireReadLockAsync(Patience), await other.AcquireReadLockAsync(Patience) };
        Assert.Null(await one.TryAcquireWriteLockAsync());
        var writing = one.AcquireWriteLockAsync(Patience).AsTask();
        while (await other.TryAcquireReadLockAsync() is { } early)
        {
            await early.DisposeAsync(); // The writer is not in the queue yet.
        }
        foreach (var reader in readers)
        {
            Assert.False(writing.IsCompleted);
            await reader.DisposeAsync();
        }
        var writer = await writing;
        Assert.Null(await other.TryAcquireReadLockAsync());
        await writer.DisposeAsync();
        await using var last = await other.AcquireReadLockAsync(Patience);
    }

    [Fact]
    public async Task A_free_lock_is_taken_however_short_the_timeout_is() =>
        Assert.NotNull(await On(0).CreateLock("job").TryAcquireAsync(TimeSpan.FromTicks(1)));

    [Fact]
    public void A_lock_needs_a_name() => Assert.Throws<ArgumentNullException>(() => On(0).CreateLock(null!));

    [Fact]
    public async Task A_handle_is_lost_with_its_key_but_not_by_unlocking()
    {
        var (released, deleted) = (await On(0).AcquireLockAsync("one"), await On(0).AcquireLockAsync("other"));
        var token = released.HandleLostToken;
        await released.DisposeAsync();
        (await _cluster.Client.Keys.DeleteAsync(Client.KeyRange.All.WithLocks())).EnsureDone();
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Patience, deleted.HandleLostToken));
        Assert.False(token.IsCancellationRequested);
    }

    [Fact]
    public async Task A_handle_is_lost_at_the_same_moment_as_its_lease()
    {
        var token = (await On(0).AcquireLockAsync("job")).HandleLostToken;
        var closing = _cluster.Nodes[0].Client.DisposeAsync();
        Assert.True(token.IsCancellationRequested);
        await closing;
    }

    [Fact]
    public async Task A_semaphore_has_as_many_holders_as_it_allows()
    {
        var (holders, most) = (0, 0);
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async i =>
        {
            await using var held = await On(i % 3).CreateSemaphore("pool", 3).AcquireAsync(Patience);
            var now = Interlocked.Increment(ref holders);
            Assert.InRange(now, 1, 3);
            most = Math.Max(most, now);
            await Task.Yield();
            Interlocked.Decrement(ref holders);
        }));
        var all = new List<IDistributedSynchronizationHandle>();
        for (var i = 0; i < 3; i++)
        {
            all.Add(On(i).CreateSemaphore("pool", 3).Acquire(Patience));
        }
        Assert.Null(On(0).CreateSemaphore("pool", 3).TryAcquire());
        all.ForEach(static held => held.Dispose());
    }

    [Fact]
    public async Task A_semaphore_respects_the_numbers_of_the_other_holders()
    {
        await using var first = await On(0).CreateSemaphore("pool", 2).AcquireAsync(Patience);
        await using var second = await On(1).CreateSemaphore("pool", 5).AcquireAsync(Patience);
        Assert.Null(await On(2).CreateSemaphore("pool", 5).TryAcquireAsync());
        await using var only = await On(0).CreateSemaphore("single", 1).AcquireAsync(Patience);
        Assert.Null(await On(1).CreateSemaphore("single", 2).TryAcquireAsync());
    }

    private SynodSynchronizationProvider On(int node) => new(_cluster.Nodes[node].Client);
}
