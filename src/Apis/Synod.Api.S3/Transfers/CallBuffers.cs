using Synod.Api.S3.Protocol;
using Synod.Contracts.Memory;
using Synod.Hosting.Limits;

namespace Synod.Api.S3.Transfers;

/// <summary>
/// The buffers of one request. They can leave the memory while the request waits for its client, or for further memory.
/// So no request waits for one that waits itself.
/// </summary>
internal sealed class CallBuffers(TransferMemory memory, TimeProvider time) : IDisposable
{
    /// <summary>Shorter content is not counted. The limit on connections bounds its memory.</summary>
    private const int SmallBytesMax = TransferMemory.PieceBytes;

    /// <summary>The longest wait for memory. The AWS clients give up after a minute without an answer.</summary>
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(50);

    /// <summary>A timer reads it, so each change replaces the array.</summary>
    private volatile TransferBuffer[] _buffers = [];

    /// <summary>Whether the request has counted content.</summary>
    public bool IsLong { get; private set; }

    /// <summary>Whether a chunk can be read before it is needed, because no other request lacks memory.</summary>
    public bool HasSpareMemory => !memory.Chunks.IsShort;

    public bool IsBlockingOthers =>
        (IsLong && memory.Pieces.IsShort) || Array.Exists(_buffers, static buffer => buffer.HoldsScarceMemory);

    /// <summary>Waits until the node has memory for a chunk. The caller begins the buffer.</summary>
    public async ValueTask<TransferBuffer> ForChunkAsync(int bytes, CancellationToken aborted)
    {
        if (bytes <= SmallBytesMax)
        {
            return Add(memory.Chunks, 0);
        }
        if (!IsLong && !memory.Pieces.TryTake(TransferMemory.PieceBytes))
        {
            throw new S3Exception(503, "SlowDown", "Too many uploads and downloads run on this node.");
        }
        IsLong = true;
        if (!HasSpareMemory || !memory.Chunks.TryTake(bytes))
        {
            await WaitForMemoryAsync(bytes, aborted);
        }
        return Add(memory.Chunks, bytes);
    }

    /// <summary>Counts an answer that is already in memory.</summary>
    /// <param name="bytes">The answer.</param>
    /// <param name="mayRefuse">Only a read may be refused, because SlowDown says that nothing has changed.</param>
    public TransferBuffer ForAnswer(ReadOnlyMemory<byte> bytes, bool mayRefuse)
    {
        var counted = bytes.Length > SmallBytesMax ? bytes.Length : 0;
        if (counted > 0 && mayRefuse && memory.Answers.FreeBytes <= 0)
        {
            throw new S3Exception(503, "SlowDown", "Too many answers wait for clients to read them.");
        }
        memory.Answers.Take(counted);
        var buffer = Add(memory.Answers, counted);
        LentMemory.Hold(bytes); // An inline content can lie in a peer's frame, which the registers still use.
        buffer.BeginWith(Task.FromResult(bytes));
        return buffer;
    }

    /// <summary>The buffer no longer leaves the memory, and the caller must dispose it.</summary>
    public TransferBuffer Remove(TransferBuffer buffer)
    {
        _buffers = Array.FindAll(_buffers, other => other != buffer);
        return buffer;
    }

    /// <summary>Awaits a read or a write of the client.</summary>
    public ValueTask<T> WaitAsync<T>(ValueTask<T> client) =>
        client.IsCompleted || _buffers.Length == 0 ? client : WaitSlowlyAsync(client.AsTask());

    public void Dispose()
    {
        Array.ForEach(_buffers, static buffer => buffer.Dispose());
        _buffers = [];
        memory.Pieces.Return(IsLong ? TransferMemory.PieceBytes : 0);
        IsLong = false;
    }

    private TransferBuffer Add(ByteBudget budget, int takenBytes)
    {
        var buffer = new TransferBuffer(budget, takenBytes, time);
        _buffers = [.. _buffers, buffer];
        return buffer;
    }

    private async ValueTask<T> WaitSlowlyAsync<T>(Task<T> client)
    {
        await SpillDuringAsync(client);
        return await client;
    }

    private async Task WaitForMemoryAsync(int bytes, CancellationToken aborted)
    {
        using var deadline = new CancellationTokenSource(QueueTimeout, time);
        using var abort = aborted.Register(deadline.Cancel);
        var taking = memory.TakeAsync(bytes, deadline.Token);
        await SpillDuringAsync(taking);
        try
        {
            await taking;
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            throw new S3Exception(503, "SlowDown", "Too many uploads and downloads wait on this node.");
        }
    }

    /// <summary>It throws nothing, because the caller must still await the task.</summary>
    private async ValueTask SpillDuringAsync(Task wait)
    {
        foreach (var buffer in _buffers)
        {
            await buffer.SpillDuringAsync(wait);
        }
    }
}
