using Synod.Contracts.Memory;

namespace Synod.Contracts.Messages;

/// <summary>
/// Allocates memory for many small byte sequences that live for some seconds, such as recent decrees. The memory is a
/// slice of a larger block. Each slice is handed out once. The garbage collector frees a block when no slice of
/// it is referenced any more.
/// </summary>
/// <remarks>
/// Separate arrays would survive the young generations of the garbage collector, which would copy them twice. These
/// copies caused its longest pauses. Blocks are on the large object heap, which has no young generation. They are not
/// pinned, because the stores fill the pinned heap, and the garbage of a heap grows with its size (decision 0025).
/// </remarks>
internal sealed class ByteBlocks
{
    /// <summary>
    /// The size of a block. A reference to one slice keeps the whole block alive, so a block is no larger than a frame
    /// whose values are never copied (<see cref="ByteReader.Value"/>).
    /// </summary>
    public const int BlockBytes = ByteReader.FrameBytesKeptMin;

    /// <summary>
    /// The longest slice of a shared block. Longer ones get an array of their own; otherwise much of a block could stay
    /// unused.
    /// </summary>
    public const int SharedBytesMax = BlockBytes / 8;

    /// <summary>The runtime puts arrays of this size on the large object heap.</summary>
    private const int LargeObjectBytesMin = 85_000;

    private byte[] _block = [];
    private int _used;

    /// <summary>Returns memory that is not shared with any other caller. Its content is undefined.</summary>
    public Memory<byte> Take(int bytes)
    {
        if (bytes > SharedBytesMax)
        {
            return NewBlock(bytes);
        }
        if (_block.Length - _used < bytes)
        {
            _block = NewBlock(BlockBytes);
            _used = 0;
        }
        var taken = _block.AsMemory(_used, bytes);
        _used += bytes;
        return taken;
    }

    /// <summary>Returns the memory for one long frame. Only the receivers of bulk frames release theirs.</summary>
    public static Memory<byte> ForFrame(PeerLane lane, int bytes) =>
        lane == PeerLane.Bulk ? LentMemory.Rent(bytes) : NewBlock(bytes);

    /// <summary>Returns an array of its own, outside the young generations. Its content is undefined.</summary>
    public static byte[] NewBlock(int bytes) =>
        GC.AllocateUninitializedArray<byte>(bytes, pinned: bytes < LargeObjectBytesMin);
}
