using MessagePack;
using Synod.Objects.Transactions;

namespace Synod.Api.Zeo.Protocol;

/// <summary>
/// The exceptions that a client raises. Each class needs exactly its form of data; otherwise the client waits forever.
/// </summary>
internal static class ZeoErrors
{
    private const string Exceptions = "ZODB.POSException.";

    /// <summary>An object or a revision does not exist.</summary>
    public static byte[] Missing(ReadOnlyMemory<byte> id, ulong oid) =>
        ZeoMessage.Error(id, Exceptions + "POSKeyError", (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(1);
            ZeoMessage.WriteId(ref writer, oid);
        });

    /// <summary>Something about the transaction itself is wrong.</summary>
    public static byte[] Transaction(ReadOnlyMemory<byte> id, string text) =>
        WithText(id, Exceptions + "StorageTransactionError", text);

    /// <summary>The client has registered for reading.</summary>
    public static byte[] ReadOnly(ReadOnlyMemory<byte> id) => ZeoMessage.Error(
        id, Exceptions + "ReadOnlyError", static (ref MessagePackWriter writer) => writer.WriteArrayHeader(0));

    /// <summary>Another error.</summary>
    /// <param name="id">The id of the request.</param>
    /// <param name="name">The name of the class.</param>
    /// <param name="text">The text.</param>
    public static byte[] WithText(ReadOnlyMemory<byte> id, string name, string text) =>
        ZeoMessage.Error(id, name, (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(1);
            writer.WriteString(text);
        });

    /// <summary>The reason why a transaction cannot be committed.</summary>
    public static byte[] Refused(ReadOnlyMemory<byte> id, VoteRefused refused) => refused.Reason switch
    {
        VoteRefusal.Missing => Missing(id, refused.Oid),
        VoteRefusal.ReadConflict or VoteRefusal.Removed => Conflict(id, "ReadConflictError", refused),
        VoteRefusal.DeleteConflict => Conflict(id, "ConflictError", refused),
        VoteRefusal.UndoConflict => Undo(id, refused.Oid, "Some data were modified by a later transaction"),
        VoteRefusal.NothingToUndo => Undo(id, refused.Oid, "Undoing a non-undoable transaction"),
        VoteRefusal.NumberTooHigh => Transaction(id, "the number of an object or of the transaction is too high"),
        _ => Transaction(id, "the server has not received the whole transaction; begin it again"),
    };

    private static byte[] Conflict(ReadOnlyMemory<byte> id, string name, VoteRefused refused) =>
        ZeoMessage.Error(id, Exceptions + name, (ref MessagePackWriter writer) =>
        {
            writer.WriteMapHeader(3);
            writer.WriteString("message");
            writer.WriteString(refused.Reason == VoteRefusal.Removed ? "a pack has removed the object" : null);
            ZeoMessage.WriteConflictEntries(ref writer, refused.Oid, refused.Newest, refused.Seen);
        });

    private static byte[] Undo(ReadOnlyMemory<byte> id, ulong oid, string reason) =>
        ZeoMessage.Error(id, Exceptions + "MultipleUndoErrors", (ref MessagePackWriter writer) =>
        {
            writer.WriteMapHeader(1);
            writer.WriteString("_errs");
            writer.WriteArrayHeader(1);
            writer.WriteArrayHeader(2);
            ZeoMessage.WriteId(ref writer, oid);
            writer.WriteString(reason);
        });
}
