namespace Synod.Storage.Memory;

/// <summary>
/// A file in memory. Parts that were never written take no space, as a journal's segments are mostly zeros.
/// </summary>
internal sealed class MemoryFile(long length)
{
    private const int PageBytes = 64 << 10;

    private readonly List<byte[]?> _pages = [];

    public long Length { get; private set; } = length;

    public int Read(long offset, Span<byte> into)
    {
        var total = (int)Math.Clamp(Length - offset, 0, into.Length);
        for (var done = 0; done < total;)
        {
            var (page, at) = ((int)((offset + done) / PageBytes), (int)((offset + done) % PageBytes));
            var part = into[done..Math.Min(total, done + PageBytes - at)];
            if (page < _pages.Count && _pages[page] is { } bytes)
            {
                bytes.AsSpan(at, part.Length).CopyTo(part);
            }
            else
            {
                part.Clear();
            }
            done += part.Length;
        }
        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        Length = Math.Max(Length, offset + bytes.Length);
        while (!bytes.IsEmpty)
        {
            var (page, at) = ((int)(offset / PageBytes), (int)(offset % PageBytes));
            while (_pages.Count <= page)
            {
                _pages.Add(null);
            }
            var part = bytes[..Math.Min(bytes.Length, PageBytes - at)];
            part.CopyTo((_pages[page] ??= new byte[PageBytes]).AsSpan(at));
            bytes = bytes[part.Length..];
            offset += part.Length;
        }
    }
}
