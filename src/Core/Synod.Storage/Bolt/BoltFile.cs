using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Synod.Storage.Bolt;

/// <summary>Reads bytes of a file. All requested bytes must exist.</summary>
/// <param name="offset">The position of the first byte.</param>
/// <param name="into">Is filled completely.</param>
internal delegate void BoltSource(long offset, Span<byte> into);

/// <summary>Receives an element of a bucket. The spans are valid only during the call.</summary>
/// <param name="key">The key.</param>
/// <param name="value">The value.</param>
internal delegate void BoltVisitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>
/// A bbolt file is damaged. The message continues a sentence about the file, such as "it is cut off".
/// </summary>
internal sealed class BoltDamageException(string message) : Exception(message);

/// <summary>A bucket at the top of a bbolt file.</summary>
/// <param name="Name">The name.</param>
/// <param name="Root">The root page, or 0 if <paramref name="Inline"/> contains the whole bucket.</param>
/// <param name="Inline">The only leaf of a small bucket.</param>
internal sealed record BoltBucket(string Name, ulong Root, ReadOnlyMemory<byte> Inline);

/// <summary>
/// Reads a bbolt file. Every number of the file is checked before it is used. For any content, a pass over a bucket
/// reads at most as many bytes as the file has. It returns the elements in the order of their keys, or throws a
/// <see cref="BoltDamageException"/>.
/// </summary>
internal sealed class BoltFile
{
    /// <summary>The largest size of one leaf, which can consist of several pages.</summary>
    public const int PageRunBytesMax = 1 << 30;

    private const int PageBytesMin = 512;
    private const int PageBytesMax = 64 << 10;
    private const int DepthMax = 64;

    private readonly BoltSource _read;
    private readonly long _length;
    private readonly BoltMeta _meta;

