using System.Runtime.CompilerServices;
using Synod.Paxos;

namespace Synod.Contracts.Memory;

/// <summary>
/// A growing table of structs, addressed by number. Its arrays are never replaced, so a reference to an entry stays
/// valid while the table grows. Number 0 is never used and means "none".
/// </summary>
internal sealed class StructTable<T>(int chunkLog)
    where T : unmanaged
{
    private readonly int _mask = (1 << chunkLog) - 1;
    private T[][] _chunks = [];
    private int _chunkCount;
    private uint _next = 1;

    public ref T this[uint number] => ref _chunks[number >> chunkLog][number & (uint)_mask];

    /// <summary>The number after the last entry.</summary>
    public uint End => _next;

    public int Arrays => _chunkCount;

    public long AllocatedBytes => (long)_chunkCount * (_mask + 1) * Unsafe.SizeOf<T>();

    /// <summary>Adds a zeroed entry.</summary>
    public uint Add()
    {
        Check.That(_next < uint.MaxValue);
        if (_next >> chunkLog >= (uint)_chunkCount)
        {
            if (_chunkCount == _chunks.Length)
            {
                Array.Resize(ref _chunks, Math.Max(8, _chunkCount * 2));
            }
            // Pinning spares the collector from copying large tables. A small table is not pinned, because only a
            // full collection frees pinned arrays. The first array can thus move, so no code may keep a pointer to it.
            var chunk = GC.AllocateUninitializedArray<T>(_mask + 1, pinned: _chunkCount > 0);
            chunk[0] = default; // Callers may read entry 0.
            _chunks[_chunkCount++] = chunk;
        }
        this[_next] = default;
        return _next++;
    }
}
