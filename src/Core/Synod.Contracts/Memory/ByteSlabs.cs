using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Synod.Paxos;

namespace Synod.Contracts.Memory;

/// <summary>
/// Stores keys and values in large arrays, which the garbage collector does not scan. Each slab is divided into blocks
/// of one size. Its free blocks form a linked list inside the blocks themselves. An empty slab is released.
/// </summary>
internal sealed class ByteSlabs
{
    /// <summary>The largest size of a slab that is divided into blocks.</summary>
    public const int SlabBytesMax = 1024 * 1024;

    /// <summary>
    /// The size of the first slab of a size class. Each further slab is twice as large, so small stores stay small.
    /// </summary>
    private const int SlabBytesMin = 4096;

    /// <summary>Slabs of a small store are not pinned, because only a full collection frees pinned arrays.</summary>
    private const int UnpinnedBytesMax = 256 * 1024;

    private const int OwnSlab = -1;

    private byte[][] _data = [[]];
    private Slab[] _slabs = [default];
    private readonly Stack<byte[]> _spare = new();
    private readonly SpareArrays _replaced = new();
    private int _slabCount = 1;
    private int _vacantNumber;
    private readonly int[] _withRoom = new int[SizeClasses.Count];
    private readonly int[] _nextSlabBytes = new int[SizeClasses.Count];

    /// <summary>
    /// How many empty slabs of the largest size are kept for reuse. Released ones are garbage until a full collection.
    /// Without any, short-lived bytes that just exceed a full slab would allocate a slab each time.
    /// </summary>
    public int SpareSlabsMax { get; set; } = 2;

    public long AllocatedBytes { get; private set; }

    /// <summary>Bytes of the blocks in use, including the unused end of each block.</summary>
    public long UsedBytes { get; private set; }

    public int Arrays { get; private set; }

