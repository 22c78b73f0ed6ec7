using System.Buffers.Binary;
using System.Text;
using Synod.Paxos;

namespace Synod.Storage.Bolt;

/// <summary>The size and the root of a bbolt file, which its first pages contain.</summary>
/// <param name="Root">The root page of the bucket that contains all others.</param>
/// <param name="Pages">The number of pages.</param>
internal readonly record struct BoltExtent(ulong Root, ulong Pages)
{
    /// <summary>The length of the file in bytes.</summary>
    public long Bytes => (long)Pages * BoltFormat.PageBytes;
}

/// <summary>
/// Writes a bbolt file sequentially. The memory it needs does not depend on the size of the file.
/// </summary>
/// <remarks>
/// The first page contains the number of the root page and the number of pages. Both are known only at the end. So the
/// caller adds the same buckets and elements twice: first to a writer that only measures, then to one that gets the
/// measured extent.
/// </remarks>
internal sealed class BoltWriter
{
    private const int MetaPages = 2;

    private readonly PageStream _pages;
    private readonly BoltExtent? _extent;
    private readonly SortedDictionary<string, byte[]> _buckets = new(StringComparer.Ordinal);
    private string? _name;
    private TreeBuilder? _tree;

    /// <summary>Starts a file.</summary>
    /// <param name="extent">
    /// The result of <see cref="End"/> of a measuring writer. Null creates a measuring writer.
    /// </param>
    public BoltWriter(BoltExtent? extent = null)
    {
        _extent = extent;
        _pages = new PageStream(isMeasuring: extent is null);
        for (var i = 0u; i < MetaPages; i++)
        {
            var meta = _pages.Add(BoltFormat.MetaPage, 0, BoltFormat.PageBytes, out _);
            if (extent is { } known)
            {
                new BoltMeta(BoltFormat.PageBytes, known.Root, BoltFormat.FirstPage, known.Pages, i).Write(meta);
            }
        }
        _pages.Add(BoltFormat.FreeListPage, 0, BoltFormat.PageBytes, out _);
    }

    /// <summary>Whether the writer only measures and writes no values.</summary>
    public bool IsMeasuring => _pages.IsMeasuring;

    /// <summary>The number of bytes that <see cref="Take"/> would return.</summary>
    public int Waiting => _pages.Waiting;

    /// <summary>Starts a bucket.</summary>
    /// <param name="name">The name, in ASCII.</param>
    public void BeginBucket(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Check.That(_tree is null);
        _name = name;
        _tree = new TreeBuilder(_pages);
    }

    /// <summary>Adds an element to the bucket.</summary>
    /// <param name="key">The key; it must be greater than the previous one.</param>
    /// <param name="valueBytes">The length of the value.</param>
    /// <returns>
    /// The memory for the value. The caller fills it before the next call. Empty if <see cref="IsMeasuring"/>.
    /// </returns>
    public Span<byte> Add(ReadOnlySpan<byte> key, int valueBytes)
    {
        Check.That(_tree is not null && !key.IsEmpty);
        return _tree.Add(0, key, valueBytes);
    }

    /// <summary>Ends the bucket.</summary>
    public void EndBucket()
    {
        Check.That(_tree is not null);
        var leaf = _tree.Leaf;
        var isInline = _tree.IsOneLeaf && leaf.Bytes <= BoltFormat.InlineBucketBytesMax;
        var value = new byte[BoltFormat.BucketHeaderBytes + (isInline ? (int)leaf.Bytes : 0)];
        if (isInline)
        {
            var page = value.AsSpan(BoltFormat.BucketHeaderBytes);
            BoltFormat.WritePageHeader(page, 0, BoltFormat.LeafPage, leaf.Count, 0);
            leaf.MoveTo(page[BoltFormat.PageHeaderBytes..]);
        }
        else
        {
            BinaryPrimitives.WriteUInt64LittleEndian(value, _tree.End());
        }
        _buckets.Add(_name!, value);
        _tree = null;
    }

    /// <summary>Writes the bucket that contains all others, and ends the file.</summary>
    /// <returns>The extent of the file.</returns>
    public BoltExtent End()
    {
        Check.That(_tree is null);
        var root = new TreeBuilder(_pages);
        foreach (var (name, value) in _buckets)
        {
            var into = root.Add(BoltFormat.BucketElement, Encoding.ASCII.GetBytes(name), value.Length);
            if (!IsMeasuring)
            {
                value.CopyTo(into);
            }
        }
        var extent = new BoltExtent(root.End(), _pages.Next);
        Check.That(_extent is null || _extent == extent);
        return extent;
    }

    /// <summary>Returns the complete pages that were written since the last call.</summary>
    public byte[] Take() => _pages.TakeWaiting();
}
