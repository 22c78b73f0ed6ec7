using Synod.Contracts.Messages;

namespace Synod.Objects.Transactions;

/// <summary>What an operation of a transaction does. The numbers are stored, and are never reused.</summary>
internal enum OperationKind : byte
{
    /// <summary>Writes an object, if the client has seen its newest revision.</summary>
    Store = 1,

    /// <summary>Requires that the client has seen the newest revision of an object.</summary>
    Check = 2,

    /// <summary>Deletes an object, if the client has seen its newest revision.</summary>
    Delete = 3,

    /// <summary>Writes an object without a check, for copies of a database.</summary>
    Restore = 4,

    /// <summary>Undoes a committed transaction.</summary>
    Undo = 5,

    /// <summary>Gives a blob to an object that the transaction writes.</summary>
    Blob = 6,
}

/// <summary>Reads a record when it is needed, because a transaction can be larger than the memory.</summary>
internal delegate ReadOnlyMemory<byte> LazyRecord();

/// <summary>An operation of a transaction.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Oid">The object.</param>
/// <param name="Tid">
/// The revision that the client has seen; for <see cref="OperationKind.Undo"/> the transaction; for
/// <see cref="OperationKind.Restore"/> the transaction whose content this is, or 0; for
/// <see cref="OperationKind.Blob"/> the number of the blob and of its chunks.
/// </param>
/// <param name="Data">The content; null for none.</param>
internal readonly record struct Operation(OperationKind Kind, ulong Oid, ulong Tid, LazyRecord? Data)
{
    /// <summary>The work of one pass for one operation, in steps of <see cref="Contracts.CommandPauses"/>.</summary>
    public const int Steps = 60;

    private const int HeaderBytesMax = 22;

    public static void Write(ByteWriter writer, OperationKind kind, ulong oid, ulong tid, ReadOnlyMemory<byte>? data)
    {
        writer.U8((byte)kind);
        writer.U64(oid);
        writer.U64(tid);
        writer.U8(data is null ? (byte)0 : (byte)1);
        if (data is { } bytes)
        {
            writer.Bytes(bytes.Span);
        }
    }

    /// <summary>Reads all operations of a piece.</summary>
    /// <returns>False if the piece is malformed.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> piece, List<Operation> into) =>
        TryRead((from, length) => piece.Slice((int)from, length), 0, piece.Length, into);

    /// <summary>Reads the operations in a part of a sequence of bytes, without their records.</summary>
    /// <returns>False if they are malformed.</returns>
    public static bool TryRead(Func<long, int, ReadOnlyMemory<byte>> read, long from, long end, List<Operation> into)
    {
        while (from < end)
        {
            var reader = new ByteReader(read(from, (int)Math.Min(HeaderBytesMax, end - from)));
            var (kind, oid, tid, hasData) = ((OperationKind)reader.U8(), reader.U64(), reader.U64(), reader.Flag());
            var length = hasData ? reader.U32() : 0;
            var start = from + reader.Position;
            from = start + length;
            if (reader.IsBad || kind is < OperationKind.Store or > OperationKind.Blob || from > end
                || length > Array.MaxLength)
            {
                return false;
            }
            into.Add(new Operation(kind, oid, tid, hasData ? () => read(start, (int)length) : null));
        }
        return true;
    }
}