    /// <summary>Reads the meta pages and the names of all buckets.</summary>
    /// <param name="read">The file.</param>
    /// <param name="length">The length of the file, without a hash at its end.</param>
    /// <exception cref="BoltDamageException">The meta pages or the list of buckets are damaged.</exception>
    public BoltFile(BoltSource read, long length)
    {
        ArgumentNullException.ThrowIfNull(read);
        _read = read;
        _length = length;
        _meta = ReadMeta();
        var buckets = new List<BoltBucket>();
        Visit(_meta.Root, default, (uint flags, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        {
            if (flags != BoltFormat.BucketElement || value.Length < BoltFormat.BucketHeaderBytes)
            {
                throw new BoltDamageException("its list of buckets contains something else");
            }
            buckets.Add(new BoltBucket(
                Encoding.Latin1.GetString(key), BinaryPrimitives.ReadUInt64LittleEndian(value),
                value[BoltFormat.BucketHeaderBytes..].ToArray()));
        });
        Buckets = buckets;
    }

    private delegate void ElementVisitor(uint flags, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>The buckets at the top, in the order of their names.</summary>
    public IReadOnlyList<BoltBucket> Buckets { get; }

    /// <summary>Whether a file is a bbolt file, damaged or not, according to its first bytes.</summary>
    /// <param name="start">The first bytes; 4 KiB are enough.</param>
    public static bool IsOne(ReadOnlySpan<byte> start) =>
        start.Length > BoltFormat.PageHeaderBytes && BoltMeta.HasMagic(start[BoltFormat.PageHeaderBytes..]);

    /// <summary>Visits all elements of a bucket in the order of their keys.</summary>
    /// <exception cref="BoltDamageException">The bucket is damaged. Some elements may have been visited.</exception>
    public void Visit(BoltBucket bucket, BoltVisitor visitor)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        ArgumentNullException.ThrowIfNull(visitor);
        Visit(bucket.Root, bucket.Inline, (uint flags, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        {
            if (flags != 0)
            {
                throw new BoltDamageException($"the bucket {bucket.Name} contains another bucket");
            }
            visitor(key, value);
        });
    }

    /// <summary>
    /// The last key of a bucket, or no bytes if the bucket is empty. Reads only one branch of the tree.
    /// </summary>
    /// <exception cref="BoltDamageException">A page of that branch is damaged.</exception>
    public byte[] LastKey(BoltBucket bucket)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        var walk = new Walk(this);
        var page = bucket.Root == 0 ? new BoltPage(bucket.Inline, 0) : walk.Read(bucket.Root, 0);
        for (var depth = 1; !page.IsLeaf; depth++)
        {
            page = walk.Read(page.ChildAt(page.Count - 1), depth);
        }
        return page.Count == 0 ? [] : page.KeyAt(page.Count - 1).ToArray();
    }

    private void Visit(ulong root, ReadOnlyMemory<byte> inline, ElementVisitor visitor)
    {
        var walk = new Walk(this);
        if (root == 0)
        {
            walk.VisitLeaf(new BoltPage(inline, 0), visitor);
        }
        else
        {
            walk.Visit(root, 0, visitor);
        }
    }

    private BoltMeta ReadMeta()
    {
        BoltMeta? best = null;
        var bytes = new byte[BoltFormat.PageHeaderBytes + BoltMeta.Bytes];
        // The position of the second meta page depends on the page size. If the first one is damaged, all sizes are
        // tried.
        for (var at = 0L; at <= PageBytesMax && at + bytes.Length <= _length; at = at == 0 ? PageBytesMin : at * 2)
        {
            _read(at, bytes);
            if (BoltMeta.Read(bytes.AsSpan(BoltFormat.PageHeaderBytes)) is { } meta
                && (at == 0 || at == meta.PageBytes)
                && (best is null || meta.Transaction > best.Value.Transaction))
            {
                best = meta;
            }
        }
        var found = best ?? throw new BoltDamageException("both of its meta pages are damaged");
        if (found.PageBytes is < PageBytesMin or > PageBytesMax || !BitOperations.IsPow2(found.PageBytes))
        {
            throw new BoltDamageException($"its page size of {found.PageBytes} bytes is invalid");
        }
        if (found.Pages > (ulong)_length / found.PageBytes)
        {
            throw new BoltDamageException(
                $"it is cut off: it should have {found.Pages} pages of {found.PageBytes} bytes, not {_length} bytes");
        }
        return found;
    }

    /// <summary>One pass over a tree. It always ends, because it reads at most as many pages as the file has.</summary>
    private sealed class Walk(BoltFile file)
    {
        private readonly List<byte[]> _buffers = [];
        private byte[] _lastKey = [];
        private int _lastKeyBytes = -1;
        private ulong _pagesRead;

        public void Visit(ulong id, int depth, ElementVisitor visitor)
        {
            var page = Read(id, depth);
            if (page.IsLeaf)
            {
                VisitLeaf(page, visitor);
                return;
            }
            for (var i = 0; i < page.Count; i++)
            {
                Visit(page.ChildAt(i), depth + 1, visitor);
            }
        }

        public void VisitLeaf(BoltPage page, ElementVisitor visitor)
        {
            var left = page.Bytes;
            for (var i = 0; i < page.Count; i++)
            {
                var key = page.KeyAt(i);
                var value = page.ValueAt(i);
                // Otherwise a small file could have gigabytes of values.
                left -= key.Length + value.Length;
                if (left < 0)
                {
                    throw new BoltDamageException($"the elements of page {page.Id} overlap");
                }
                if (_lastKeyBytes >= 0 && key.SequenceCompareTo(_lastKey.AsSpan(0, _lastKeyBytes)) <= 0)
                {
                    throw new BoltDamageException($"the keys of page {page.Id} are not in order");
                }
                if (key.Length > _lastKey.Length)
                {
                    _lastKey = new byte[key.Length];
                }
                key.CopyTo(_lastKey);
                _lastKeyBytes = key.Length;
                visitor(page.FlagsAt(i), key, value);
            }
        }

        public BoltPage Read(ulong id, int depth)
        {
            if (id < BoltFormat.FirstPage || id >= file._meta.Pages || depth > DepthMax)
            {
                throw new BoltDamageException($"a reference to page {id} is outside of the file or part of a cycle");
            }
            if (depth == _buffers.Count)
            {
                _buffers.Add(new byte[file._meta.PageBytes]);
            }
            var offset = (long)id * file._meta.PageBytes;
            var buffer = _buffers[depth];
            file._read(offset, buffer.AsSpan(0, (int)file._meta.PageBytes));
            var pages = 1L + BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(12));
            var bytes = pages * file._meta.PageBytes;
            if (pages > (long)(file._meta.Pages - id) || bytes > PageRunBytesMax)
            {
                throw new BoltDamageException($"page {id} has an invalid length of {pages} pages");
            }
            _pagesRead += (ulong)pages;
            if (_pagesRead > file._meta.Pages)
            {
                throw new BoltDamageException($"page {id} is part of more than one branch");
            }
            if (bytes > buffer.Length)
            {
                _buffers[depth] = buffer = new byte[bytes];
                file._read(offset, buffer.AsSpan(0, (int)bytes));
            }
            else if (pages > 1)
            {
                file._read(offset, buffer.AsSpan(0, (int)bytes));
            }
            return new BoltPage(buffer.AsMemory(0, (int)bytes), id);
        }
    }
}
