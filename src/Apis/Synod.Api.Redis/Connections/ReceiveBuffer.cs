using System.Buffers;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Connections;

/// <summary>The received bytes of one connection that are not parsed yet, in contiguous memory.</summary>
internal sealed class ReceiveBuffer(ByteBudget budget)
{
    /// <summary>A buffer of this size is never refused, so that long commands cannot lock out short ones.</summary>
    public const int BytesMin = 4096;

    private byte[] _bytes = [];
    private int _start;
    private int _end;

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Span => _bytes.AsSpan(_start, _end - _start);

    /// <summary>Whether the buffer has more than its smallest size.</summary>
    public bool IsLarge => _bytes.Length > BytesMin;

    /// <summary>So many bytes are never refused.</summary>
    public int RoomBytes => Math.Max(_bytes.Length - _end, BytesMin - Span.Length);

    /// <summary>Adds received bytes. The parser limits the length of a command, and thereby this buffer.</summary>
    /// <param name="received">The bytes.</param>
    /// <param name="aheadBytes">The other bytes that this connection holds in the budget.</param>
    /// <returns>False if other connections hold the memory for them.</returns>
    public bool TryAppend(in ReadOnlySequence<byte> received, long aheadBytes = 0)
    {
        var length = (int)received.Length;
        if (_bytes.Length - _end < length && !TryGrow(length, aheadBytes))
        {
            return false;
        }
        received.CopyTo(_bytes.AsSpan(_end));
        _end += length;
        return true;
    }

    /// <summary>Gives an empty buffer room for <see cref="Append"/>, even above the limit of the budget.</summary>
    public void Begin(int bytes)
    {
        _bytes = ArrayPool<byte>.Shared.Rent(bytes);
        budget.Take(_bytes.Length);
    }

    /// <summary>Adds bytes for which the buffer has room.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    /// <summary>Removes bytes from the start. An empty buffer uses no memory.</summary>
    public void Consume(int count)
    {
        _start += count;
        if (_start == _end)
        {
            Release();
        }
    }

    /// <summary>Discards all bytes.</summary>
    public void Release()
    {
        if (_bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
            budget.Return(_bytes.Length);
        }
        _bytes = [];
        _start = _end = 0;
    }

    private bool TryGrow(int length, long aheadBytes)
    {
        var used = Span;
        var needed = Math.Max(used.Length + length, BytesMin);
        // Doubling limits how often a long command is copied while it arrives in small parts.
        var larger = ArrayPool<byte>.Shared.Rent(needed > _bytes.Length ? Math.Max(needed, 2 * _bytes.Length) : needed);
        if (needed == BytesMin)
        {
            budget.Take(larger.Length);
        }
        else if (!budget.TryTakeMore(larger.Length, _bytes.Length + aheadBytes))
        {
            ArrayPool<byte>.Shared.Return(larger);
            return false;
        }
        used.CopyTo(larger);
        var count = used.Length;
        Release();
        (_bytes, _end) = (larger, count);
        return true;
    }
}
