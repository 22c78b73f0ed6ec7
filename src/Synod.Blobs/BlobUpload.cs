using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Blobs;

/// <summary>
/// Writes one blob. The order of its steps makes collection safe (decision 0019): the object's register names the
/// upload, then the blob's list names a chunk, and only then a node is asked to keep that chunk.
/// </summary>
/// <remarks>Call one method at a time. After a failure, only dispose the upload.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BlobUpload : IDisposable
{
    /// <summary>The most chunks of one upload that wait for their quorum.</summary>
    public const int ChunksInFlightMax = 3;

    private const int CommitAttemptsMax = 8;

    private readonly BlobNode _node;
    private readonly ObjectKey _key;
    private readonly List<ChunkId> _chunks = [];
    private readonly Queue<Task<ulong>> _storing = new();
    private ulong _oldestConfiguration = ulong.MaxValue;
    private volatile bool _isDisposed;

    internal BlobUpload(BlobNode node, ObjectKey key)
    {
        (_node, _key, Blob) = (node, key, node.NewId());
        node.Uploads[Blob] = this;
    }

    /// <summary>The id of the blob.</summary>
    public ulong Blob { get; }

    /// <summary>Adds a chunk. Its memory must never change.</summary>
    public async Task AddAsync(ReadOnlyMemory<byte> content)
    {
        var id = ChunkId.Of(content.Span);
        await ListAsync([id]);
        await StoreAsync(id, content);
    }

    /// <summary>Adds the chunks of another blob. They are transferred only if no quorum has them.</summary>
    public async Task ShareAsync(IReadOnlyList<ChunkId> chunks)
    {
        await ListAsync(chunks);
        await ConfirmAsync(chunks);
    }

    /// <summary>Waits until every chunk is on a quorum, and then changes the object in one step.</summary>
    /// <param name="change">Makes the record refer to the blob. It can be called several times.</param>
    public Task CommitAsync(Func<ObjectRecord, ObjectRecord> change) =>
        CommitAsync(record => ValueTask.FromResult(Commit(record, change)));

    /// <summary>Commits a change that depends on versioning. It gets the bucket whose versioning applies.</summary>
    public Task CommitAsync(Bucket bucket, Func<ObjectRecord, Bucket, ObjectRecord> change) =>
        CommitAsync(async record =>
        {
            var current = await _node.Catalog.RefreshAsync(bucket, record);
            return Commit(record, each => change(each, current));
        });

    /// <summary>Ends the upload. If it is not committed, the next pass of this node cancels it.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _node.Uploads.TryRemove(Blob, out _);
    }

    private ObjectRecord Commit(ObjectRecord record, Func<ObjectRecord, ObjectRecord> change) =>
        _chunks.Count == 0 ? change(record) : record.Commit(Blob, _oldestConfiguration, change);

    private async Task CommitAsync(Func<ObjectRecord, ValueTask<ObjectRecord>> commit)
    {
        for (var attempt = 0; attempt < CommitAttemptsMax; attempt++)
        {
            await WaitForStoresAsync(0);
            var after = await _node.Catalog.UpdateAsync(_key, commit, ignoresMemoryLimit: false);
            if (!after.IsRunning(Blob))
            {
                return;
            }
            // The members have changed, and their repair has passed this object.
            _oldestConfiguration = ulong.MaxValue;
            await ConfirmAsync(_chunks);
        }
        throw new BlobException(BlobFailure.Unavailable, "The members changed too often during the upload.");
    }

    private async Task ListAsync(IReadOnlyList<ChunkId> chunks)
    {
        if (_chunks.Count == 0)
        {
            await _node.Catalog.UpdateAsync(
                _key, record => record.Begin(Blob, _node.Environment.Self, _node.Uploads.ContainsKey));
        }
        _chunks.AddRange(chunks);
        await _node.Registers.WriteAsync(RegisterKeys.OfList(_key, Blob), RecordCodec.Write(_chunks));
    }

    private async Task ConfirmAsync(IReadOnlyList<ChunkId> chunks)
    {
        foreach (var id in chunks)
        {
            await StoreAsync(id, default);
        }
    }

    private async Task StoreAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        await WaitForStoresAsync(ChunksInFlightMax - 1);
        _storing.Enqueue(_node.Actor.RunAsync(() => _node.Copies.StoreAsync(id, content, () => _isDisposed)));
    }

    private async Task WaitForStoresAsync(int remaining)
    {
        while (_storing.Count > remaining)
        {
            _oldestConfiguration = Math.Min(_oldestConfiguration, await _storing.Dequeue());
        }
    }
}
