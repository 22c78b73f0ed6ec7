using System.Buffers.Binary;

namespace Synod.Storage.Bolt;

/// <summary>A leaf or branch page of an untrusted file. Every position in it is checked before it is used.</summary>
internal readonly struct BoltPage
{
    private readonly ReadOnlyMemory<byte> _bytes;

    /// <exception cref="BoltDamageException">
    /// The page is neither a leaf nor a branch, or its elements do not fit into it.
    /// </exception>
    public BoltPage(ReadOnlyMemory<byte> bytes, ulong id)
    {
        _bytes = bytes;
        Id = id;
        var page = bytes.Span;
        if (page.Length < BoltFormat.PageHeaderBytes || BinaryPrimitives.ReadUInt64LittleEndian(page) != id)
        {
            throw Damaged("is at the wrong position");
        }
        var kind = BinaryPrimitives.ReadUInt16LittleEndian(page[8..]);
        Count = BinaryPrimitives.ReadUInt16LittleEndian(page[10..]);
        IsLeaf = kind == BoltFormat.LeafPage;
        if ((!IsLeaf && (kind != BoltFormat.BranchPage || Count == 0))
            || BoltFormat.PageHeaderBytes + (long)Count * BoltFormat.ElementBytes > page.Length)
        {
            throw Damaged("is neither a leaf nor a branch, or has too many elements");
        }
    }

    public ulong Id { get; }

    public int Bytes => _bytes.Length;

    /// <summary>Whether the elements are values; the elements of a branch are pages.</summary>
    public bool IsLeaf { get; }

    /// <summary>The number of elements.</summary>
    public int Count { get; }

    /// <summary>The page that an element of a branch refers to.</summary>
    public ulong ChildAt(int index) => BinaryPrimitives.ReadUInt64LittleEndian(ElementAt(index)[8..]);

    /// <summary>The flags of a leaf element: 0, or <see cref="BoltFormat.BucketElement"/>.</summary>
    public uint FlagsAt(int index) => BinaryPrimitives.ReadUInt32LittleEndian(ElementAt(index));

    /// <summary>The key of an element of a leaf.</summary>
    public ReadOnlySpan<byte> KeyAt(int index)
    {
        var element = ElementAt(index);
        var keyBytes = BinaryPrimitives.ReadUInt32LittleEndian(element[8..]);
        return keyBytes > 0 ? DataAt(index, 0, keyBytes) : throw Damaged("has an element without a key");
    }

    /// <summary>The value of an element of a leaf.</summary>
    public ReadOnlySpan<byte> ValueAt(int index)
    {
        var element = ElementAt(index);
        return DataAt(
            index, BinaryPrimitives.ReadUInt32LittleEndian(element[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(element[12..]));
    }

    private ReadOnlySpan<byte> ElementAt(int index) =>
        _bytes.Span.Slice(BoltFormat.PageHeaderBytes + index * BoltFormat.ElementBytes, BoltFormat.ElementBytes);

    private ReadOnlySpan<byte> DataAt(int index, uint skipped, uint length)
    {
        var start = BoltFormat.PageHeaderBytes + (long)index * BoltFormat.ElementBytes
            + BinaryPrimitives.ReadUInt32LittleEndian(ElementAt(index)[4..]) + skipped;
        return start + length <= _bytes.Length
            ? _bytes.Span.Slice((int)start, (int)length)
            : throw Damaged("has an element that exceeds it");
    }

    private BoltDamageException Damaged(string how) => new($"page {Id} {how}");
}
