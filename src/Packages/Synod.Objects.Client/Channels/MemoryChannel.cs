namespace Synod.Objects.Client.Channels;

/// <summary>A database in the memory of this process.</summary>
internal sealed class MemoryChannel : IObjectChannel
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, List<StoredObject>> _objects = [];
    private ulong _lastTid;
    private ulong _lastOid;

    /// <inheritdoc/>
    public Task<ulong> GetSnapshotAsync(bool isNewest, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            return Task.FromResult(_lastTid + 1);
        }
    }

    /// <inheritdoc/>
    public Task<StoredObject?> LoadAsync(ulong oid, ulong before, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            return Task.FromResult(_objects.GetValueOrDefault(oid)?.FindLast(record => record.Tid < before));
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<ulong>> ReserveOidsAsync(int count, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            return Task.FromResult<IReadOnlyList<ulong>>([.. Enumerable.Range(0, count).Select(_ => ++_lastOid)]);
        }
    }

    /// <inheritdoc/>
    public Task CommitAsync(Changes changes, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (changes.Reads.Any(read => HasChanged(read.Oid, read.Seen)))
            {
                throw new ConflictException("Another transaction has changed an object that this one has read.");
            }
            var conflicts = changes.Writes.Where(write => HasChanged(write.Oid, write.Seen))
                .Select(static write => write.Oid).ToList();
            if (conflicts.Count > 0)
            {
                throw new ConflictException("Another transaction has changed the same object.") { Oids = conflicts };
            }
            _lastTid++;
            foreach (var write in changes.Writes)
            {
                if (!_objects.TryGetValue(write.Oid, out var records))
                {
                    _objects.Add(write.Oid, records = []);
                }
                records.Add(new StoredObject(_lastTid, write.Data));
            }
        }
        return Task.CompletedTask;
    }

    /// <summary>Does nothing, because the database ends with the test.</summary>
    public Task PackAsync(DateTimeOffset upTo, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;

    private bool HasChanged(ulong oid, ulong seen) => (_objects.GetValueOrDefault(oid)?[^1].Tid ?? 0) != seen;
}
