using Synod.Api.S3.Protocol;
using Synod.Api.S3.Transfers;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Bodies;

/// <summary>A range of a stored version. The request frees the buffers that are left at its end.</summary>
internal sealed class StoredContent : ContentSource
{
    private const int ChunkBytes = ChunkId.ContentBytesMax;

    private readonly S3Call _call;
    private readonly ObjectKey _key;
    private readonly ObjectVersion _version;
    private readonly ByteRange _range;
    private readonly IAsyncEnumerator<TransferBuffer> _buffers;
    private TransferBuffer? _current;

    public StoredContent(S3Call call, ObjectKey key, ObjectVersion version, ByteRange range)
    {
        (_call, _key, _version, _range) = (call, key, version, range);
        _buffers = BuffersAsync().GetAsyncEnumerator();
        Length = range.Length;
    }

    /// <summary>Returns a buffer with the next bytes, which the caller takes from it; null at the end.</summary>
    public async ValueTask<TransferBuffer?> NextAsync()
    {
        if (_current is { Length: 0 })
        {
            _call.Buffers.Remove(_current).Dispose();
            _current = null;
        }
        if (_current is null && await _buffers.MoveNextAsync())
        {
            _current = _buffers.Current;
            await _current.LoadAsync();
        }
        return _current;
    }

    /// <summary>Returns the chunks of the range, if a blob with the same content has the same ones.</summary>
    public async Task<IReadOnlyList<ChunkId>?> FindChunksAsync()
    {
        List<ChunkId> chunks = [];
        var bytes = 0L;
        await foreach (var part in PartsAsync())
        {
            if (part.Count != part.ChunkLength || bytes % ChunkBytes != 0)
            {
                return null;
            }
            chunks.Add(part.Id);
            bytes += part.Count;
        }
        return chunks.Count > 0 ? chunks : null;
    }

    /// <summary>Reads the whole content for its entity tag and its checksum.</summary>
    public Task DigestAsync() => ReadToEndAsync(FillAsync);

    /// <summary>Reads the whole content for one checksum, without the cost of the entity tag.</summary>
    public async Task<Field> CalculateAsync(string header)
    {
        using var checksum = new Checksum(header);
        await ReadToEndAsync(async piece =>
        {
            var count = await ReadAsync(piece);
            checksum.Append(piece.Span[..count]);
            return count;
        });
        return new Field(checksum.Header, checksum.ToBase64());
    }

    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer) =>
        await (await NextAsync() ?? throw new InvalidOperationException("A read beyond the range.")).TakeAsync(buffer);

    private async Task ReadToEndAsync(Func<Memory<byte>, Task<int>> read)
    {
        var piece = new byte[Math.Min(Length, TransferMemory.PieceBytes)];
        for (var left = Length; left > 0;)
        {
            left -= await read(piece.AsMemory(0, (int)Math.Min(left, piece.Length)));
        }
        await NextAsync(); // It frees the last chunk.
    }

    /// <summary>The next chunk is read while the caller takes one, unless other requests need the memory.</summary>
    private async IAsyncEnumerable<TransferBuffer> BuffersAsync()
    {
        if (!_version.Inline.IsEmpty && _range.Length > 0)
        {
            yield return _call.Buffers.ForAnswer(_version.Inline.Slice((int)_range.Start, (int)_range.Length), false);
        }
        TransferBuffer? earlier = null;
        await foreach (var part in PartsAsync())
        {
            _call.Http.RequestAborted.ThrowIfCancellationRequested();
            if (earlier is not null && !_call.Buffers.HasSpareMemory)
            {
                yield return earlier;
                earlier = null;
            }
            var buffer = await _call.BufferAsync(part.ChunkLength);
            buffer.BeginWith(ReadAsync(part));
            if (earlier is not null)
            {
                yield return earlier;
            }
            earlier = buffer;
        }
        if (earlier is not null)
        {
            yield return earlier;
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(ChunkPart part) =>
        (await _call.Store.ReadAsync(part.Id)).Slice(part.Start, part.Count);

    private async IAsyncEnumerable<ChunkPart> PartsAsync()
    {
        var offset = 0L;
        foreach (var extent in _version.Extents)
        {
            var (from, to) = (Math.Max(0, _range.Start - offset), Math.Min(extent.Size, _range.End - offset));
            offset += extent.Size;
            var chunks = from < to ? await _call.Store.ChunksOfAsync(_key, extent.Blob) : [];
            while (from < to)
            {
                var start = (int)(from % ChunkBytes);
                var length = (int)Math.Min(ChunkBytes, extent.Size - (from - start));
                var count = (int)Math.Min(length - start, to - from);
                yield return new ChunkPart(chunks[(int)(from / ChunkBytes)], length, start, count);
                from += count;
            }
        }
    }

    private readonly record struct ChunkPart(ChunkId Id, int ChunkLength, int Start, int Count);
}
