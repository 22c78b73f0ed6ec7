namespace Synod.Storage.Disks;

/// <summary>
/// A small file that is written without a sync. Written bytes survive the end of the process. After a power failure the
/// file can have older or damaged content, so the reader must verify it.
/// </summary>
internal interface IUnsyncedFile
{
    /// <summary>Reads from the start of the file.</summary>
    /// <returns>The number of bytes read. It is less than requested only at the end of the file.</returns>
    int Read(Span<byte> into);

    /// <summary>Writes bytes. After the call they survive the end of the process.</summary>
    /// <returns>Null, or the error message of a failed write.</returns>
    string? Write(long offset, ReadOnlySpan<byte> bytes);
}
