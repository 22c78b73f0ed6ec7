using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Chunks;

namespace Synod.Api.S3.Transfers;

/// <summary>
/// Adds a content to an upload in chunks. Each one has memory until it has its quorum. Chunks that arrive quickly share
/// one write of their list, because that costs a sync on every voter.
/// </summary>
internal sealed class ChunkUpload(S3Call call, BlobUpload upload, ContentSource content)
{
    private const int ChunkBytes = ChunkId.ContentBytesMax;
    private const int GatheredMax = 4;

    /// <summary>Complete chunks cannot leave the memory, so they wait for the next one only this long.</summary>
    private static readonly TimeSpan GatherMax = TimeSpan.FromMilliseconds(20);

    private List<(TransferBuffer Buffer, Task<ChunkId> Id)> _gathered = [];
    private Task _adding = Task.CompletedTask;

    /// <summary>The addition before the last one. The next chunk waits for it, and reports its failure.</summary>
    private Task _earlier = Task.CompletedTask;

    /// <summary>Stores and verifies the content.</summary>
    /// <param name="bytesMax">A form does not state the length of its file. A longer one is refused.</param>
    /// <returns>The length.</returns>
    public async Task<long> RunAsync(long bytesMax)
    {
        var size = 0L;
        try
        {
            while (size < content.Length && size % ChunkBytes == 0
                && await ReceiveAsync((int)Math.Min(content.Length - size, ChunkBytes)) is { Length: > 0 } chunk)
            {
                size += chunk.Length;
                if (size > bytesMax)
                {
                    throw new S3Exception(400, "EntityTooLarge", $"The file may have at most {bytesMax} bytes.");
                }
                await GatherAsync(chunk, bytesLeft: content.Length - size);
            }
            AddGathered();
            await content.FinishAsync();
        }
        finally
        {
            _gathered.ForEach(static chunk => _ = FreeAfterAsync(chunk.Id, [chunk.Buffer]));
            await _adding; // Otherwise it could announce the upload after its disposal.
        }
        return size;
    }

    private static async Task FreeAfterAsync(Task use, List<TransferBuffer> buffers)
    {
        await use.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The upload reports a failure.
        buffers.ForEach(static buffer => buffer.Dispose());
    }

    private async Task<TransferBuffer> ReceiveAsync(int bytes)
    {
        call.Http.RequestAborted.ThrowIfCancellationRequested();
        var receiving = content.ReceiveAsync(call, bytes);
        if (_gathered.Count > 0)
        {
            await ((Task)receiving).WaitAsync(GatherMax, call.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!receiving.IsCompleted)
            {
                AddGathered();
            }
        }
        return await receiving;
    }

    /// <summary>A chunk is hashed while the next one is read. No chunk waits for the last one.</summary>
    private async Task GatherAsync(TransferBuffer chunk, long bytesLeft)
    {
        await _earlier;
        call.Buffers.Remove(chunk);
        var id = bytesLeft > 0 ? Task.Run(Hash) : Task.FromResult(Hash());
        _gathered.Add((chunk, id));
        if (_gathered.Count == GatheredMax || bytesLeft <= ChunkBytes || !call.Buffers.HasSpareMemory)
        {
            AddGathered();
        }

        ChunkId Hash() => ChunkId.Of(chunk.Content.Span);
    }

    private void AddGathered()
    {
        if (_gathered.Count == 0)
        {
            return;
        }
        var adding = AddAsync(_gathered, _adding);
        _ = FreeAfterAsync(adding.Unwrap(), _gathered.ConvertAll(static chunk => chunk.Buffer));
        _earlier = _adding;
        _adding = adding;
        _gathered = [];
    }

    private async Task<Task> AddAsync(List<(TransferBuffer Buffer, Task<ChunkId> Id)> chunks, Task earlier)
    {
        var ids = await Task.WhenAll(chunks.Select(static chunk => chunk.Id));
        await earlier;
        return await upload.AddAllAsync([.. ids.Zip(chunks.Select(static chunk => chunk.Buffer.Content))]);
    }
}
