namespace Synod.Storage.Disks;

/// <summary>An operation of an <see cref="IDisk"/>.</summary>
internal enum DiskOperation
{
    /// <summary>
    /// Create a file of <see cref="DiskRequest.Length"/> zero bytes and sync the file and its directory. All bytes are
    /// written, so that later writes need no space. The file replaces an older one of that name. After a crash it
    /// exists completely or not at all. Runs in the background, so that it delays no sync.
    /// </summary>
    CreateZeroFilled,

    /// <summary>
    /// Write <see cref="DiskRequest.Bytes"/> at <see cref="DiskRequest.Offset"/> of an existing file, then sync its
    /// data.
    /// </summary>
    WriteAndSync,

    /// <summary>
    /// Write a new file, sync it, rename it to <see cref="DiskRequest.Name"/>, and sync the directory. After a crash,
    /// either the complete old file or the complete new file exists.
    /// </summary>
    ReplaceWhole,

    /// <summary>Delete the file and sync the directory. Runs in the background.</summary>
    Delete,

    /// <summary>
    /// Append <see cref="DiskRequest.Bytes"/> to a temporary file, which later becomes the file
    /// <see cref="DiskRequest.Name"/>. Offset 0 starts a new temporary file. A crash removes it. Runs in the
    /// background, in order with <see cref="FinishAside"/> and <see cref="DropAside"/>.
    /// </summary>
    AppendAside,

    /// <summary>
    /// Sync the temporary file, rename it to <see cref="DiskRequest.Name"/>, and sync the directory. After a crash the
    /// file exists completely or not at all.
    /// </summary>
    FinishAside,

    /// <summary>Delete the temporary file.</summary>
    DropAside,
}

/// <summary>One request. Its bytes must not change until the caller has taken its completion.</summary>
/// <param name="Id">Chosen by the caller; the completion repeats it.</param>
/// <param name="Operation">The operation.</param>
/// <param name="Name">File name within the data directory, without a path.</param>
/// <param name="Offset">The position of the write, in bytes.</param>
/// <param name="Bytes">The bytes to write.</param>
/// <param name="Length">
/// The length of the file to create, in bytes. For <see cref="DiskOperation.WriteAndSync"/>, the number of unused bytes
/// after the write, which the disk may overwrite with zeros.
/// </param>
internal readonly record struct DiskRequest(
    ulong Id, DiskOperation Operation, string Name, long Offset, ReadOnlyMemory<byte> Bytes, long Length);

/// <summary>The completion of one request.</summary>
/// <param name="Id">The id of the request.</param>
/// <param name="Error">
/// Null if the request is durable. Otherwise the error; the state of the written bytes is then unknown.
/// </param>
/// <param name="OutOfSpace">Whether the error is a full disk.</param>
/// <param name="Took">How long the operation took.</param>
internal readonly record struct DiskCompletion(ulong Id, string? Error, bool OutOfSpace, TimeSpan Took = default);

/// <summary>
/// One actor's handle on a data directory. Each actor opens its own. Requests run in order, except those that
/// <see cref="DiskOperation"/> describes as background operations. The disk makes no callbacks: the owner polls for
/// completions. The disk never retries a failed request.
/// </summary>
/// <remarks>
/// A request can run within <see cref="Submit"/>, on the owner's thread, or later. Reads are for recovery and catch-up.
/// They return the current content, synced or not.
/// </remarks>
internal interface IDisk
{
    /// <summary>
    /// File names, in ordinal order. A file that is listed when the disk is opened still exists after the next crash.
    /// </summary>
    IReadOnlyList<string> List();

    /// <summary>Length of a file in bytes.</summary>
    long LengthOf(string name);

    /// <summary>
    /// Reads up to <paramref name="into"/>.Length bytes, and fewer only at the end of the file. Throws an
    /// <c>IOException</c> if the medium cannot read them.
    /// </summary>
    int Read(string name, long offset, Span<byte> into);

    /// <summary>
    /// Whether the medium itself has these bytes at this position of a synced file. After a failed sync,
    /// <see cref="Read"/> can return bytes that only a cache has. Null if the disk cannot tell.
    /// </summary>
    bool? IsOnMedium(string name, long offset, ReadOnlySpan<byte> bytes) => null;

    /// <summary>Makes the next reads of a synced file come from the medium, if the disk can.</summary>
    void DropCache(string name)
    {
    }

    /// <summary>Releases the descriptor of a file that was read. The next read opens the file again.</summary>
    void Close(string name)
    {
    }

    /// <summary>Blocks until all background requests are complete, except the creation of zero-filled files.</summary>
    /// <returns>False if the disk cannot wait.</returns>
    bool TryWait() => false;

    /// <summary>Starts a request.</summary>
    void Submit(in DiskRequest request);

    /// <summary>
    /// Takes the next completion. Completions have the order of their requests, except for background operations.
    /// </summary>
    bool TryTakeCompletion(out DiskCompletion completion);
}
