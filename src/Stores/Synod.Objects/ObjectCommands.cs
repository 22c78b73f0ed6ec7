using Synod.Contracts.Messages;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Objects;

/// <summary>The first byte of a command. The numbers are stored in logs, and are never reused.</summary>
internal enum CommandKind : byte
{
    /// <summary>Adds operations to a transaction.</summary>
    Add = 1,

    /// <summary>Adds a chunk of a blob to a transaction.</summary>
    AddChunk = 2,

    /// <summary>Votes on a transaction.</summary>
    Vote = 3,

    /// <summary>Commits a transaction whose vote has succeeded.</summary>
    Commit = 4,

    /// <summary>Ends a transaction without a commit.</summary>
    Abort = 5,

    /// <summary>Frees the locks of a transaction whose process does not continue it.</summary>
    Expire = 6,

    /// <summary>Shows that the process of a transaction is alive.</summary>
    Renew = 7,

    /// <summary>Reserves numbers for new objects.</summary>
    NewOids = 8,

    /// <summary>Removes old revisions.</summary>
    Pack = 9,

    /// <summary>Removes objects that cannot be reached.</summary>
    Collect = 10,

    /// <summary>Adds transactions of another database, with their numbers.</summary>
    RestoreTransactions = 11,

    /// <summary>Marks objects that a pack could not reach.</summary>
    Mark = 12,

    /// <summary>Declares all marked objects removed, unless a transaction has used one of them.</summary>
    Seal = 13,
}

/// <summary>Collects the operations of a transaction in pieces, so that no command is too long.</summary>
internal sealed class OperationWriter
{
    private readonly ByteWriter _writer = new();

    /// <summary>The bytes of the operations that were added.</summary>
    public int Length => _writer.Length;

    /// <summary>Writes an object, if the client has seen its newest revision.</summary>
    public void Store(ulong oid, ulong seen, ReadOnlyMemory<byte> data) =>
        Operation.Write(_writer, OperationKind.Store, oid, seen, data);

    /// <summary>Requires that the client has seen the newest revision of an object.</summary>
    public void Check(ulong oid, ulong seen) =>
        Operation.Write(_writer, OperationKind.Check, oid, seen, null);

    /// <summary>Deletes an object, if the client has seen its newest revision.</summary>
    public void Delete(ulong oid, ulong seen) =>
        Operation.Write(_writer, OperationKind.Delete, oid, seen, null);

    /// <summary>Writes an object without a check; null deletes it.</summary>
    public void Restore(ulong oid, ulong dataTid, ReadOnlyMemory<byte>? data) =>
        Operation.Write(_writer, OperationKind.Restore, oid, dataTid, data);

    /// <summary>Undoes a committed transaction.</summary>
    public void Undo(ulong tid) => Operation.Write(_writer, OperationKind.Undo, 0, tid, null);

    /// <summary>Gives an object the blob whose chunks were added under this number.</summary>
    public void Blob(ulong oid, uint number, uint chunks) =>
        Operation.Write(_writer, OperationKind.Blob, oid, ((ulong)number << 32) | chunks, null);

    /// <summary>Returns the operations in pieces of at most this size. An operation can be in several pieces.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> TakePieces(int bytesMax)
    {
        ReadOnlyMemory<byte> all = Take();
        for (var from = 0; from < all.Length; from += bytesMax)
        {
            yield return all.Slice(from, Math.Min(bytesMax, all.Length - from));
        }
    }

    /// <summary>Returns the operations, and begins the next piece.</summary>
    public byte[] Take()
    {
        var piece = _writer.Span.ToArray();
        _writer.Clear();
        return piece;
    }
}

/// <summary>Creates the commands of an <see cref="ObjectDatabase"/>.</summary>
internal static class ObjectCommands
{
    /// <summary>Adds operations to a transaction.</summary>
    /// <param name="key">The transaction; the first command creates it.</param>
    /// <param name="piece">The number of the piece, from 0.</param>
    /// <param name="operations">The operations (<see cref="OperationWriter"/>).</param>
    public static byte[] Add(TransactionKey key, uint piece, ReadOnlySpan<byte> operations)
    {
        var writer = Begin(CommandKind.Add, key, operations.Length);
        writer.U32(piece);
        writer.Bytes(operations);
        return writer.Span.ToArray();
    }

    /// <summary>Adds a chunk of a blob.</summary>
    /// <param name="key">The transaction.</param>
    /// <param name="blob">The number of the blob in the transaction.</param>
    /// <param name="chunk">The number of the chunk, from 0.</param>
    /// <param name="bytes">The chunk.</param>
    public static byte[] AddChunk(TransactionKey key, uint blob, uint chunk, ReadOnlySpan<byte> bytes)
    {
        var writer = Begin(CommandKind.AddChunk, key, bytes.Length);
        writer.U32(blob);
        writer.U32(chunk);
        writer.Bytes(bytes);
        return writer.Span.ToArray();
    }

