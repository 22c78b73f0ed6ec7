using System.Text;
using Synod.Registers;
using Synod.Registers.Copies;

namespace Synod.Blobs.Metadata;

/// <summary>The buckets and the records of objects. Every operation on one of them is linearizable.</summary>
internal sealed class Catalog
{
    private readonly RegisterCalls _registers;

    internal Catalog(RegisterCalls registers) => _registers = registers;

    internal KnownBuckets Known { get; } = new();

    /// <summary>Reads a bucket; null if it does not exist.</summary>
    public async Task<Bucket?> ReadBucketAsync(string name) =>
        Known.Take(name, await _registers.ReadAsync(RegisterKeys.OfBucket(name)));

    /// <summary>Changes a bucket and returns the result. The function can be called several times.</summary>
    public Task<Bucket?> UpdateBucketAsync(string name, Func<Bucket?, Bucket?> change) =>
        UpdateBucketAsync(name, change, ignoresMemoryLimit: false);

    /// <summary>Changes a bucket, if wanted even with a full memory. The caller then limits its growth.</summary>
    public async Task<Bucket?> UpdateBucketAsync(string name, Func<Bucket?, Bucket?> change, bool ignoresMemoryLimit)
    {
        Bucket? after = null;
        await _registers.UpdateAsync(
            RegisterKeys.OfBucket(name), payload => RecordCodec.Write(after = change(RecordCodec.ReadBucket(payload))),
            ignoresMemoryLimit);
        return after;
    }

    /// <summary>Lists all buckets in order of their names.</summary>
    public async Task<IReadOnlyList<Bucket>> ListBucketsAsync() => await EnumerateBucketsAsync().ToListAsync();

    /// <summary>Like <see cref="ListBucketsAsync"/>, but holds only one page of buckets and their settings.</summary>
    public async IAsyncEnumerable<Bucket> EnumerateBucketsAsync()
    {
        for (var from = Encoding.UTF8.GetBytes(RegisterKeys.Buckets); from is not null;)
        {
            (var keys, from) = await _registers.ScanAsync(RegisterKeys.Buckets, from);
            var page = await Task.WhenAll(keys.Select(key => ReadBucketAsync(key[RegisterKeys.Buckets.Length..])));
            foreach (var bucket in page.OfType<Bucket>())
            {
                yield return bucket;
            }
        }
    }

    /// <summary>Deletes a bucket unless it has a version of an object.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="attempt">A new id.</param>
    public async Task<bool> TryDeleteBucketAsync(Bucket bucket, ulong attempt)
    {
        await UpdateBucketAsync(bucket.Name, b => b?.Id == bucket.Id ? b with { Deletion = attempt } : b);
        return !await ListAsync(bucket, "", "", "", static record => record.Versions.Count > 0).AnyAsync()
            && (await UpdateBucketAsync(bucket.Name, b => b?.Deletion == attempt ? null : b))?.Id != bucket.Id;
    }

    /// <summary>
    /// Returns whether the bucket still exists. Call it after a put and before its acknowledgement. It cancels a
    /// running deletion of the bucket, which may have missed the new object.
    /// </summary>
    public async Task<bool> ConfirmBucketAsync(Bucket bucket)
    {
        var current = await ReadBucketAsync(bucket.Name);
        if (current is { Deletion: not 0 })
        {
            current = await UpdateBucketAsync(bucket.Name, static b => b is null ? null : b with { Deletion = 0 });
        }
        return current?.Id == bucket.Id;
    }

    /// <summary>Reads the record of a key. Nothing is written if a quorum agrees.</summary>
    public async Task<ObjectRecord> ReadAsync(ObjectKey key) =>
        RecordCodec.ReadObject((await _registers.ReadAsync(RegisterKeys.OfObject(key))).Payload);

    /// <summary>
    /// Changes the record of a key and returns the result. The function can be called several times. If it throws,
    /// nothing changes.
    /// </summary>
    public Task<ObjectRecord> UpdateAsync(ObjectKey key, Func<ObjectRecord, ObjectRecord> change) =>
        UpdateAsync(key, record => ValueTask.FromResult(change(record)), ignoresMemoryLimit: false);

    /// <summary>
    /// Like <see cref="UpdateAsync(ObjectKey, Func{ObjectRecord, ObjectRecord})"/>, for a change that depends on
    /// versioning. The function gets the bucket whose versioning applies.
    /// </summary>
    public Task<ObjectRecord> UpdateAsync(
        Bucket bucket, string name, Func<ObjectRecord, Bucket, ObjectRecord> change) =>
        UpdateAsync(bucket, name, change, ignoresMemoryLimit: false);

    /// <summary>The same, if wanted even with a full memory. The caller then limits the growth.</summary>
    internal Task<ObjectRecord> UpdateAsync(
        Bucket bucket, string name, Func<ObjectRecord, Bucket, ObjectRecord> change, bool ignoresMemoryLimit) =>
        UpdateAsync(
            bucket.KeyOf(name), async record => change(record, await RefreshAsync(bucket, record)), ignoresMemoryLimit);

