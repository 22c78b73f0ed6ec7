using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Tests;

/// <summary>A database in memory that counts what its stores do.</summary>
#pragma warning disable CA1001 // The memory needs no disposal.
internal sealed class TestDatabase
#pragma warning restore CA1001
{
    private readonly MemoryChannel _records = new();
    private int _loads;

    public List<Changes> Commits { get; } = [];

    public ObjectStore<TRoot> Open<TRoot>(int attemptsMax = 20)
        where TRoot : class, new() => new(new Channel(this), new ObjectStoreOptions { AttemptsMax = attemptsMax });

    /// <summary>Counts the objects that a function loads.</summary>
    public async Task<int> LoadsOfAsync(Func<Task> run)
    {
        var before = _loads;
        await run();
        return _loads - before;
    }

    private sealed class Channel(TestDatabase database) : IObjectChannel
    {
        public Task<ulong> GetSnapshotAsync(bool isNewest, CancellationToken cancellationToken) =>
            database._records.GetSnapshotAsync(isNewest, cancellationToken);

        public async Task<StoredObject?> LoadAsync(ulong oid, ulong before, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref database._loads);
            await Task.Yield(); // As with a server, the answer comes later.
            return await database._records.LoadAsync(oid, before, cancellationToken);
        }

        public Task<IReadOnlyList<ulong>> ReserveOidsAsync(int count, CancellationToken cancellationToken) =>
            database._records.ReserveOidsAsync(count, cancellationToken);

        public async Task CommitAsync(Changes changes, CancellationToken cancellationToken)
        {
            await database._records.CommitAsync(changes, cancellationToken);
            database.Commits.Add(changes);
        }

        public Task PackAsync(DateTimeOffset upTo, CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }
}
