using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Blobs;

/// <summary>
/// Writes one blob, or the blobs of a copy. The order of its steps makes collection safe (decision 0019): the object's
/// register names the upload, then the blob's list names a chunk, and only then a node is asked to keep that chunk. The
/// reads for the commit run beside these steps (decision 0071).
/// </summary>
/// <remarks>Call one method at a time. After a failure, only dispose the upload.</remarks>
internal sealed class BlobUpload : IDisposable
{
    /// <summary>The most chunks of one upload that wait for their quorum.</summary>
    public const int ChunksInFlightMax = 3;

    /// <summary>The most lists of chunks that one copy reads or writes together.</summary>
    public const int ListsInFlightMax = 64;

    private const int CommitAttemptsMax = 8;

    private readonly BlobNode _node;
    private readonly ObjectKey _key;
    private readonly List<ChunkId> _chunks = [];
    private readonly UploadCopies _copies;
    private volatile bool _isDisposed;
    private volatile ulong[] _blobs = [];

    /// <summary>The chunks of each blob, as a range of all chunks.</summary>
    private List<Range> _lists = [Range.All];

    /// <summary>The outcome of the announcement. It is empty if the record does not name this upload.</summary>
    private Task<ReadOnlyMemory<byte>>? _announcing;

    /// <summary>The register of the key, for the first attempt of the commit.</summary>
    private Task<RegisterView>? _seen;

    /// <summary>A read of the bucket after which no deletion of the bucket can miss the commit.</summary>
    private Task<Bucket?>? _witness;

    internal BlobUpload(BlobNode node, ObjectKey key)
    {
        _node = node;
        _key = key;
        _copies = new UploadCopies(node, () => _isDisposed);
        TakeNewIds();
    }

    /// <summary>The id of the blob. It can change while chunks are added.</summary>
    public ulong Blob => _blobs[0];

    /// <summary>After <see cref="SharePartsAsync"/>, the id for each part.</summary>
    public IReadOnlyList<ulong> Blobs => _blobs;

    internal ObjectKey Key => _key;

    private string Register => field ??= RegisterKeys.OfObject(_key);

    /// <summary>Whether this node has another upload of the key. That one would spoil a write without a read.</summary>
    private bool HasRival => _node.Uploads.Any(other => other.Value != this && other.Value._key == _key);

    /// <summary>Adds a chunk. Its memory must never change.</summary>
    public Task AddAsync(ReadOnlyMemory<byte> content) => AddAllAsync([(ChunkId.Of(content.Span), content)]);

    /// <summary>Adds chunks with one write of the list. The caller may release their memory after the call.</summary>
    /// <returns>A task that ends when they have their quorums. The commit reports its failure.</returns>
    public async Task<Task> AddAllAsync(IReadOnlyList<(ChunkId Id, ReadOnlyMemory<byte> Content)> chunks)
    {
        await ListAsync([.. chunks.Select(static chunk => chunk.Id)]);
        List<Task> storing = [];
        foreach (var (id, content) in chunks)
        {
            storing.Add(await _copies.StoreAsync(id, content));
        }
        return Task.WhenAll(storing);
    }

    /// <summary>Adds the chunks of another blob. They are transferred only if no quorum has them.</summary>
    public async Task ShareAsync(IReadOnlyList<ChunkId> chunks)
    {
        await ListAsync(chunks);
        await _copies.ShareAsync(chunks);
    }

    /// <summary>Like <see cref="ShareAsync"/>, with a blob for each part. It must be the only content.</summary>
    public Task SharePartsAsync(IReadOnlyList<IReadOnlyList<ChunkId>> parts)
    {
        Check.That(_chunks.Count == 0 && _announcing is null && parts.Count > 0);
        List<ChunkId> all = [];
        _lists = [];
        foreach (var part in parts)
        {
            _lists.Add(all.Count..(all.Count + part.Count));
            all.AddRange(part);
        }
        TakeNewIds();
        return ShareAsync(all);
    }

    /// <summary>Waits until every chunk is on a quorum, and then changes the object in one step.</summary>
    /// <param name="change">Makes the record refer to the blob. It can be called several times.</param>
    public Task CommitAsync(Func<ObjectRecord, ObjectRecord> change) =>
        CommitAsync(record => ValueTask.FromResult(Commit(record, change)));

    /// <summary>Commits a change that depends on versioning. It gets the bucket whose versioning applies.</summary>
    public Task CommitAsync(Bucket bucket, Func<ObjectRecord, Bucket, ObjectRecord> change)
    {
        var early = _chunks.Count > 0 && _seen is { } seen ? ReadBucketAfterAsync(seen) : null;
        return CommitAsync(async record =>
        {
            // A deletion that marks the bucket later finds a version and gives up, unless this write fails.
            var isFound = record.Versions.Count > 0;
            var reading = early ?? (isFound ? _node.Catalog.ReadBucketAsync(bucket.Name) : null);
            _witness = isFound ? reading : null;
            early = null; // It was read after the record of the first attempt only.
            // A short put of a new key replaces nothing, so its write does not wait for the setting of versioning.
            var current = record.Versions.Count + _chunks.Count == 0
                ? bucket
                : await _node.Catalog.RefreshAsync(bucket, record, reading);
            return Commit(record, each => change(each, current));
        });
    }