    /// <summary>
    /// Call it after versioning is enabled, and before that is acknowledged. A write that has read the old setting may
    /// still be under way. This makes its compare-and-set fail, so that it cannot replace the version <c>null</c>.
    /// </summary>
    public async Task FenceNullVersionsAsync(Bucket bucket)
    {
        var walk = new CopyWalk(); // Any state from after the change of the bucket suffices.
        var writing = Task.CompletedTask;
        await _registers.ForEachPageAsync(RegisterKeys.OfObject(bucket.KeyOf("")), async keys =>
        {
            await writing;
            writing = Task.WhenAll(keys.Select(FenceAsync));
        }, walk);
        await writing;

        async Task FenceAsync(string key)
        {
            var current = await _registers.ReadAsync(key, walk);
            if (RecordCodec.ReadObject(current.Payload).Versions.Any(static v => v.Id == ObjectVersion.NullId))
            {
                // If this write fails, another one has had the same effect.
                await _registers.WriteAsync(key, current.Payload!.Value, current.Version, ignoresMemoryLimit: true);
            }
        }
    }

    /// <summary>Reads the access keys of a user.</summary>
    public async Task<IReadOnlyList<AccessKey>> ReadAccessKeysAsync(string user) =>
        RecordCodec.ReadAccessKeys((await _registers.ReadAsync(RegisterKeys.AccessKeys + user)).Payload);

    /// <summary>Changes the access keys of a user, even with a full memory. The caller limits them.</summary>
    public Task UpdateAccessKeysAsync(string user, Func<IReadOnlyList<AccessKey>, IReadOnlyList<AccessKey>> change) =>
        _registers.UpdateAsync(
            RegisterKeys.AccessKeys + user,
            payload => RecordCodec.WriteAccessKeys(change(RecordCodec.ReadAccessKeys(payload))),
            ignoresMemoryLimit: true);

    /// <summary>Lists keys in the order of their UTF-8 bytes.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="prefix">All keys begin with it.</param>
    /// <param name="delimiter">Keys that have it behind the prefix are listed as one name without a record.</param>
    /// <param name="first">The first possible key.</param>
    /// <param name="counts">Selects the records.</param>
    public IAsyncEnumerable<(string Name, ObjectRecord? Record)> ListAsync(
        Bucket bucket, string prefix, string delimiter, string first, Func<ObjectRecord, bool> counts) =>
        ListAsync(bucket, prefix, delimiter, first, counts, shortcut: null);

    /// <summary>Lists the keys with open multipart uploads. It usually reads no other record.</summary>
    internal IAsyncEnumerable<(string Name, ObjectRecord? Record)> ListMultipartsAsync(
        Bucket bucket, string prefix, string delimiter, string first) =>
        ListAsync(bucket, prefix, delimiter, first, static record => record.Multiparts.Count > 0, new MarkedKeys());

    private async IAsyncEnumerable<(string Name, ObjectRecord? Record)> ListAsync(
        Bucket bucket, string prefix, string delimiter, string first, Func<ObjectRecord, bool> counts,
        ScanShortcut? shortcut)
    {
        string? listedGroup = null;
        for (var from = Later(BytesOf(prefix), BytesOf(first)); from is not null;)
        {
            (var keys, from) = await _registers.ScanAsync(RegisterKeys.OfObject(bucket.KeyOf(prefix)), from, shortcut);
            var groups = keys.Select(RegisterKeys.ParseObject).GroupBy(key => GroupOf(key.Name) ?? key.Name).ToList();
            foreach (var (group, record) in groups.Zip(await Task.WhenAll(groups.Select(FindAsync))))
            {
                if (record is not null)
                {
                    listedGroup = GroupOf(group.Key);
                    yield return (group.Key, listedGroup is null ? record : null);
                }
            }
            if (from is not null && listedGroup is not null)
            {
                from = Later(from, [.. BytesOf(listedGroup), byte.MaxValue]); // UTF-8 never has this byte.
            }
        }

        static byte[] Later(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other) > 0 ? one : other;

        byte[] BytesOf(string name) => Encoding.UTF8.GetBytes(RegisterKeys.OfObject(bucket.KeyOf(name)));

        string? GroupOf(string name) =>
            delimiter.Length > 0 && name.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal) is >= 0 and var at
                ? name[..(at + delimiter.Length)]
                : null;

        async Task<ObjectRecord?> FindAsync(IEnumerable<ObjectKey> group)
        {
            foreach (var key in group)
            {
                if (await ReadAsync(key) is var record && counts(record))
                {
                    return record;
                }
            }
            return null;
        }
    }

    internal async Task<ObjectRecord> UpdateAsync(
        ObjectKey key, Func<ObjectRecord, ValueTask<ObjectRecord>> change, bool ignoresMemoryLimit,
        RegisterView? seen = null)
    {
        var after = ObjectRecord.Empty;
        await _registers.UpdateAsync(RegisterKeys.OfObject(key), ChangeAsync, ignoresMemoryLimit, seen);
        return after;

        async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte>? payload)
        {
            var before = RecordCodec.ReadObject(payload);
            after = await change(before);
            var next = RecordCodec.Write(after);
            var fits = next.Length <= Math.Max(RecordRoom.BytesMax, payload?.Length ?? 0);
            return fits || RecordRoom.HidesObject(before, after) ? next : throw RecordRoom.TooLarge();
        }
    }

    /// <summary>
    /// Reads the bucket again after a record. If versioning is not enabled then, <see cref="FenceNullVersionsAsync"/>
    /// comes after the read of the record. A new key has nothing to lose, so it saves this read. The caller may
    /// have begun the read.
    /// </summary>
    internal async ValueTask<Bucket> RefreshAsync(Bucket bucket, ObjectRecord record, Task<Bucket?>? reading = null) =>
        bucket.Versioning != Versioning.Enabled && !ReferenceEquals(record, ObjectRecord.Empty)
        && await (reading ?? ReadBucketAsync(bucket.Name)) is { } current && current.Id == bucket.Id
            ? current.For(record)
            : bucket;
}
