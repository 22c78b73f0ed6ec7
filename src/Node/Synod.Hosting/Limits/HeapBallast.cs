using System.Runtime.InteropServices;

namespace Synod.Hosting.Limits;

/// <summary>
/// An array that is never used, and makes full collections rarer in a server with ample memory. The runtime collects
/// the large object heap when it has grown by a third. Received packets pass through that heap, and little stays there.
/// So without the array, every few megabytes of traffic would start a full collection. See docs/decisions/0025.
/// </summary>
internal static class HeapBallast
{
    private const long BytesMax = 96 << 20;

    /// <summary>A process with less memory needs all of it.</summary>
    private const long MemoryBytesMin = 1 << 30;

    /// <summary>The array takes this part of the further memory.</summary>
    private const int MemoryParts = 32;

    private static int s_bytes;

    public static int BytesFor(long memoryBytes) =>
        (int)Math.Clamp((memoryBytes - MemoryBytesMin) / MemoryParts, 0, BytesMax);

    /// <summary>Allocates the array, once for the life of the process.</summary>
    public static void Take()
    {
        var bytes = BytesFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        if (bytes > 0 && Interlocked.Exchange(ref s_bytes, bytes) == 0)
        {
            // The array is neither cleared nor moved, so its pages never become resident.
            _ = GCHandle.Alloc(GC.AllocateUninitializedArray<byte>(bytes), GCHandleType.Pinned);

            // The runtime's figures are those of its last collection, which must have seen the array.
            GC.Collect();
        }
    }

    /// <summary>Corrects a size of the heap that the runtime has reported.</summary>
    public static long Without(long heapBytes) => heapBytes - s_bytes;
}