    /// <summary>Ends the upload. If it is not committed, the next pass of this node cancels it.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        ForgetIds();
    }

    /// <summary>
    /// Begins the first step before the caller has read the bucket. Clients see nothing of it, and a pass removes it if
    /// the upload ends without a commit. A later method reports its failure.
    /// </summary>
    /// <param name="hasChunks">Whether the content will probably have chunks.</param>
    internal void Prepare(bool hasChunks)
    {
        if (!HasRival)
        {
            _seen = hasChunks ? null : _node.Registers.ReadAsync(Register);
            _announcing = hasChunks ? AnnounceAsync() : null;
        }
    }

    /// <summary>Like <see cref="Catalog.ConfirmBucketAsync"/>, but it uses the read of the commit if it can.</summary>
    internal async Task<bool> ConfirmBucketAsync(Bucket bucket) =>
        (_witness is not null && await _witness is { Deletion: 0 } current && current.Id == bucket.Id)
        || await _node.Catalog.ConfirmBucketAsync(bucket);

    private void TakeNewIds()
    {
        ForgetIds();
        _blobs = [.. _lists.Select(_ => _node.NewId())];
        Array.ForEach(_blobs, blob => _node.Uploads[blob] = this);
    }

    private void ForgetIds() => Array.ForEach(_blobs, blob => _node.Uploads.TryRemove(blob, out _));

    private ObjectRecord Commit(ObjectRecord record, Func<ObjectRecord, ObjectRecord> change) => _chunks.Count == 0
        ? change(record.WithoutUpload(Blob))
        : record.Commit(_blobs, _copies.OldestConfiguration, change);

    private Task<ReadOnlyMemory<byte>> AnnounceAsync() =>
        _node.Registers.ChangeAsync(Register, CompareAndSet.EncodeAnnouncement(Blob, _node.Environment.Self));

    /// <summary>Waits for the announcement, if there is one. Returns whether the record names this upload.</summary>
    private async Task<bool> EndAnnouncementAsync()
    {
        var outcome = _announcing is null ? default : await _announcing;
        if (CompareAndSet.CreatedBy(Blob, _node.Environment.Self, outcome.Span) is { } created)
        {
            _seen = Task.FromResult(created);
        }
        _announcing = null;
        return !outcome.IsEmpty;
    }

    private async Task<Bucket?> ReadBucketAfterAsync(Task record)
    {
        await record;
        return await _node.Catalog.ReadBucketAsync(_key.Bucket);
    }

    private async Task CommitAsync(Func<ObjectRecord, ValueTask<ObjectRecord>> commit)
    {
        await EndAnnouncementAsync();
        for (var attempt = 0; attempt < CommitAttemptsMax; attempt++, _seen = null)
        {
            await _copies.WaitForAllAsync();
            ObjectRecord after;
            try
            {
                after = await _node.Catalog.UpdateAsync(
                    _key, commit, ignoresMemoryLimit: false, _seen is null ? null : await _seen);
            }
            catch (BlobException e) when (_chunks.Count > 0 && IsLostWithVoter(e))
            {
                after = await FindOutcomeAsync() ?? throw new BlobException(BlobFailure.Unknown, e.Message);
            }
            if (!after.IsRunning(Blob))
            {
                return;
            }
            // The write was lost, or the members have changed and their repair has passed this object.
            await _copies.RenewAsync(_chunks);
        }
        throw new BlobException(BlobFailure.Unavailable, "The members changed too often during the upload.");
    }

    /// <summary>The client of a member without a vote should not notice that another member has died.</summary>
    private bool IsLostWithVoter(BlobException e) => e.Failure == BlobFailure.Unknown && _node.Relay.IsNeeded;

    /// <summary>
    /// Returns a record that shows whether a lost commit has happened, or null. The rewrite changes the version of the
    /// register, so the commit cannot happen later.
    /// </summary>
    private async Task<ObjectRecord?> FindOutcomeAsync()
    {
        try
        {
            await _node.Registers.RewriteAsync(Register);
            var record = await _node.Catalog.ReadAsync(_key);
            return record.IsCommitted(Blob) || record.IsRunning(Blob) ? record : null;
        }
        catch (BlobException)
        {
            return null; // The caller reports that the outcome is unknown.
        }
    }

    private async Task ListAsync(IReadOnlyList<ChunkId> chunks)
    {
        var (earlier, firstBlob) = (_chunks.Count, Blob);
        _chunks.AddRange(chunks);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await WriteListsAsync(isFirst: earlier == 0 || Blob != firstBlob);
                break;
            }
            catch (BlobException e) when (IsLostWithVoter(e) && attempt < MetadataRelay.WriteAttemptsMax)
            {
                // The lost write can still happen, and replace a later list. So the upload continues as another blob.
                TakeNewIds();
                if (_isDisposed)
                {
                    Dispose(); // Otherwise no pass would ever cancel the new blob.
                    throw;
                }
                _announcing = null;
            }
        }
        if (Blob != firstBlob)
        {
            await _copies.WaitForAllAsync(); // A chunk that is still on its way cannot be confirmed.
            await _copies.ConfirmAsync(_chunks[..earlier]);
        }
    }

    private async Task WriteListsAsync(bool isFirst)
    {
        _seen = null; // It lacks this upload, or becomes too old in a long one.
        if (isFirst)
        {
            _announcing ??= _blobs.Length > 1 || HasRival ? null : AnnounceAsync();
            if (await EndAnnouncementAsync())
            {
                _seen ??= _node.Registers.ReadAsync(Register);
            }
            else
            {
                await _node.Catalog.UpdateAsync(_key, record => _blobs.Aggregate(
                    record, (begun, blob) => begun.Begin(blob, _node.Environment.Self, _node.Uploads.ContainsKey)));
            }
        }
        foreach (var together in _blobs.Zip(_lists).Chunk(ListsInFlightMax))
        {
            await Task.WhenAll(together.Select(list => _node.Registers.WriteAsync(
                RegisterKeys.OfList(_key, list.First), RecordCodec.Write(_chunks[list.Second]))));
        }
    }
}
