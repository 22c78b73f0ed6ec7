using System.Text;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Registers;

namespace Synod.Blobs.Maintenance;

/// <summary>Receives the content of an object store, one call at a time.</summary>
internal interface IBlobSink
{
    /// <summary>Takes a register of the metadata.</summary>
    Task AddRegisterAsync(ReadOnlyMemory<byte> key, RegisterView state);

    /// <summary>Takes the content of a chunk.</summary>
    Task AddChunkAsync(ReadOnlyMemory<byte> content);

    /// <summary>Runs a read of the store. It may repeat one that has failed.</summary>
    Task<T> ReadAsync<T>(Func<Task<T>> read);
}

/// <summary>
/// Copies a running object store. Each key is copied with all its versions and open multipart uploads as they were at
/// one moment, and after all chunks that they need.
/// </summary>
/// <param name="node">The node that reads.</param>
/// <param name="sink">Receives the copy.</param>
internal sealed class BlobExport(BlobNode node, IBlobSink sink)
{
    /// <summary>Copies of an object share its chunks. A chunk that is no longer remembered is written again.</summary>
    private const int ChunksRememberedMax = 1 << 16;

    private readonly HashSet<ChunkId> _written = [];

    /// <summary>The buckets copied so far.</summary>
    public long Buckets { get; private set; }

    /// <summary>The versions of objects copied so far, without delete markers.</summary>
    public long Versions { get; private set; }

    /// <summary>
    /// Gets each object with content that no member has. The object is copied with the rest of its content. Without
    /// this property, it ends the export.
    /// </summary>
    internal Action<string>? ReportLoss { get; init; }

    /// <summary>Copies all access keys and buckets.</summary>
    /// <exception cref="BlobException">
    /// No quorum answers, no reachable node has the content of an object, or the settings of a bucket change.
    /// </exception>
    public async Task RunAsync()
    {
        await foreach (var (key, state) in ReadAllAsync(RegisterKeys.AccessKeys))
        {
            await AddAsync(key, state);
        }
        await foreach (var (key, _) in ReadAllAsync(RegisterKeys.Buckets))
        {
            await AddBucketAsync(key);
        }
    }

    /// <summary>The name of the object whose list of chunks has this key; null for another register.</summary>
    internal static string? OwnerOfList(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key) is var text && text.StartsWith(RegisterKeys.Lists, StringComparison.Ordinal)
        && RegisterKeys.IsWellFormed(text)
            ? ListedBlob.NameOf(RegisterKeys.ParseList(text).Owner)
            : null;

    /// <summary>The name of the object whose record has this key; null for another register.</summary>
    internal static string? NameOfObject(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key) is var text && text.StartsWith(RegisterKeys.Objects, StringComparison.Ordinal)
        && RegisterKeys.IsWellFormed(text)
            ? ListedBlob.NameOf(RegisterKeys.ParseObject(text))
            : null;

    private static bool AreSame(BucketSettings one, BucketSettings other) =>
        one.Grants == other.Grants && one.Documents.Count == other.Documents.Count
        && one.Documents.All(other.Documents.Contains);

    /// <summary>
    /// The bucket is read before and after its objects. With settings of another time, a restored cluster could publish
    /// a private object, or let a new one expire.
    /// </summary>
    private async Task AddBucketAsync(string key)
    {
        var (state, versionsBefore) = (await ReadAsync(key), Versions);
        if (RecordCodec.ReadBucket(state.Payload) is not { } bucket)
        {
            return;
        }
        await foreach (var (name, record) in ReadAllAsync(RegisterKeys.OfObject(bucket.KeyOf(""))))
        {
            await AddObjectAsync(name, record);
        }
        var later = await ReadAsync(key);
        if (RecordCodec.ReadBucket(later.Payload) is { } changed && changed.Id == bucket.Id)
        {
            (state, bucket) = Versions == versionsBefore || AreSame(bucket.Settings, changed.Settings)
                ? (later, changed)
                : throw new BlobException(
                    BlobFailure.Busy, $"The settings of the bucket {bucket.Name} have changed meanwhile. Try again.");
        }
        await AddAsync(key, state with { Payload = RecordCodec.Write(bucket with { Deletion = 0 }) });
        Buckets++;
    }

