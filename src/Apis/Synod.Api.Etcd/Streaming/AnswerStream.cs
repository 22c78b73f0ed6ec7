using System.Buffers;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.Etcd.Streaming;

/// <summary>Sends an answer and its <see cref="StreamedParts"/> as fast as its client reads.</summary>
/// <param name="node">Copies the pieces from the store.</param>
/// <param name="write">Sends a piece. Its result is false if the client has left.</param>
/// <param name="abort">Aborts the call. A status cannot follow a part of a message.</param>
internal sealed class AnswerStream(INode node, Func<ReadOnlyMemory<byte>, Task<bool>> write, Action abort)
{
    /// <summary>The length of a piece while memory is short.</summary>
    public const int ShortPieceBytes = 16 * 1024;

    private const int PieceBytes = 256 * 1024;
    private const int Revoked = -1;

    /// <summary>The time for one piece even with enough memory, because the store keeps compacted versions.</summary>
    private static readonly TimeSpan StalledMax = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns whether the whole answer was sent. The caller then returns its buffer.</summary>
    public async Task<bool> SendAsync(PooledBuffer answer)
    {
        if (answer.Streamed is not { } parts)
        {
            return await WriteAsync(answer.WrittenMemory, answer.Budget!).ConfigureAwait(false);
        }
        var (offset, streamed) = (0, 0L);
        foreach (var part in parts.All)
        {
            if (!await WriteAsync(answer.WrittenMemory[offset..part.Offset], parts.Budget).ConfigureAwait(false))
            {
                return false;
            }
            offset = part.Offset;
            while (!part.IsRead)
            {
                if (await SendPieceAsync(parts, part).ConfigureAwait(false) is not { } bytes)
                {
                    return false;
                }
                streamed += bytes;
            }
        }
        Check.That(streamed == parts.Bytes);
        return await WriteAsync(answer.WrittenMemory[offset..], parts.Budget).ConfigureAwait(false);
    }

    /// <returns>The length of the piece, or null if the call has ended.</returns>
    private async Task<int?> SendPieceAsync(StreamedParts parts, StreamedPart part)
    {
        var room = parts.Budget.IsShort ? ShortPieceBytes : PieceBytes;
        var piece = ArrayPool<byte>.Shared.Rent(room);
        parts.Budget.Take(room);
        try
        {
            var length = await ReadAsync(parts, part, piece.AsMemory(0, room)).ConfigureAwait(false);
            if (length == Revoked)
            {
                abort();
                return null;
            }
            return await WriteAsync(piece.AsMemory(0, length), parts.Budget).ConfigureAwait(false) ? length : null;
        }
        finally
        {
            parts.Budget.Return(room);
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    private async Task<int> ReadAsync(StreamedParts parts, StreamedPart part, Memory<byte> into)
    {
        while (true)
        {
            // The rights of the caller were checked when the answer was made.
            var read = await node.ReadAsync(
                Caller.Anonymous, linearizable: false, static (_, _) => true,
                _ => parts.Hold.IsRevoked ? Revoked : part.Read(parts.Hold, into.Span)).ConfigureAwait(false);
            if (read.Failure is not (Failure.TooManyRequests or Failure.LimitExceeded))
            {
                return read.Failure is null ? read.Value : Revoked;
            }
            await Task.Delay(RetryAfter).ConfigureAwait(false);
        }
    }

    private async Task<bool> WriteAsync(ReadOnlyMemory<byte> bytes, AnswerBudget budget)
    {
        while (!bytes.IsEmpty)
        {
            var piece = bytes[..Math.Min(bytes.Length, PieceBytes)];
            bytes = bytes[piece.Length..];
            if (!await budget.WaitForClientAsync(write(piece), abort, StalledMax).ConfigureAwait(false))
            {
                return false;
            }
        }
        return true;
    }
}
