using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Storage.Durable;

/// <summary>The store of a <see cref="Driver"/>: one file in a directory that this process locks.</summary>
/// <remarks>
/// <para>
/// An append syncs its records, and then a mark that says how far the file is complete. So the store can tell a write
/// that a crash has torn from damage to a completed write. It discards the first, and refuses to open after the second.
/// </para>
/// <para>
/// After a crash or a failed sync, a read can return bytes that only the kernel's cache has. So the store writes a new
/// file each time that it opens. After a failed write it writes nothing more.
/// </para>
/// </remarks>
public sealed class RecordFile : IRecordStore, IDisposable
{
    internal const string Name = "records";

    private readonly LockedDirectory? _directory;
    private readonly IDisk _disk;
    private long _length;
    private long _end;
    private int _nextMark;
    private string? _fault;
    private bool _isDisposed;

    /// <summary>Opens the store. A new directory is an empty store.</summary>
    /// <param name="directory">A directory for this store alone. It is created if necessary.</param>
    /// <exception cref="DirectoryRefusedException">
    /// Another process uses the directory, the file is damaged, or the disk fails. The message contains the remedy.
    /// </exception>
    public RecordFile(string directory)
    {
        _directory = new LockedDirectory(directory, portable: false, ownFiles: Name);
        try
        {
            _disk = _directory.OpenDisk();
            Replace(Load());
        }
        catch
        {
            _directory.Dispose();
            throw;
        }
    }

    internal RecordFile(IDisk disk)
    {
        _disk = disk;
        Replace(Load());
    }

    /// <inheritdoc/>
    /// <exception cref="DirectoryRefusedException">The file is damaged, or the disk fails.</exception>
    public IReadOnlyList<byte[]> Load()
    {
        ThrowIfFailed();
        try
        {
            if (_length == 0 && !_disk.List().Contains(Name))
            {
                return [];
            }
            var file = new byte[Math.Min(_disk.LengthOf(Name), RecordFileFormat.FileBytesMax)];
            return RecordFileFormat.Read(file.AsMemory(0, _disk.Read(Name, 0, file)));
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            _fault = $"The file {Path.Join(_directory?.Path, Name)} cannot be read: {e.Message} This member must stay "
                + "down, because it may have forgotten a promise. Do not replace the file by an older copy.";
            throw new DirectoryRefusedException(_fault) { IsDamage = e is FormatException };
        }
    }

    /// <inheritdoc/>
    /// <exception cref="DirectoryRefusedException">The disk fails, or is full.</exception>
    public void Append(IReadOnlyList<byte[]> records)
    {
        var batch = RecordFileFormat.Batch(_end, records);
        if (_end + batch.Length > _length)
        {
            Replace([.. Load(), .. records]);
            return;
        }
        Write(DiskOperation.WriteAndSync, _end, batch);
        _end += batch.Length;
        // The two marks alternate, so that a torn mark leaves the previous one.
        Write(DiskOperation.WriteAndSync, RecordFileFormat.OffsetOfMark(_nextMark), RecordFileFormat.Mark(_end));
        _nextMark = 1 - _nextMark;
    }

    /// <inheritdoc/>
    /// <exception cref="DirectoryRefusedException">The disk fails, or is full.</exception>
    public void Replace(IReadOnlyList<byte[]> records)
    {
        var file = RecordFileFormat.NewFile(records, out var end);
        Write(DiskOperation.ReplaceWhole, 0, file);
        _length = file.Length;
        _end = end;
    }

    /// <summary>Closes the file, and unlocks the directory.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _directory?.Dispose();
    }

    private void Write(DiskOperation operation, long offset, byte[] bytes)
    {
        ThrowIfFailed();
        _disk.Submit(new DiskRequest(Id: 1, operation, Name, offset, bytes, Length: 0));
        var isComplete = _disk.TryTakeCompletion(out var completion);
        Check.That(isComplete); // Neither operation runs in the background.
        if (completion.Error is not null)
        {
            _fault = $"The records could not be written: {completion.Error}. Repair the disk, and reopen the store.";
        }
        ThrowIfFailed();
    }

    private void ThrowIfFailed()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_fault is not null)
        {
            throw new DirectoryRefusedException(_fault);
        }
    }
}