    private async IAsyncEnumerable<(string Key, RegisterView State)> ReadAllAsync(string prefix)
    {
        for (var from = Encoding.UTF8.GetBytes(prefix); from is not null;)
        {
            (var keys, from) = await sink.ReadAsync(() => node.Registers.ScanAsync(prefix, from));
            foreach (var register in keys.Zip(await Task.WhenAll(keys.Select(ReadAsync))))
            {
                if (register.Second.Payload is not null)
                {
                    yield return register;
                }
            }
        }
    }

    private Task<RegisterView> ReadAsync(string key) => sink.ReadAsync(() => node.Registers.ReadAsync(key));

    private Task AddAsync(string key, RegisterView state) => sink.AddRegisterAsync(Encoding.UTF8.GetBytes(key), state);

    private async Task AddObjectAsync(string name, RegisterView state)
    {
        var key = RegisterKeys.ParseObject(name);
        var record = RecordCodec.ReadObject(state.Payload);
        List<ulong> committed = [];
        while (await FindMissingAsync(key, record, committed) is { } missing)
        {
            // The content of an object that was replaced meanwhile may be collected already.
            state = await ReadAsync(name);
            record = RecordCodec.ReadObject(state.Payload);
            if (!record.IsCommitted(missing))
            {
                continue;
            }
            if (ReportLoss is null || committed.Contains(missing))
            {
                throw new BlobException(
                    BlobFailure.Missing,
                    $"No reachable node has the content of {ListedBlob.NameOf(key)}. "
                    + "Start all members, and remove those that are lost.");
            }
            committed.Add(missing);
        }
        if (record.Versions.Count + record.Multiparts.Count > 0)
        {
            await AddAsync(name, state with { Payload = RecordCodec.Write(record with { Running = [] }) });
            Versions += record.Versions.Count(static version => !version.IsDeleteMarker);
        }
    }

    /// <summary>Copies the blobs of a record. Returns the first one that is not complete, or null.</summary>
    /// <param name="key">The object.</param>
    /// <param name="record">Its record.</param>
    /// <param name="committed">The blobs that were incomplete while the record still had them.</param>
    private async Task<ulong?> FindMissingAsync(ObjectKey key, ObjectRecord record, List<ulong> committed)
    {
        var extents = record.Versions.SelectMany(static version => version.Extents)
            .Concat(record.Multiparts.SelectMany(static upload => upload.Parts).Select(static part => part.Extent));
        foreach (var blob in extents.Where(static e => e.Size > 0).Select(static e => e.Blob).Distinct())
        {
            if (!await TryAddBlobAsync(key, blob, acceptsLoss: committed.Contains(blob)))
            {
                return blob;
            }
        }
        return null;
    }

    private async Task<bool> TryAddBlobAsync(ObjectKey key, ulong blob, bool acceptsLoss)
    {
        var listKey = RegisterKeys.OfList(key, blob);
        if (await ReadAsync(listKey) is not { Payload: { } payload } list)
        {
            if (acceptsLoss)
            {
                ReportLoss!(ListedBlob.NameOf(key));
            }
            return acceptsLoss;
        }
        foreach (var id in RecordCodec.ReadList(payload).Where(id => !_written.Contains(id)))
        {
            try
            {
                await sink.AddChunkAsync(await sink.ReadAsync(() => node.ReadAsync(id)));
            }
            catch (BlobException e) when (e.IsLost && acceptsLoss)
            {
                ReportLoss!(ListedBlob.NameOf(key));
                continue;
            }
            catch (BlobException e) when (e.Failure == BlobFailure.Missing)
            {
                return false;
            }
            if (_written.Count == ChunksRememberedMax)
            {
                _written.Clear();
            }
            _written.Add(id);
        }
        await AddAsync(listKey, list);
        return true;
    }
}
