using System.Buffers;
using Synod.Paxos;

namespace Synod.Hosting.Limits;

/// <summary>
/// The bytes of one slow client in the <see cref="SpillFile"/>, in their order. The memory has a checksum for each
/// slot. Call one method at a time.
/// </summary>
internal sealed class SpillQueue(SpillFile file) : IDisposable
{
    private const int SlotBytes = SpillFile.SlotBytes;

    private readonly Queue<Slot> _slots = new();
    private Slot? _last;

    /// <summary>The bytes of the first slot that have been read.</summary>
    private int _read;

    public long Bytes { get; private set; }

    /// <summary>Adds bytes, and returns how many. Those are fewer only if the disk is full or fails.</summary>
    public async ValueTask<int> AddAsync(ReadOnlyMemory<byte> bytes)
    {
        var added = 0;
        while (added < bytes.Length)
        {
            var open = _last is { Length: < SlotBytes } ? _last : null;
            var offset = open?.Length ?? 0;
            var part = bytes.Slice(added, Math.Min(bytes.Length - added, SlotBytes - offset));
            if (await file.TryWriteAsync(open?.Number, offset, part).ConfigureAwait(false) is not { } number)
            {
                break;
            }
            if (open is null)
            {
                open = new Slot(number);
                _slots.Enqueue(open);
                _last = open;
            }
            open.Checksum = Crc32C.Of(part.Span, open.Checksum);
            open.Length += part.Length;
            added += part.Length;
            Bytes += part.Length;
        }
        return added;
    }

    /// <summary>Removes the oldest bytes, at most those of one slot, and returns how many.</summary>
    /// <exception cref="IOException">The disk fails, or has changed the bytes.</exception>
    public async ValueTask<int> TakeAsync(Memory<byte> into)
    {
        var slot = _slots.Peek();
        var count = Math.Min(into.Length, slot.Length - _read);
        var whole = ArrayPool<byte>.Shared.Rent(SlotBytes);
        var length = await file.ReadAsync(slot.Number, whole.AsMemory(0, slot.Length)).ConfigureAwait(false);
        if (length != slot.Length || Crc32C.Of(whole.AsSpan(0, length)) != slot.Checksum)
        {
            throw new IOException("The disk has damaged the bytes that wait for a slow client.");
        }
        whole.AsSpan(_read, count).CopyTo(into.Span);
        ArrayPool<byte>.Shared.Return(whole);
        _read += count;
        Bytes -= count;
        if (_read == slot.Length)
        {
            FreeFirst();
        }
        return count;
    }

    /// <summary>Discards the bytes.</summary>
    public void Dispose()
    {
        Bytes = 0;
        while (_slots.Count > 0)
        {
            FreeFirst();
        }
    }

    private void FreeFirst()
    {
        file.Free(_slots.Dequeue().Number);
        _read = 0;
        if (_slots.Count == 0)
        {
            _last = null;
        }
    }

    private sealed class Slot(int number)
    {
        public int Number => number;

        public int Length { get; set; }

        public uint Checksum { get; set; }
    }
}
