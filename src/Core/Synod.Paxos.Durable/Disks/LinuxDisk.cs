using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>
/// The disk of Linux: pwrite and fdatasync, and fsync of the directory after a rename. Writes into zero-filled files
/// change no metadata, which makes fdatasync fast.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class LinuxDisk(string directory) : FileDisk(directory)
{
    private readonly DirectWriter _direct = new();

    internal override SafeFileHandle OpenFile(string path, bool create) =>
        LinuxCalls.OpenFile(path, create, truncate: create);

    internal override void Write(SafeFileHandle handle, ReadOnlySpan<byte> bytes, long offset, long unusedAfter)
    {
        if (!_direct.TryAppend(handle, bytes, offset, unusedAfter))
        {
            RandomAccess.Write(handle, bytes, offset);
        }
    }

    internal override void WriteAligned(SafeFileHandle handle, ReadOnlySpan<byte> bytes, long offset)
    {
        if (!_direct.TryWriteBlocks(handle, bytes, offset))
        {
            RandomAccess.Write(handle, bytes, offset);
        }
    }

    internal override void DropCache(SafeFileHandle handle) => LinuxCalls.DropCache(handle);

    internal override bool IsSameFile(SafeFileHandle handle, string path) =>
        LinuxCalls.IsSameFile(handle, path) ?? base.IsSameFile(handle, path);

    internal override bool? IsOnMedium(SafeFileHandle handle, long offset, ReadOnlySpan<byte> bytes)
    {
        var before = (int)(offset % AlignedMemory.BlockBytes);
        var end = before + bytes.Length;
        var blocks = AlignedMemory.Allocate(end + (-end & (AlignedMemory.BlockBytes - 1))).Span;
        if (!LinuxCalls.TryBypassCache(handle))
        {
            return null;
        }
        try
        {
            return RandomAccess.Read(handle, blocks, offset - before) >= end
                && blocks[before..end].SequenceEqual(bytes);
        }
        catch (IOException e) when (e.HResult == LinuxCalls.InvalidArgument)
        {
            return null; // The file system needs larger blocks.
        }
        finally
        {
            LinuxCalls.UseCache(handle);
        }
    }

    internal override void PrepareForOverwrites(SafeFileHandle handle) => LinuxCalls.OverwriteInPlace(handle);

    internal override void SyncData(SafeFileHandle handle) => LinuxCalls.SyncData(handle);
}
