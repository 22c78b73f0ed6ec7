using System.Buffers.Binary;
using Synod.Objects.FileStorage.Format;

namespace Synod.Objects.FileStorage;

/// <summary>
/// Writes transactions to the end of a FileStorage file, record by record. A transaction counts only after its end, so
/// another writer can continue after an interruption.
/// </summary>
internal sealed class FileStorageWriter
{
    private const int BufferBytes = 1024 * 1024;

    private readonly Stream _file;
    private readonly RecordPlaces _newest = new();

    /// <summary>The bytes after <see cref="_written"/>.</summary>
    private readonly byte[] _buffer = new byte[BufferBytes];
    private int _buffered;
    private long _written;

    /// <summary>The present transaction: its place, number and status.</summary>
    private long _start;
    private ulong _tid;
    private byte _status;

    /// <summary>Continues after the last complete transaction of a file, or begins a new one.</summary>
    /// <param name="file">The file. It must support reading and seeking.</param>
    /// <exception cref="FileStorageException">The file has another format, or it is damaged.</exception>
    public FileStorageWriter(Stream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        _file = file;
        if (file.Length < FileStorageReader.Signature.Length)
        {
            file.SetLength(0);
            Append(FileStorageReader.Signature);
            return;
        }
        var reader = new FileStorageReader(file);
        while (reader.TryReadTransaction(out var transaction))
        {
            LastTid = transaction.Tid;
            while (reader.TryReadHeader(out var header, out var place))
            {
                FileStorageReader.CheckOlder(place, header.Previous);
                if (header.DataBytes == 0)
                {
                    reader.ReadOlderPlace(place);
                }
                _newest[header.Oid] = place;
            }
        }
        _written = reader.Position;
        file.SetLength(_written);
    }

    /// <summary>The last complete transaction; 0 if there is none.</summary>
    public ulong LastTid { get; private set; }

    /// <summary>The length of the file with everything that was written.</summary>
    public long Length => _written + _buffered;

    /// <summary>Begins a transaction.</summary>
    /// <exception cref="FileStorageException">A text of the transaction is too long for this format.</exception>
    public void Begin(FileTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var (user, description, extension) = (transaction.User, transaction.Description, transaction.Extension);
        if (user.Length > ushort.MaxValue || description.Length > ushort.MaxValue || extension.Length > ushort.MaxValue)
        {
            throw new FileStorageException(
                $"transaction {transaction.Tid:x16} has a user, a description or an extension above 64 KiB");
        }
        (_start, _tid, _status) = (Length, transaction.Tid, transaction.Status);
        Span<byte> header = stackalloc byte[TransactionHeader.Bytes];
        new TransactionHeader(
            _tid, 0, TransactionHeader.Unfinished, (ushort)user.Length, (ushort)description.Length,
            (ushort)extension.Length).Write(header);
        Append(header);
        Append(user.Span);
        Append(description.Span);
        Append(extension.Span);
    }

    /// <summary>Adds a record to the transaction. The format has no empty contents: they count as deletions.</summary>
    /// <exception cref="FileStorageException">An older record of the object is damaged.</exception>
    public void Add(in FileRecord record)
    {
        var data = record.Data.GetValueOrDefault();
        var (place, previous) = (Length, _newest[record.Oid]);
        var same = record.DataTid == 0 ? 0 : FindSame(previous, record);
        var dataBytes = same == 0 ? data.Length : 0;
        Span<byte> header = stackalloc byte[RecordHeader.Bytes + RecordHeader.PlaceBytes];
        new RecordHeader(record.Oid, _tid, previous, _start, (ulong)dataBytes).Write(header);
        BinaryPrimitives.WriteInt64BigEndian(header[RecordHeader.Bytes..], same);
        Append(dataBytes == 0 ? header : header[..RecordHeader.Bytes]);
        if (dataBytes > 0)
        {
            Append(data.Span);
        }
        _newest[record.Oid] = place;
    }

    /// <summary>Ends the transaction.</summary>
    public void End()
    {
        Span<byte> length = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteInt64BigEndian(length, Length - _start);
        Append(length);
        WriteAt(_start + TransactionHeader.LengthOffset, [.. length, _status]);
        LastTid = _tid;
    }

    /// <summary>Writes everything to the file.</summary>
    public void Flush()
    {
        _file.Position = _written;
        _file.Write(_buffer.AsSpan(0, _buffered));
        _written += _buffered;
        _buffered = 0;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_buffered + bytes.Length > _buffer.Length)
        {
            Flush();
        }
        if (bytes.Length > _buffer.Length)
        {
            _file.Write(bytes);
            _written += bytes.Length;
            return;
        }
        bytes.CopyTo(_buffer.AsSpan(_buffered));
        _buffered += bytes.Length;
    }

    /// <summary>Finds the record whose content an undo has used again.</summary>
    /// <returns>Its place; 0 if it was packed, or has another content.</returns>
    private long FindSame(long place, in FileRecord record)
    {
        Span<byte> bytes = stackalloc byte[RecordHeader.Bytes];
        while (place != 0)
        {
            RecordHeader.TryRead(ReadAt(place, bytes), out var header);
            if (header.Tid <= record.DataTid)
            {
                return header.Tid == record.DataTid && HasContent(place, header, record.Data) ? place : 0;
            }
            place = FileStorageReader.CheckOlder(place, header.Previous);
        }
        return 0;
    }

    private bool HasContent(long place, RecordHeader header, ReadOnlyMemory<byte>? expected)
    {
        Span<byte> bytes = stackalloc byte[RecordHeader.Bytes];
        Span<byte> older = stackalloc byte[RecordHeader.PlaceBytes];
        while (header.DataBytes == 0)
        {
            place = FileStorageReader.CheckOlder(
                place, BinaryPrimitives.ReadInt64BigEndian(ReadAt(place + RecordHeader.Bytes, older)));
            if (place == 0)
            {
                return expected is null;
            }
            RecordHeader.TryRead(ReadAt(place, bytes), out header);
        }
        return expected is { } data && (ulong)data.Length == header.DataBytes
            && place + RecordHeader.Bytes + data.Length <= Length
            && ReadAt(place + RecordHeader.Bytes, new byte[data.Length]).SequenceEqual(data.Span);
    }

    private Span<byte> ReadAt(long place, Span<byte> into)
    {
        if (place + into.Length > _written)
        {
            Flush();
        }
        _file.Position = place;
        _file.ReadExactly(into);
        return into;
    }

    private void WriteAt(long place, ReadOnlySpan<byte> bytes)
    {
        if (place >= _written)
        {
            bytes.CopyTo(_buffer.AsSpan((int)(place - _written)));
            return;
        }
        Flush();
        _file.Position = place;
        _file.Write(bytes);
    }
}
