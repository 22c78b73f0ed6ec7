using System.Numerics;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>
/// Writes past the page cache (O_DIRECT), which saves processor time for each sync. The sync is still needed, because
/// the disk has a cache too. Like the page cache, it writes whole blocks. See docs/decisions/0027.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class DirectWriter
{
    private const int BlockBytes = AlignedMemory.BlockBytes;
    private const int BufferBytesMax = 1 << 20;

    private Memory<byte> _buffer;
    private volatile bool _isUnsupported;

    /// <summary>Where the last append has ended. The buffer begins with the bytes of that block.</summary>
    private (SafeFileHandle File, long Offset)? _end;

    /// <summary>
    /// Writes bytes, together with the earlier bytes of their first block and with zeros up to the end of their last
    /// one. One thread must make all writes to the file, and must call this method for each.
    /// </summary>
    /// <returns>False if the caller must write the bytes through the page cache.</returns>
    /// <exception cref="IOException">A read or write has failed.</exception>
    public bool TryAppend(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset, long unusedAfter)
    {
        var continues = _end == (file, offset);
        if (_isUnsupported || unusedAfter < BlockBytes)
        {
            _end = _end?.File == file ? null : _end;
            return false;
        }
        _end = null;
        var before = (int)(offset % BlockBytes);
        var buffer = Reserve(before + bytes.Length);
        if (!continues && RandomAccess.Read(file, buffer[..before], offset - before) < before)
        {
            return false;
        }
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, buffer.Length - before);
            var end = before + count;
            var blocks = buffer[..(end + (-end & (BlockBytes - 1)))];
            bytes[..count].CopyTo(blocks[before..]);
            blocks[end..].Clear();
            if (!TryWriteBlocks(file, blocks, offset - before))
            {
                return false;
            }
            before = end % BlockBytes;
            blocks[(end - before)..end].CopyTo(buffer);
            bytes = bytes[count..];
            offset += count;
        }
        _end = (file, offset);
        return true;
    }

    /// <summary>Writes <see cref="AlignedMemory"/> at the start of a block. No other thread may use the handle.</summary>
    /// <returns>False if the caller must write the bytes through the page cache.</returns>
    /// <exception cref="IOException">The write has failed.</exception>
    public bool TryWriteBlocks(SafeFileHandle file, ReadOnlySpan<byte> blocks, long offset)
    {
        if (_isUnsupported || blocks.Length % BlockBytes != 0)
        {
            return false;
        }
        if (!LinuxCalls.TryBypassCache(file))
        {
            _isUnsupported = true;
            return false;
        }
        try
        {
            RandomAccess.Write(file, blocks, offset);
            return true;
        }
        catch (IOException e) when (e.HResult == LinuxCalls.InvalidArgument)
        {
            _isUnsupported = true; // The file system needs larger blocks, and has written nothing.
            return false;
        }
        finally
        {
            LinuxCalls.UseCache(file); // Reads use the same handle, and are not aligned.
        }
    }

    private Span<byte> Reserve(int bytes)
    {
        var wanted = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(bytes, BlockBytes, BufferBytesMax));
        if (_buffer.Length < wanted)
        {
            var larger = AlignedMemory.Allocate(wanted);
            _buffer.CopyTo(larger);
            _buffer = larger;
        }
        return _buffer.Span;
    }
}
