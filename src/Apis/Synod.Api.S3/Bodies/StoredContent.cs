using System.Buffers;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Bodies;

/// <summary>A range of a stored version.</summary>
internal sealed class StoredContent : ContentSource
{
    private const int ChunkBytes = ChunkId.ContentBytesMax;

    private readonly IAsyncEnumerator<ReadOnlyMemory<byte>> _pieces;
    private ReadOnlyMemory<byte> _rest;

    public StoredContent(BlobNode store, ObjectKey key, ObjectVersion version, ByteRange range) =>
        (_pieces, Length) = (PiecesAsync(store, key, version, range).GetAsyncEnumerator(), range.Length);

    /// <summary>Returns the next bytes; none at the end. They are valid until the next call.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> NextAsync(int bytesMax)
    {
        if (_rest.IsEmpty && await _pieces.MoveNextAsync())
        {
            _rest = _pieces.Current;
        }
        var piece = _rest[..Math.Min(_rest.Length, bytesMax)];
        _rest = _rest[piece.Length..];
        return piece;
    }

    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        var piece = await NextAsync(buffer.Length);
        piece.CopyTo(buffer);
        return piece.IsEmpty ? throw new InvalidOperationException("A read beyond the range.") : piece.Length;
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(
        BlobNode store, ObjectKey key, ObjectVersion version, ByteRange range)
    {
        if (!version.Inline.IsEmpty)
        {
            yield return version.Inline.Slice((int)range.Start, (int)range.Length);
        }
        // A new array for each chunk would cause collections of the whole heap.
        var buffers = new byte[2][];
        var offset = 0L;
        foreach (var extent in version.Extents)
        {
            var (from, to) = (Math.Max(0, range.Start - offset), Math.Min(extent.Size, range.End - offset));
            offset += extent.Size;
            var chunks = from < to ? await store.ChunksOfAsync(key, extent.Blob) : [];
            for (Task<ReadOnlyMemory<byte>>? ahead = null; from < to;)
            {
                var (index, skipped) = ((int)(from / ChunkBytes), (int)(from % ChunkBytes));
                var count = (int)Math.Min(ChunkBytes - skipped, to - from);
                var chunk = await (ahead ?? store.ReadAsync(chunks[index], BufferOf(index)));
                from += count;
                ahead = from < to ? store.ReadAsync(chunks[index + 1], BufferOf(index + 1)) : null;
                yield return chunk.Slice(skipped, count);
            }
        }
        // After a failure the buffers are not returned, because a read may still fill one.
        foreach (var buffer in buffers.OfType<byte[]>())
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        Memory<byte> BufferOf(int index) =>
            range.Length < ChunkBytes ? default : buffers[index % 2] ??= ArrayPool<byte>.Shared.Rent(ChunkBytes);
    }
}
