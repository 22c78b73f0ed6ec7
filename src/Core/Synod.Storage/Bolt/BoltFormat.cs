using System.Buffers.Binary;

namespace Synod.Storage.Bolt;

/// <summary>Constants of the bbolt file format, version 2. All fields are little-endian.</summary>
internal static class BoltFormat
{
    /// <summary>The page size in files that this code writes. Other files can have another one.</summary>
    public const int PageBytes = 4096;

    /// <summary>The size of a page header: number, kind, count of elements, count of additional pages.</summary>
    public const int PageHeaderBytes = 16;

    /// <summary>The size of an element in the table after the page header, for leaves and branches.</summary>
    public const int ElementBytes = 16;

    /// <summary>The size of a bucket header: the number of its root page, and a counter.</summary>
    public const int BucketHeaderBytes = 16;

    /// <summary>The largest bucket that is stored in its parent's leaf.</summary>
    public const int InlineBucketBytesMax = PageBytes / 4;

    /// <summary>The largest element count of a page header.</summary>
    public const int ElementsPerPageMax = ushort.MaxValue;

    public const ushort BranchPage = 0x01;
    public const ushort LeafPage = 0x02;
    public const ushort MetaPage = 0x04;
    public const ushort FreeListPage = 0x10;

    /// <summary>The flag of a leaf element that is a bucket.</summary>
    public const uint BucketElement = 0x01;

    /// <summary>The number of the first page after the two meta pages.</summary>
    public const ulong FirstPage = 2;

    public static void WritePageHeader(Span<byte> page, ulong id, ushort kind, int count, int further)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(page, id);
        BinaryPrimitives.WriteUInt16LittleEndian(page[8..], kind);
        BinaryPrimitives.WriteUInt16LittleEndian(page[10..], checked((ushort)count));
        BinaryPrimitives.WriteUInt32LittleEndian(page[12..], (uint)further);
    }
}
