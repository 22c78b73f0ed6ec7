using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>The chunks of one <see cref="BlobUpload"/> on their way to their quorums.</summary>
/// <param name="node">The node of the upload.</param>
/// <param name="hasEnded">Whether the upload is disposed. Any thread calls it.</param>
internal sealed class UploadCopies(BlobNode node, Func<bool> hasEnded)
{
    /// <summary>Each task returns the configuration whose quorum has its chunk.</summary>
    private readonly Queue<Task<ulong>> _storing = new();
    private ulong _oldestConfiguration = ulong.MaxValue;

    /// <summary>The oldest of those configurations. Call <see cref="WaitForAllAsync"/> first.</summary>
    public ulong OldestConfiguration
    {
        get
        {
            Check.That(_storing.Count == 0);
            return _oldestConfiguration;
        }
    }

    /// <summary>Begins to store a chunk, when few enough others are on their way.</summary>
    public async Task StoreAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        await WaitAsync(remaining: BlobUpload.ChunksInFlightMax - 1);
        _storing.Enqueue(node.Actor.RunAsync(() => node.Copies.StoreAsync(id, content, hasEnded)));
    }

    /// <summary>Does the same for chunks that the cluster should already have.</summary>
    public async Task ConfirmAsync(IReadOnlyList<ChunkId> chunks)
    {
        foreach (var id in chunks)
        {
            await StoreAsync(id, default);
        }
    }

    /// <summary>Confirms all chunks of the upload again, so that earlier configurations no longer count.</summary>
    public Task RenewAsync(IReadOnlyList<ChunkId> all)
    {
        Check.That(_storing.Count == 0);
        _oldestConfiguration = ulong.MaxValue;
        return ConfirmAsync(all);
    }

    public Task WaitForAllAsync() => WaitAsync(remaining: 0);

    private async Task WaitAsync(int remaining)
    {
        while (_storing.Count > remaining)
        {
            _oldestConfiguration = Math.Min(_oldestConfiguration, await _storing.Dequeue());
        }
    }
}