    /// <summary>The bytes of a reference. They are valid until they are freed.</summary>
    public ReadOnlySpan<byte> this[SlabRef bytes]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _data[bytes.Slab].AsSpan(bytes.Offset, bytes.Length);
    }

    /// <inheritdoc cref="this[SlabRef]"/>
    public ReadOnlyMemory<byte> MemoryOf(SlabRef bytes) => _data[bytes.Slab].AsMemory(bytes.Offset, bytes.Length);

    public SlabRef Store(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return SlabRef.None;
        }
        Check.That(bytes.Length <= SlabRef.LengthMax);
        if (bytes.Length > SizeClasses.SharedBytesMax)
        {
            return FillOwn(AddSlab(OwnSlab, bytes.Length), bytes);
        }
        var sizeClass = SizeClasses.ClassOf(bytes.Length);
        var blockBytes = SizeClasses.BlockBytes(sizeClass);
        var number = _withRoom[sizeClass] != 0 ? _withRoom[sizeClass] : AddShared(sizeClass, blockBytes);
        var offset = TakeBlock(number, blockBytes);
        bytes.CopyTo(_data[number].AsSpan(offset));
        UsedBytes += blockBytes;
        return SlabRef.Of(number, offset, bytes.Length);
    }

    /// <summary>
    /// Frees stored bytes, and stores others. Long ones of a similar length keep their slab. Otherwise each small edit
    /// would leave garbage that only a full collection frees.
    /// </summary>
    public SlabRef Replace(SlabRef old, ReadOnlySpan<byte> bytes)
    {
        if (Math.Min(old.Length, bytes.Length) <= SizeClasses.SharedBytesMax)
        {
            Free(old);
            return Store(bytes);
        }
        var array = _data[old.Slab];
        if (!SpareArrays.Fits(array, bytes.Length))
        {
            _data[old.Slab] = _replaced.Take(bytes.Length);
            AllocatedBytes += _data[old.Slab].Length - array.Length;
            _replaced.Return(array);
        }
        UsedBytes -= old.Length;
        return FillOwn(old.Slab, bytes);
    }

    /// <summary>Frees stored bytes. The caller must not use the reference again.</summary>
    public void Free(SlabRef bytes)
    {
        if (bytes.IsNone)
        {
            return;
        }
        var number = bytes.Slab;
        ref var slab = ref _slabs[number];
        if (slab.SizeClass == OwnSlab)
        {
            UsedBytes -= bytes.Length;
            Release(number);
            return;
        }
        Check.That(slab.Live > 0);
        UsedBytes -= SizeClasses.BlockBytes(slab.SizeClass);
        MemoryMarshal.Write(_data[number].AsSpan(bytes.Offset), in slab.Free);
        slab.Free = bytes.Offset + 1;
        slab.Live--;
        if (!slab.Listed)
        {
            Link(number);
        }
        // The last slab with free blocks is kept even if it is empty. Otherwise alternating calls of Store and Free
        // could allocate and release a slab each time.
        if (slab.Live == 0 && (slab.Next != 0 || slab.Previous != 0))
        {
            Unlink(number);
            Release(number);
        }
    }

    private SlabRef FillOwn(int number, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_data[number]);
        UsedBytes += bytes.Length;
        return SlabRef.Of(number, 0, bytes.Length);
    }

    private int TakeBlock(int number, int blockBytes)
    {
        ref var slab = ref _slabs[number];
        int offset;
        if (slab.Free != 0)
        {
            offset = slab.Free - 1;
            slab.Free = MemoryMarshal.Read<int>(_data[number].AsSpan(offset));
        }
        else
        {
            offset = slab.Untouched;
            slab.Untouched += blockBytes;
        }
        slab.Live++;
        if (slab.Free == 0 && slab.Untouched + blockBytes > _data[number].Length)
        {
            Unlink(number);
        }
        return offset;
    }

    private int AddShared(int sizeClass, int blockBytes)
    {
        var bytes = Math.Clamp(Math.Max(_nextSlabBytes[sizeClass], blockBytes * 4), SlabBytesMin, SlabBytesMax);
        _nextSlabBytes[sizeClass] = bytes * 2;
        var number = AddSlab(sizeClass, bytes);
        Link(number);
        return number;
    }

    private int AddSlab(int sizeClass, int bytes)
    {
        var number = _vacantNumber;
        if (number != 0)
        {
            _vacantNumber = _slabs[number].Next;
        }
        else
        {
            number = _slabCount++;
            Check.That(number < SlabRef.SlabsMax);
            if (number == _slabs.Length)
            {
                Array.Resize(ref _slabs, number * 2);
                Array.Resize(ref _data, number * 2);
            }
        }
        _slabs[number] = new Slab { SizeClass = sizeClass };
        // Only written bytes are read, so the array need not be cleared.
        _data[number] = bytes == SlabBytesMax && _spare.TryPop(out var spare) ? spare
            : GC.AllocateUninitializedArray<byte>(bytes, pinned: AllocatedBytes + bytes > UnpinnedBytesMax);
        AllocatedBytes += bytes;
        Arrays++;
        return number;
    }

    private void Release(int number)
    {
        if (_data[number].Length == SlabBytesMax && _spare.Count < SpareSlabsMax)
        {
            _spare.Push(_data[number]);
        }

        AllocatedBytes -= _data[number].Length;
        Arrays--;
        _data[number] = [];
        _slabs[number] = new Slab { Next = _vacantNumber };
        _vacantNumber = number;
    }

    private void Link(int number)
    {
        ref var slab = ref _slabs[number];
        ref var head = ref _withRoom[slab.SizeClass];
        slab.Next = head;
        slab.Previous = 0;
        slab.Listed = true;
        if (head != 0)
        {
            _slabs[head].Previous = number;
        }
        head = number;
    }

    private void Unlink(int number)
    {
        ref var slab = ref _slabs[number];
        if (slab.Previous != 0)
        {
            _slabs[slab.Previous].Next = slab.Next;
        }
        else
        {
            _withRoom[slab.SizeClass] = slab.Next;
        }
        if (slab.Next != 0)
        {
            _slabs[slab.Next].Previous = slab.Previous;
        }
        slab.Next = 0;
        slab.Previous = 0;
        slab.Listed = false;
    }

    private struct Slab
    {
        public int SizeClass;

        /// <summary>The offset of the first block that was never used.</summary>
        public int Untouched;

        /// <summary>The number of blocks in use.</summary>
        public int Live;

        /// <summary>
        /// The offset plus one of the first free block, or 0. A free block holds the same value for the next one.
        /// </summary>
        public int Free;

        /// <summary>The neighbours in the class's list of slabs with free blocks.</summary>
        public int Next;
        public int Previous;
        public bool Listed;
    }
}
