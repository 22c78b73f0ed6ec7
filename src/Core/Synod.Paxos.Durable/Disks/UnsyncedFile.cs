using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>An <see cref="IUnsyncedFile"/> of the real file system.</summary>
internal sealed class UnsyncedFile(SafeFileHandle handle) : IUnsyncedFile, IDisposable
{
    /// <summary>Fills a new file with zeros. The sync keeps their space after a power failure.</summary>
    public void Reserve(int bytes)
    {
        try
        {
            if (RandomAccess.GetLength(handle) < bytes)
            {
                RandomAccess.Write(handle, new byte[bytes], 0);
                FileSync.Run(handle);
            }
        }
        catch (IOException e) when (DiskErrors.IsOutOfSpace(e))
        {
            // The node works without the content, and each failed write is reported.
        }
    }

    /// <inheritdoc/>
    public int Read(Span<byte> into) => RandomAccess.Read(handle, into, 0);

    /// <inheritdoc/>
    public string? Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(handle, bytes, offset);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => handle.Dispose();
}
