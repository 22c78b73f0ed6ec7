using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Synod.Contracts.Memory;

namespace Synod.Storage.Disks;

/// <summary>Writes or reads a whole file past the page cache, in one request to the disk.</summary>
[SupportedOSPlatform("linux")]
internal static class UncachedFile
{
    private const int BlockBytes = AlignedMemory.BlockBytes;

    /// <summary>An incomplete last block uses the cache, and all do if the file system demands it.</summary>
    /// <remarks>The first part should be the longest, because the others always use the cache.</remarks>
    public static void Write(SafeFileHandle file, IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        var blocks = parts[0][..(parts[0].Length - (parts[0].Length % BlockBytes))];
        var written = TryWriteBlocks(file, blocks) ? blocks.Length : 0;
        RandomAccess.Write(file, [parts[0][written..], .. parts.Skip(1)], written);
    }

    /// <summary>Returns null if the file system refuses the read, or returns fewer bytes.</summary>
    public static Memory<byte>? TryRead(SafeFileHandle file, int bytes)
    {
        if (!LinuxCalls.TryBypassCache(file))
        {
            return null;
        }
        var blockBytes = bytes + (-bytes & (BlockBytes - 1));
        var memory = LentMemory.Rent(blockBytes + BlockBytes);
        try
        {
            using var pin = memory.Pin();
            var blocks = memory.Slice(BytesBeforeBlock(memory), blockBytes);
            return RandomAccess.Read(file, blocks.Span, 0) >= bytes ? blocks[..bytes] : default(Memory<byte>?);
        }
        catch (IOException e) when (e.HResult == LinuxCalls.InvalidArgument)
        {
            return null; // The file system needs larger blocks.
        }
        finally
        {
            LinuxCalls.UseCache(file);
        }
    }

    private static bool TryWriteBlocks(SafeFileHandle file, ReadOnlyMemory<byte> blocks)
    {
        using var pin = blocks.Pin();
        if (BytesBeforeBlock(blocks) == 0)
        {
            return new DirectWriter().TryWriteBlocks(file, blocks.Span, 0);
        }
        var copy = LentMemory.Rent(blocks.Length + BlockBytes);
        bool isWritten;
        using (copy.Pin())
        {
            var aligned = copy.Span.Slice(BytesBeforeBlock(copy), blocks.Length);
            blocks.Span.CopyTo(aligned);
            isWritten = new DirectWriter().TryWriteBlocks(file, aligned, 0);
        }
        LentMemory.Release(copy);
        return isWritten;
    }

    private static int BytesBeforeBlock(ReadOnlyMemory<byte> pinned)
    {
        MemoryMarshal.TryGetArray(pinned, out var part);
        return (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(part.Array!, part.Offset) & (BlockBytes - 1));
    }
}
