namespace Synod.Protocol.Etcd.Http2;

/// <summary>Receives decoded header fields. The spans are valid until the call returns.</summary>
internal interface IHeaderSink
{
    void Field(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value);
}

/// <summary>
/// Decodes the header blocks of one connection (RFC 7541). The blocks must be complete and in order. Only fields that
/// enter the dynamic table cause allocations.
/// </summary>
internal sealed class HpackDecoder(int tableBytesLimit = HpackDecoder.TableBytesDefault)
{
    public const int TableBytesDefault = 4096;

    /// <summary>A longer name or value in Huffman code needs an allocation. The caller limits the block.</summary>
    private const int ScratchBytes = 32_768;

    /// <summary>The length of the shortest Huffman code.</summary>
    private const int CodeBitsMin = 5;

    // Room for a decoded name and value. It belongs to the thread, because a server has thousands of decoders.
    [ThreadStatic]
    private static byte[]? _scratch;

    private readonly HpackDynamicTable _table = new(tableBytesLimit);

    public HpackDynamicTable Table => _table;

    /// <summary>Decodes one complete block.</summary>
    /// <returns>Whether the block has changed the dynamic table.</returns>
    /// <exception cref="Http2ProtocolException">The block is malformed. The decoder cannot be used any
    /// more.</exception>
    public bool Decode<TSink>(ReadOnlySpan<byte> block, ref TSink sink)
        where TSink : IHeaderSink
    {
        var (fieldSeen, isChanged) = (false, false);
        while (!block.IsEmpty)
        {
            var first = block[0];
            if (first >= 0x80)
            {
                // §6.1 indexed
                var field = Lookup(ReadInteger(ref block, 7));
                sink.Field(field.Name, field.Value);
            }
            else if (first >= 0x40)
            {
                // §6.2.1 literal with incremental indexing
                Literal(ref block, 6, out var name, out var value);
                sink.Field(name, value);
                _table.Add(new HeaderField(name.ToArray(), value.ToArray()));
                isChanged = true;
            }
            else if (first >= 0x20)
            {
                // §6.3 table size update, and §4.2: only at the start of a block
                if (fieldSeen)
                {
                    throw new Http2ProtocolException("a header table update after a field");
                }
                _table.Resize(ReadInteger(ref block, 5));
                isChanged = true;
                continue;
            }
            else
            {
                // §6.2.2, §6.2.3 literal without indexing, or never indexed
                Literal(ref block, 4, out var name, out var value);
                sink.Field(name, value);
            }
            fieldSeen = true;
        }
        return isChanged;
    }

    /// <summary>Reads an integer with a prefix of N bits (RFC 7541, §5.1).</summary>
    internal static int ReadInteger(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        if (block.IsEmpty)
        {
            throw Truncated();
        }
        var mask = (1 << prefixBits) - 1;
        var value = block[0] & mask;
        block = block[1..];
        if (value < mask)
        {
            return value;
        }
        for (var shift = 0; shift <= 21; shift += 7)
        {
            if (block.IsEmpty)
            {
                throw Truncated();
            }
            var octet = block[0];
            block = block[1..];
            value += (octet & 0x7f) << shift;
            if (octet < 0x80)
            {
                return value;
            }
        }
        throw new Http2ProtocolException("a header integer of more than 28 bits");
    }

    private void Literal(
        ref ReadOnlySpan<byte> block, int prefixBits, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        var index = ReadInteger(ref block, prefixBits);
        var scratch = _scratch ??= new byte[2 * ScratchBytes];
        name = index == 0 ? ReadString(ref block, scratch.AsSpan(0, ScratchBytes)) : Lookup(index).Name;
        value = ReadString(ref block, scratch.AsSpan(ScratchBytes));
    }

    private static ReadOnlySpan<byte> ReadString(ref ReadOnlySpan<byte> block, Span<byte> scratch)
    {
        var huffman = !block.IsEmpty && block[0] >= 0x80;
        var length = ReadInteger(ref block, 7);
        if (length > block.Length)
        {
            throw Truncated();
        }
        var raw = block[..length];
        block = block[length..];
        if (!huffman)
        {
            return raw;
        }
        var decodedMax = (int)(length * 8L / CodeBitsMin);
        var target = decodedMax <= scratch.Length ? scratch : new byte[decodedMax];
        return target[..HuffmanCode.Decode(raw, target)];
    }

    private HeaderField Lookup(int index)
    {
        if (index >= 1 && index <= HpackStaticTable.Count)
        {
            return HpackStaticTable.Get(index);
        }
        var age = index - HpackStaticTable.Count - 1;
        if (age < 0 || age >= _table.Count)
        {
            throw new Http2ProtocolException($"no header field has index {index}");
        }
        return _table.Get(age);
    }

    private static Http2ProtocolException Truncated() => new("a header block ends inside a field");
}
