using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>The chunks of one <see cref="BlobUpload"/> on their way to their quorums.</summary>
/// <param name="node">The node of the upload.</param>
/// <param name="hasEnded">Whether the upload is disposed. Any thread calls it.</param>
internal sealed class UploadCopies(BlobNode node, Func<bool> hasEnded)
{
    private const int SharesInFlightMax = 24;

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
    /// <returns>A task that ends when the chunk has its quorum, or has failed.</returns>
    public Task<Task> StoreAsync(ChunkId id, ReadOnlyMemory<byte> content) =>
        BeginAsync(new ChunkPacket(ChunkMessage.Keep, id, content), BlobUpload.ChunksInFlightMax);

    /// <summary>Does the same for the chunks of another blob. That blob's own checks find any damage.</summary>
    public async Task ShareAsync(IReadOnlyList<ChunkId> chunks)
    {
        if (!node.Environment.IsGateOpen())
        {
            await ConfirmAsync(chunks);
            return;
        }
        foreach (var id in chunks.Distinct())
        {
            await BeginAsync(new ChunkPacket(ChunkMessage.Share, id), SharesInFlightMax);
        }
    }

    /// <summary>Lets the members verify the chunks that they should already have.</summary>
    public async Task ConfirmAsync(IReadOnlyList<ChunkId> chunks)
    {
        foreach (var id in chunks.Distinct())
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

    private async Task<Task> BeginAsync(ChunkPacket request, int inFlightMax)
    {
        await WaitAsync(remaining: inFlightMax - 1);
        LentMemory.Hold(request.Content);
        var storing = node.Actor.RunAsync(async () =>
        {
            var configuration = await node.Copies.StoreAsync(request, hasEnded);
            LentMemory.Release(request.Content);
            return configuration;
        });
        _storing.Enqueue(storing);
        return storing;
    }

    private async Task WaitAsync(int remaining)
    {
        while (_storing.Count > remaining)
        {
            _oldestConfiguration = Math.Min(_oldestConfiguration, await _storing.Dequeue());
        }
    }
}
