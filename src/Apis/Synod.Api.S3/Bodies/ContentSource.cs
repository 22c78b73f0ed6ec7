using System.Buffers;
using System.Security.Cryptography;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Transfers;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Bodies;

/// <summary>The content of a put or a part, with a known length.</summary>
internal abstract class ContentSource : IDisposable
{
    // S3 defines entity tags as MD5. They protect against nothing but accidents.
    private readonly IncrementalHash _md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);

    public long Length { get; protected init; }

    public string ETag => Convert.ToHexStringLower(_md5.GetCurrentHash());

    /// <summary>
    /// A further checksum of the content. Set it before the first read; it is disposed with the content.
    /// </summary>
    public Checksum? Checksum { get; set; }

    /// <summary>That checksum as a header, after the last read.</summary>
    public IReadOnlyList<Field> Checksums => Checksum is null ? [] : [new(Checksum.Header, Checksum.ToBase64())];

    /// <summary>Returns the number of bytes. Only the file of a form can end before the buffer is full.</summary>
    public async Task<int> FillAsync(Memory<byte> buffer)
    {
        var filled = 0;
        while (filled < buffer.Length && await ReadAsync(buffer[filled..]) is > 0 and var count)
        {
            _md5.AppendData(buffer.Span.Slice(filled, count));
            Checksum?.Append(buffer.Span.Slice(filled, count));
            filled += count;
        }
        return filled;
    }

    /// <summary>Returns the next bytes in a buffer of the call, in memory. Only a form's file has fewer.</summary>
    public async Task<TransferBuffer> ReceiveAsync(S3Call call, int bytes)
    {
        var buffer = await call.BufferAsync(bytes);
        buffer.BeginWithRoom(bytes);
        // Reads go through a piece, because the buffer can leave the memory while one waits for the client.
        var piece = ArrayPool<byte>.Shared.Rent(Math.Min(bytes, TransferMemory.PieceBytes));
        while (await FillAsync(piece.AsMemory(0, Math.Min(piece.Length, bytes - buffer.Length))) is > 0 and var count)
        {
            await buffer.AddAsync(piece.AsMemory(0, count));
        }
        ArrayPool<byte>.Shared.Return(piece);
        if (!buffer.IsSpilled)
        {
            return buffer;
        }
        var loaded = await call.BufferAsync(buffer.Length);
        loaded.BeginWithRoom(buffer.Length);
        await buffer.MoveToAsync(loaded);
        call.Buffers.Remove(buffer).Dispose();
        return loaded;
    }

    /// <summary>Reads and verifies the whole content. The caller must have limited its length.</summary>
    public async Task<byte[]> ReadAllAsync()
    {
        var bytes = new byte[Length];
        await FillAsync(bytes);
        await FinishAsync();
        return bytes;
    }

    /// <summary>Verifies the content after its last byte. Nothing may be committed before.</summary>
    public virtual Task FinishAsync() => Task.CompletedTask;

    public virtual void Dispose()
    {
        _md5.Dispose();
        Checksum?.Dispose();
    }

    /// <summary>Reads at least one byte, or throws. The file of a form returns 0 at its end.</summary>
    protected abstract ValueTask<int> ReadAsync(Memory<byte> buffer);
}
