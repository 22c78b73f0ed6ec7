using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Synod.Objects.FileStorage.Format;

namespace Synod.Objects.FileStorage;

/// <summary>
/// Reads the transactions of a FileStorage file in their order, record by record. ZODB may write to the file meanwhile:
/// the reader ends where the file ended at the beginning.
/// </summary>
internal sealed class FileStorageReader
{
    /// <summary>The first bytes of every file.</summary>
    internal static ReadOnlySpan<byte> Signature => "FS30"u8;

    private const int LengthBytes = sizeof(ulong);

    private readonly Stream _file;
    private readonly long _length;
    private ulong _lastTid;

    /// <summary>The places of the transaction, of its first and next record, and of its end.</summary>
    private long _start;
    private long _first;
    private long _next;
    private long _end;

    /// <summary>Begins at the first transaction.</summary>
    /// <param name="file">The file. It must support seeking.</param>
    /// <exception cref="FileStorageException">The file has another format.</exception>
    public FileStorageReader(Stream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        (_file, _length) = (file, file.Length);
        Span<byte> signature = stackalloc byte[Signature.Length];
        if (_length < signature.Length || !ReadAt(0, signature).SequenceEqual(Signature))
        {
            throw new FileStorageException(signature.SequenceEqual("FS21"u8)
                ? "it was written by Python 2; convert it with zodbupdate first"
                : "it is not a FileStorage of ZODB, because it does not begin with FS30");
        }
        Position = signature.Length;
    }

    /// <summary>The end of the last transaction that was returned.</summary>
    public long Position { get; private set; }

    /// <summary>The length of the file at the beginning.</summary>
    public long Length => _length;

    /// <summary>The bytes of the present transaction.</summary>
    public long TransactionBytes => _end - _start;

    /// <summary>
    /// Whether the file ends with a part of a transaction. It was not committed, or the file is a part of another one.
    /// </summary>
    public bool HasUnfinishedEnd { get; private set; }

    /// <summary>Continues with the next transaction.</summary>
    /// <returns>False at the end, also at an unfinished one.</returns>
    /// <exception cref="FileStorageException">The file is damaged.</exception>
    public bool TryReadTransaction([NotNullWhen(true)] out FileTransaction? transaction)
    {
        transaction = null;
        Span<byte> bytes = stackalloc byte[TransactionHeader.Bytes];
        while (Position < _length)
        {
            var left = _length - Position;
            HasUnfinishedEnd = left < TransactionHeader.Bytes + LengthBytes;
            var header = HasUnfinishedEnd ? default : TransactionHeader.Read(ReadAt(Position, bytes));
            HasUnfinishedEnd |= header.Status == TransactionHeader.Unfinished
                || header.Length > (ulong)(left - LengthBytes);
            if (HasUnfinishedEnd)
            {
                return false;
            }
            if (header.Length < (ulong)header.AllBytes || header.Tid <= _lastTid)
            {
                throw Damaged(Position);
            }
            (_start, _first, _end) = (Position, Position + header.AllBytes, Position + (long)header.Length);
            (_next, _lastTid, Position) = (_first, header.Tid, _end + LengthBytes);
            if (header.Status != TransactionHeader.Undone)
            {
                var texts = new byte[header.AllBytes - TransactionHeader.Bytes];
                ReadAt(_start + TransactionHeader.Bytes, texts);
                transaction = new FileTransaction(
                    header.Tid, header.Status, texts.AsMemory(0, header.UserBytes),
                    texts.AsMemory(header.UserBytes, header.DescriptionBytes),
                    texts.AsMemory(^header.ExtensionBytes..));
                return true;
            }
        }
        return false;
    }

    /// <summary>Reads the next record of the present transaction.</summary>
    /// <returns>False if there is none.</returns>
    /// <exception cref="FileStorageException">The file is damaged.</exception>
    public bool TryReadRecord(out FileRecord record)
    {
        if (!TryReadHeader(out var header, out var place))
        {
            record = default;
            return false;
        }
        record = header.DataBytes > 0
            ? new FileRecord(header.Oid, ReadData(header, place), 0)
            : ReadOlder(header.Oid, place);
        return true;
    }

    /// <summary>Begins again with the first record of the present transaction.</summary>
    public void RestartRecords() => _next = _first;

    /// <summary>Reads the next record without its content.</summary>
    internal bool TryReadHeader(out RecordHeader header, out long place)
    {
        (header, place) = (default, _next);
        if (_next == _end)
        {
            Span<byte> repeated = stackalloc byte[LengthBytes];
            var isIntact = BinaryPrimitives.ReadInt64BigEndian(ReadAt(_end, repeated)) == _end - _start;
            return isIntact ? false : throw Damaged(_end);
        }
        if (_end - _next < RecordHeader.Bytes)
        {
            throw Damaged(_next);
        }
        header = ReadHeader(_next);
        var rest = header.DataBytes == 0 ? RecordHeader.PlaceBytes : header.DataBytes;
        if (header.Transaction != _start || rest > (ulong)(_end - _next - RecordHeader.Bytes))
        {
            throw Damaged(_next);
        }
        _next += RecordHeader.Bytes + (long)rest;
        return true;
    }

    /// <summary>Reads the place that a record without content refers to.</summary>
    internal long ReadOlderPlace(long place)
    {
        Span<byte> bytes = stackalloc byte[RecordHeader.PlaceBytes];
        return CheckOlder(place, BinaryPrimitives.ReadInt64BigEndian(ReadAt(place + RecordHeader.Bytes, bytes)));
    }

    /// <summary>
    /// Returns the place that a record refers to, if it is 0 or before the record. So every chain of records ends.
    /// </summary>
    internal static long CheckOlder(long place, long older) =>
        older == 0 || (older >= Signature.Length && older <= place - RecordHeader.Bytes) ? older : throw Damaged(place);

    /// <summary>Finds the content of a record that only has the place of an older one.</summary>
    private FileRecord ReadOlder(ulong oid, long place)
    {
        var dataTid = 0UL;
        while (true)
        {
            var older = ReadOlderPlace(place);
            if (older == 0)
            {
                return new FileRecord(oid, null, dataTid);
            }
            place = older;
            var header = ReadHeader(place);
            if (header.Oid != oid)
            {
                throw Damaged(place);
            }
            dataTid = dataTid == 0 ? header.Tid : dataTid;
            if (header.DataBytes > 0)
            {
                return new FileRecord(oid, ReadData(header, place), dataTid);
            }
        }
    }

    private RecordHeader ReadHeader(long place)
    {
        Span<byte> bytes = stackalloc byte[RecordHeader.Bytes];
        return RecordHeader.TryRead(ReadAt(place, bytes), out var header) ? header : throw Damaged(place);
    }

    private byte[] ReadData(in RecordHeader header, long place)
    {
        var from = place + RecordHeader.Bytes;
        if (header.DataBytes > (ulong)Math.Min(_length - from, Array.MaxLength))
        {
            throw Damaged(place);
        }
        var data = new byte[header.DataBytes];
        ReadAt(from, data);
        return data;
    }

    private Span<byte> ReadAt(long place, Span<byte> into)
    {
        if (_file.Position != place)
        {
            _file.Position = place;
        }
        _file.ReadExactly(into);
        return into;
    }

    private static FileStorageException Damaged(long place) =>
        new(string.Create(CultureInfo.InvariantCulture, $"it is damaged at byte {place}"));
}
