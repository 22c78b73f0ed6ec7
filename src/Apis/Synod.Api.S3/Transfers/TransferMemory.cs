using Synod.Blobs.Chunks;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Limits;

namespace Synod.Api.S3.Transfers;

/// <summary>The memory of all uploads and downloads of a node. By default it has no limit.</summary>
#pragma warning disable CA1001 // The semaphore has no handle.
internal sealed class TransferMemory
#pragma warning restore CA1001
{
    /// <summary>The most bytes that pass between a client and a buffer in one step.</summary>
    public const int PieceBytes = StallRule.ProgressBytesMin;

    private const int TransfersMin = 224;
    private const int ChunksMin = 4;
    private const int AnswerBytesMin = 4 << 20;

    /// <summary>Keeps the order of arrival among the requests that wait for <see cref="Chunks"/>.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>One piece for each long transfer. That is all that a slow client keeps.</summary>
    public ByteBudget Pieces { get; init; } = new(long.MaxValue);

    /// <summary>The chunks that are being received, stored, read or sent.</summary>
    public ByteBudget Chunks { get; init; } = new(long.MaxValue);

    /// <summary>The long XML answers. They exist before they are counted.</summary>
    public ByteBudget Answers { get; init; } = new(long.MaxValue);

    public static TransferMemory Claim(ClientContext clients, long wantedBytes) => new()
    {
        Pieces = new(Claim(clients, "transfers", wantedBytes / 2, TransfersMin * PieceBytes)),
        Chunks = new(Claim(clients, "chunks", wantedBytes, ChunksMin * ChunkId.ContentBytesMax))
        {
            Spill = clients.Spill,
        },
        Answers = new(Claim(clients, "answers", wantedBytes, AnswerBytesMin)) { Spill = clients.Spill },
    };

    /// <summary>Takes bytes of <see cref="Chunks"/>, after earlier callers. One can exceed the limit.</summary>
    public async Task TakeAsync(int bytes, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            await Chunks.WaitAsync(cancellation);
            Chunks.Take(bytes);
        }
        finally
        {
            _turn.Release();
        }
    }

    private static MemoryShare Claim(ClientContext clients, string purpose, long wanted, long least) =>
        clients.Claim(purpose, Math.Max(wanted, least), least);
}
