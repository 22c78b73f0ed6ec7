using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Storage.Values;

/// <summary>
/// Looks for damaged values in the segments of the journal. A segment can outlast both snapshots that cover it, and
/// then no start replays it. A put has the key, the length of the value with seven bits in each byte, and the value.
/// The search needs no intact record, because the checksum of the value proves a find.
/// </summary>
internal sealed class JournalSearch
{
    /// <summary>The bytes that one step examines.</summary>
    private const int StepBytes = 1 << 20;

    private readonly IDisk _disk;
    private readonly Queue<string> _segments;

    /// <summary>By the last byte of the key and the first byte of the length.</summary>
    private readonly List<Sought>?[] _sought = new List<Sought>?[1 << 16];
    private readonly byte[] _buffer;

    /// <summary>The longest <see cref="Sought.Head"/>. Each step reads so many bytes again.</summary>
    private readonly int _overlap;
    private long _offset;
    private int _missing;

    /// <exception cref="IOException">The directory cannot be listed.</exception>
    public JournalSearch(IDisk disk, IReadOnlyList<DamagedValue> values)
    {
        _disk = disk;
        _segments = new(disk.List().Where(static name => SegmentName.TryParse(name, out _)));
        foreach (var value in values)
        {
            var sought = new Sought(value, HeadOf(value.Name));
            (_sought[PairAt(sought.Head, value.Name.Key.Length - 1)] ??= []).Add(sought);
            _overlap = Math.Max(_overlap, sought.Head.Length);
        }

        _missing = values.Count;
        _buffer = new byte[StepBytes + _overlap];
    }

    public bool HasEnded => _segments.Count == 0 || _missing == 0;

    /// <summary>Examines the next part, and hands out the values in it.</summary>
    /// <returns>Why a segment could not be read, or null.</returns>
    public string? Step(Action<DamagedValue, byte[]> found)
    {
        var name = _segments.Peek();
        var count = 0;
        string? error = null;
        try
        {
            var read = _disk.Read(name, _offset, _buffer);
            Examine(name, _buffer.AsSpan(0, read), found);
            count = read;
        }
        catch (IOException e)
        {
            error = Disks.DiskErrors.IsMissing(e) ? null : $"{name} cannot be read: {e.Message}";
        }
        finally
        {
            _disk.Close(name); // The journal may delete or reuse the segment at any time.
        }

        _offset += StepBytes;
        if (count < _buffer.Length)
        {
            _segments.Dequeue();
            _offset = 0;
        }

        return error;
    }

    private static int PairAt(ReadOnlySpan<byte> bytes, int at) => (bytes[at] << 8) | bytes[at + 1];

    private static byte[] HeadOf(ValueName name)
    {
        List<byte> head = [.. name.Key.Span];
        var length = (uint)name.Length;
        for (; length >= 0x80; length >>= 7)
        {
            head.Add((byte)(length | 0x80));
        }

        return [.. head, (byte)length];
    }

    private void Examine(string name, ReadOnlySpan<byte> bytes, Action<DamagedValue, byte[]> found)
    {
        for (var at = 0; at < bytes.Length - 1; at++)
        {
            var candidates = _sought[PairAt(bytes, at)];
            for (var i = 0; i < candidates?.Count; i++)
            {
                var (value, head) = candidates[i];
                var start = at + 1 - value.Name.Key.Length;
                if (start >= 0 && bytes[start..].StartsWith(head)
                    && Read(name, _offset + start + head.Length, value.Name) is { } content)
                {
                    candidates.RemoveAt(i--);
                    _missing--;
                    found(value, content);
                }
            }
        }
    }

    private byte[]? Read(string segment, long offset, ValueName name)
    {
        var bytes = new byte[name.Length];
        return _disk.Read(segment, offset, bytes) == bytes.Length && Crc32C.Of(bytes) == name.Checksum ? bytes : null;
    }

    /// <param name="Value">The value.</param>
    /// <param name="Head">The bytes before it.</param>
    private sealed record Sought(DamagedValue Value, byte[] Head);
}
