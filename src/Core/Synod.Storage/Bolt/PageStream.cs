using Synod.Contracts.Messages;

namespace Synod.Storage.Bolt;

/// <summary>Writes pages and numbers them in order. If the writer only measures, it keeps no bytes.</summary>
internal sealed class PageStream(bool isMeasuring)
{
    private readonly ByteWriter _waiting = new();

    public bool IsMeasuring => isMeasuring;

    /// <summary>The number of the next page.</summary>
    public ulong Next { get; private set; }

    /// <summary>The number of bytes that were not taken yet.</summary>
    public int Waiting => _waiting.Length;

    /// <summary>Adds a page, and additional ones if its content needs them.</summary>
    /// <param name="kind">The kind of the page, such as <see cref="BoltFormat.LeafPage"/>.</param>
    /// <param name="count">The number of elements.</param>
    /// <param name="bytes">The size with the header.</param>
    /// <param name="id">The number of the page.</param>
    /// <returns>The bytes after the header, all zero; empty if the writer only measures.</returns>
    public Span<byte> Add(ushort kind, int count, long bytes, out ulong id)
    {
        var pages = (bytes + BoltFormat.PageBytes - 1) / BoltFormat.PageBytes;
        id = Next;
        Next += (ulong)pages;
        if (isMeasuring)
        {
            return default;
        }
        var page = _waiting.Take(checked((int)(pages * BoltFormat.PageBytes)));
        page.Clear();
        BoltFormat.WritePageHeader(page, id, kind, count, (int)pages - 1);
        return page[BoltFormat.PageHeaderBytes..];
    }

    /// <summary>Returns the waiting bytes and removes them.</summary>
    public byte[] TakeWaiting()
    {
        var bytes = _waiting.Span.ToArray();
        _waiting.Clear();
        return bytes;
    }
}
