using System.Runtime.InteropServices;

namespace Synod.Storage.Disks;

/// <summary>Memory that a disk can read without a copy.</summary>
internal static class AlignedMemory
{
    /// <summary>The size of a page, and of the sectors of most disks.</summary>
    public const int BlockBytes = 4096;

    /// <summary>Returns zeros that never move, at an address that is a multiple of <see cref="BlockBytes"/>.</summary>
    public static Memory<byte> Allocate(int bytes)
    {
        var array = GC.AllocateArray<byte>(bytes + BlockBytes, pinned: true);
        var address = Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
        return array.AsMemory((int)(-address & (BlockBytes - 1)), bytes);
    }
}
