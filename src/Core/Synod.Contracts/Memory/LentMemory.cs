using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Synod.Paxos;

namespace Synod.Contracts.Memory;

/// <summary>
/// Memory for a chunk or a long frame, whose array is used again after its last release. A new array for each one would
/// cause page faults and full collections. Any thread may call it.
/// </summary>
/// <remarks>
/// A release is optional, because the garbage collector frees the array too. Memory that is used after its last release
/// throws, instead of showing the bytes of its next user.
/// </remarks>
internal sealed class LentMemory : MemoryManager<byte>
{
    /// <summary>The lengths of the arrays differ by this much. Shorter memory is an ordinary array.</summary>
    private const int StepBytes = 64 << 10;

    /// <summary>Each array has this much room beyond its steps, for the headers before a content.</summary>
    private const int HeaderBytesMax = 8 << 10;

    private const int PageBytes = 4096;

    private const int StepsMax = 32;

    /// <summary>The released arrays of each length. They count as garbage, so a full collection frees them.</summary>
    private static readonly ConcurrentStack<WeakReference<byte[]>>[] s_spares =
        [.. Enumerable.Range(0, StepsMax + 1).Select(static _ => new ConcurrentStack<WeakReference<byte[]>>())];

    private readonly int _start;
    private readonly int _length;
    private byte[]? _array;
    private int _holders = 1;

    private LentMemory(byte[] array, int length)
    {
        _array = array;
        _length = length;
        _start = (int)(-(Marshal.UnsafeAddrOfPinnedArrayElement(array, 0) + length) & (PageBytes - 1));
    }

    private byte[] Array => Volatile.Read(ref _array) ?? throw new ObjectDisposedException(nameof(LentMemory));

    /// <summary>
    /// Returns memory with one holder. Its content is undefined. It ends with a page, unless the runtime moves it. So a
    /// disk can usually take a content of whole pages at its end without a copy.
    /// </summary>
    public static Memory<byte> Rent(int bytes)
    {
        var steps = (bytes - HeaderBytesMax + StepBytes - 1L) / StepBytes;
        if (bytes <= StepBytes + HeaderBytesMax || steps > StepsMax)
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }
        while (s_spares[steps].TryPop(out var spare))
        {
            if (spare.TryGetTarget(out var array))
            {
                return new LentMemory(array, bytes).Memory;
            }
        }
        var fresh = GC.AllocateUninitializedArray<byte>((int)(steps * StepBytes) + HeaderBytesMax + PageBytes);
        return new LentMemory(fresh, bytes).Memory;
    }

    /// <summary>Adds a holder to the memory of which these bytes are a part. Other memory needs none.</summary>
    public static void Hold(ReadOnlyMemory<byte> part)
    {
        if (MemoryMarshal.TryGetMemoryManager(part, out LentMemory? lent))
        {
            var holders = Interlocked.Increment(ref lent._holders);
            Check.That(holders > 1);
        }
    }

    /// <summary>Removes a holder, which must not use any part of the memory again.</summary>
    public static void Release(ReadOnlyMemory<byte> part)
    {
        if (!MemoryMarshal.TryGetMemoryManager(part, out LentMemory? lent))
        {
            return;
        }
        var holders = Interlocked.Decrement(ref lent._holders);
        Check.That(holders >= 0);
        if (holders == 0)
        {
            var array = Interlocked.Exchange(ref lent._array, null)!;
            s_spares[array.Length / StepBytes].Push(new WeakReference<byte[]>(array));
        }
    }

    public override Span<byte> GetSpan() => Array.AsSpan(_start, _length);

    public override MemoryHandle Pin(int elementIndex = 0) => Array.AsMemory(_start + elementIndex).Pin();

    public override void Unpin()
    {
        // The handle of the array unpins it.
    }

    protected override bool TryGetArray(out ArraySegment<byte> segment)
    {
        segment = new ArraySegment<byte>(Array, _start, _length);
        return true;
    }

    protected override void Dispose(bool disposing)
    {
        // No holder has the manager itself.
    }
}