    /// <summary>Votes on a transaction.</summary>
    /// <param name="key">The transaction.</param>
    /// <param name="piece">The number of pieces before the last one. Vote after all of them were carried out.</param>
    /// <param name="operations">The last piece.</param>
    /// <param name="info">What the client says about the transaction.</param>
    /// <param name="demandedTid">The number that the transaction must get; 0 for the next one.</param>
    public static byte[] Vote(
        TransactionKey key, uint piece, ReadOnlySpan<byte> operations, TransactionInfo info, ulong demandedTid = 0)
    {
        ArgumentNullException.ThrowIfNull(info);
        var writer = Begin(CommandKind.Vote, key, operations.Length);
        writer.U32(piece);
        writer.Bytes(operations);
        writer.U64(demandedTid);
        info.Write(writer);
        return writer.Span.ToArray();
    }

    /// <summary>Commits a transaction whose vote has succeeded.</summary>
    /// <param name="key">The transaction.</param>
    /// <param name="now">The time as a number (<see cref="TransactionTime"/>).</param>
    public static byte[] Commit(TransactionKey key, ulong now) => WithNumber(CommandKind.Commit, key, now);

    /// <summary>Ends a transaction without a commit.</summary>
    public static byte[] Abort(TransactionKey key) => Begin(CommandKind.Abort, key).Span.ToArray();

    /// <summary>Frees the locks of a transaction, unless it has continued.</summary>
    /// <param name="key">The transaction.</param>
    /// <param name="step">The step that the caller has seen for a long time.</param>
    public static byte[] Expire(TransactionKey key, ulong step) => WithNumber(CommandKind.Expire, key, step);

    /// <summary>Shows that the process of a transaction is alive, so that no other node ends the transaction.</summary>
    public static byte[] Renew(TransactionKey key) => Begin(CommandKind.Renew, key).Span.ToArray();

    /// <summary>Reserves numbers for new objects. The outcome is a <see cref="NewOids"/>.</summary>
    public static byte[] ReserveOids(uint count)
    {
        var writer = new ByteWriter(8);
        writer.U8((byte)CommandKind.NewOids);
        writer.U32(count);
        return writer.Span.ToArray();
    }

    /// <summary>Allows the removal of revisions that were replaced up to a time.</summary>
    public static byte[] Pack(ulong upTo)
    {
        var writer = new ByteWriter(16);
        writer.U8((byte)CommandKind.Pack);
        writer.U64(upTo);
        return writer.Span.ToArray();
    }

    /// <summary>Removes objects that cannot be reached, unless they were written since.</summary>
    /// <param name="objects">The objects and their newest revisions.</param>
    public static byte[] Collect(IReadOnlyCollection<(ulong Oid, ulong Tid)> objects) =>
        WithObjects(CommandKind.Collect, [], objects);

    /// <summary>Marks objects that cannot be reached. It fails if a later scan has marked objects.</summary>
    /// <param name="scan">The slot of the state that was scanned.</param>
    /// <param name="objects">The objects with their newest revisions in that state.</param>
    public static byte[] Mark(ulong scan, IReadOnlyCollection<(ulong Oid, ulong Tid)> objects) =>
        WithObjects(CommandKind.Mark, [scan], objects);

    /// <summary>Declares the marked objects removed. It fails if a transaction has used one of them.</summary>
    /// <param name="scan">The slot of the state that was scanned.</param>
    /// <param name="checkedUpTo">The caller knows that no transaction up to this one has used them.</param>
    public static byte[] Seal(ulong scan, ulong checkedUpTo) => WithObjects(CommandKind.Seal, [scan, checkedUpTo], []);

    /// <summary>
    /// Adds transactions of another database, with their numbers. Nothing happens if there is a newer transaction than
    /// the caller knows, or if another transaction has locked one of the objects.
    /// </summary>
    /// <param name="lastTid">The newest transaction that the caller knows; 0 for none.</param>
    /// <param name="transactions">
    /// The transactions in the order of their numbers, with their restored objects (<see cref="OperationWriter"/>).
    /// </param>
    public static byte[] RestoreTransactions(
        ulong lastTid, IEnumerable<(ulong Tid, TransactionInfo Info, byte[] Operations)> transactions)
    {
        ArgumentNullException.ThrowIfNull(transactions);
        var writer = new ByteWriter();
        writer.U8((byte)CommandKind.RestoreTransactions);
        writer.U64(lastTid);
        foreach (var (tid, info, operations) in transactions)
        {
            writer.U64(tid);
            info.Write(writer);
            writer.Bytes(operations);
        }
        return writer.Span.ToArray();
    }

    private static byte[] WithNumber(CommandKind kind, TransactionKey key, ulong number)
    {
        var writer = Begin(kind, key);
        writer.U64(number);
        return writer.Span.ToArray();
    }

    private static ByteWriter Begin(CommandKind kind, TransactionKey key, int bytes = 0)
    {
        var writer = new ByteWriter(64 + bytes);
        writer.U8((byte)kind);
        writer.U64(key.Owner);
        writer.U64(key.Number);
        return writer;
    }

    private static byte[] WithObjects(
        CommandKind kind, ReadOnlySpan<ulong> numbers, IReadOnlyCollection<(ulong Oid, ulong Tid)> objects)
    {
        ArgumentNullException.ThrowIfNull(objects);
        var writer = new ByteWriter(32 + (16 * objects.Count));
        writer.U8((byte)kind);
        foreach (var number in numbers)
        {
            writer.U64(number);
        }
        foreach (var (oid, tid) in objects)
        {
            writer.U64(oid);
            writer.U64(tid);
        }
        return writer.Span.ToArray();
    }
}
