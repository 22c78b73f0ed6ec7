using System.Buffers;
using System.Runtime.CompilerServices;
using Synod.Api.Etcd.Streaming;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// A growing buffer with arrays from the shared pool. It has one owner at a time. The owner either passes it on or
/// calls <see cref="Return"/>, never both.
/// </summary>
/// <param name="budget">Limits the memory; null for no limit.</param>
internal sealed class PooledBuffer(AnswerBudget? budget = null) : IBufferWriter<byte>
{
    private const int FirstBytes = 512;
    private const int FewBytes = 56;

    /// <summary>Larger arrays do not come from the pool, which would keep them after a single large answer.</summary>
    private const int PooledBytesMax = 1024 * 1024;

    /// <summary>Keys and events are copied up to this length even if memory is short.</summary>
    private const int AlwaysCopiedBytes = AnswerBudget.SmallBytes / 2;

    /// <summary>Copies take at most this part of the budget, so that the streamed parts have room.</summary>
    private const int CopiedPartDivisor = 16;

    /// <summary>
    /// An upper bound for the fields after keys or events: six numbers of up to ten bytes with their tags. Each copy
    /// reserves this space, because a failure at the end of a frame of events would stop the node.
    /// </summary>
    private const int LastFieldsBytesMax = 128;

    private byte[] _bytes = [];
    private BudgetShare? _share;

    /// <summary>Whether the buffer is large enough to count in the budget.</summary>
    public bool IsCounted => _share is not null;

    /// <summary>The memory of the buffer, if it does not count in the budget.</summary>
    public int UncountedBytes => (IsCounted ? 0 : _bytes.Length) + (Streamed?.UncountedBytes ?? 0);

    /// <summary>
    /// The longest allowed content, in addition to the limits of the budget. A buffer with this limit never streams.
    /// </summary>
    public long BytesMax { get; set; } = long.MaxValue;

    /// <summary>The number of written bytes.</summary>
    public int Length { get; private set; }

    /// <summary>The parts of the content that stay in the store; null if the buffer has all of it.</summary>
    public StreamedParts? Streamed { get; private set; }

    /// <summary>The length of the content, with the streamed parts.</summary>
    public long TotalLength => Length + (Streamed?.Bytes ?? 0);

    /// <summary>Whether the content exceeds <see cref="AnswerBudget.LengthMax"/>.</summary>
    public bool IsTooLong => TotalLength > budget?.LengthMax;

    public AnswerBudget? Budget => budget;

    /// <summary>The written bytes.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>The written bytes, as memory.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => _bytes.AsMemory(0, Length);

    /// <summary>Appends <paramref name="count"/> bytes; the caller must write all of them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Append(int count)
    {
        Ensure(count);
        var span = _bytes.AsSpan(Length, count);
        Length += count;
        return span;
    }

    /// <summary>Makes room for the copy of a key or an event. Returns false if it must be streamed instead.</summary>
    /// <param name="count">Its length.</param>
    /// <param name="before">The length of earlier messages that are sent together with this one.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryReserveCopy(int count, long before = 0)
    {
        var wanted = (long)Length + count + LastFieldsBytesMax;
        if (Streamed is not null)
        {
            return false;
        }
        if (before + wanted <= AlwaysCopiedBytes || budget is null || BytesMax != long.MaxValue)
        {
            Ensure(count + LastFieldsBytesMax);
            return true;
        }
        var most = Math.Clamp(budget.BytesMax / CopiedPartDivisor, AnswerBudget.SmallBytes, PooledBytesMax);
        return before + wanted <= most && (wanted <= _bytes.Length || (!budget.IsShort && TryGrow(wanted)));
    }

    /// <summary>Returns the streamed parts. Their hold lasts until the buffer is cleared.</summary>
    public StreamedParts Stream(VersionHolds holds, VersionHold? older = null) =>
        Streamed ??= new StreamedParts(older?.AddUser() ?? holds.Take(), budget!);

    /// <summary>
    /// Gives a buffer without memory a small array of its own. The pool keeps few arrays and takes a lock, so it is
    /// slower for many short answers that one thread writes and another thread returns.
    /// </summary>
    public void ExpectFewBytes() => _bytes = _bytes.Length == 0 ? new byte[FewBytes] : _bytes;

    /// <summary>Appends bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Append(bytes.Length));

    /// <summary>Returns bytes that were appended earlier, so that the caller can fill them in.</summary>
    public Span<byte> At(int offset, int count) => _bytes.AsSpan(offset, count);

    /// <summary>Removes all bytes and keeps the memory.</summary>
    public void Clear()
    {
        Length = 0;
        Streamed?.Release();
        Streamed = null;
    }

    /// <summary>Removes the first <paramref name="count"/> bytes. An empty buffer returns its memory.</summary>
    public void RemoveFirst(int count)
    {
        if (count == Length)
        {
            Return();
        }
        else if (count > 0)
        {
            Written[count..].CopyTo(_bytes);
            Length -= count;
        }
    }

    /// <summary>Returns the memory to the pool. The buffer is empty and can be used again.</summary>
    public void Return()
    {
        ReturnArray(_bytes);
        _bytes = [];
        Clear();
        if (_share is { } share)
        {
            share.GiveBack();
            _share = null;
        }
    }

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _bytes.Length - Length);
        Length += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Ensure(Math.Max(sizeHint, 1));
        return _bytes.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Ensure(Math.Max(sizeHint, 1));
        return _bytes.AsSpan(Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Ensure(int count)
    {
        if (Length + (long)count > _bytes.Length)
        {
            Grow(Length + (long)count);
        }
    }

    private void Grow(long wanted)
    {
        if (!TryGrow(wanted))
        {
            throw new AnswerTooLargeException(wanted);
        }
    }

    private bool TryGrow(long wanted)
    {
        if (wanted > Math.Min(BytesMax, Array.MaxLength))
        {
            return false;
        }
        var bytes = Math.Max(wanted, Math.Max(_bytes.Length * 2L, FirstBytes));
        if (budget is not null && bytes > AnswerBudget.SmallBytes)
        {
            // The doubling leaves room for the copies of the same answer, whose buffer can be twice their length.
            var most = Math.Min(budget.AnswerBytesMax, budget.BytesMax - (budget.BytesMax / CopiedPartDivisor * 2));
            bytes = Math.Max(wanted, Math.Min(bytes, wanted <= most ? most : budget.AnswerBytesMax));
            var share = _share ?? new BudgetShare(budget);
            if (!share.TryGrowTo(bytes))
            {
                return false;
            }
            _share = share;
        }
        var capacity = (int)Math.Min(bytes, Array.MaxLength);
        byte[] larger;
        try
        {
            larger = capacity <= PooledBytesMax
                ? ArrayPool<byte>.Shared.Rent(capacity)
                : GC.AllocateUninitializedArray<byte>(capacity);
        }
        catch (OutOfMemoryException) when (IsCounted)
        {
            return false; // The caller streams, waits or refuses, as if the budget were used up.
        }
        _bytes.AsSpan(0, Length).CopyTo(larger);
        ReturnArray(_bytes);
        _bytes = larger;
        return true;
    }

    private static void ReturnArray(byte[] bytes)
    {
        if (bytes.Length is >= FirstBytes and <= PooledBytesMax)
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }
}
