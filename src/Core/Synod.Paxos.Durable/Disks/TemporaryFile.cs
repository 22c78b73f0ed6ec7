using Microsoft.Win32.SafeHandles;
using Synod.Paxos;
using Synod.Primitives;

namespace Synod.Storage.Disks;

/// <summary>
/// The temporary file of a disk, which grows by appends and gets its final name when it is complete. There is one at a
/// time: a new one replaces an unfinished one. Only the background thread of the disk uses it.
/// </summary>
internal sealed class TemporaryFile(FileDisk disk) : IDisposable
{
    /// <summary>The bytes between two syncs. A sync of the journal must never wait behind many megabytes.</summary>
    private const int SyncEveryBytes = 1 << 20;

    /// <summary>Appends are gathered into whole blocks, which can bypass the page cache (decision 0027).</summary>
    private const int BufferBytes = SyncEveryBytes / 2;

    private Memory<byte> _buffer;
    private SafeFileHandle? _handle;
    private string? _name;
    private long _length;

    private int BufferedBytes => (int)(_length % BufferBytes);

    internal void CarryOut(in DiskRequest request)
    {
        try
        {
            switch (request.Operation)
            {
                case DiskOperation.AppendAside:
                    Append(request);
                    break;
                case DiskOperation.FinishAside:
                    Finish(request.Name);
                    break;
                default:
                    Check.That(request.Operation == DiskOperation.DropAside);
                    Delete(request.Name);
                    break;
            }
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            Delete(request.Name); // Frees the space. The first error is the one that is reported.
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _handle?.Dispose();

    private void Append(in DiskRequest request)
    {
        if (request.Offset == 0)
        {
            Delete(request.Name);
            _handle = disk.OpenFile(PathOf(request.Name), create: true);
            _name = request.Name;
            _length = 0;
            _buffer = _buffer.IsEmpty ? AlignedMemory.Allocate(BufferBytes) : _buffer;
        }
        if (_handle is null || _name != request.Name || _length != request.Offset)
        {
            throw new IOException("there is no temporary file of that name and length");
        }
        for (var rest = request.Bytes.Span; !rest.IsEmpty;)
        {
            var count = Math.Min(rest.Length, BufferBytes - BufferedBytes);
            rest[..count].CopyTo(_buffer.Span[BufferedBytes..]);
            rest = rest[count..];
            _length += count;
            if (BufferedBytes == 0)
            {
                disk.WriteAligned(_handle, _buffer.Span, _length - BufferBytes);
            }
            if (_length % SyncEveryBytes == 0)
            {
                disk.SyncData(_handle);
            }
        }
    }

    private void Finish(string name)
    {
        if (_handle is null || _name != name)
        {
            throw new IOException("there is no temporary file of that name");
        }
        RandomAccess.Write(_handle, _buffer.Span[..BufferedBytes], _length - BufferedBytes);
        disk.SyncData(_handle);
        Close();
        disk.Publish(name);
    }

    private void Delete(string name)
    {
        if (_name is { } open && open != name)
        {
            Close();
            HeldFiles.Delete(PathOf(open));
        }
        Close();
        HeldFiles.Delete(PathOf(name));
    }

    private void Close()
    {
        _handle?.Dispose();
        _handle = null;
        _name = null;
    }

    private string PathOf(string name) => disk.PathOf(name + FileDisk.TemporaryEnding);
}
