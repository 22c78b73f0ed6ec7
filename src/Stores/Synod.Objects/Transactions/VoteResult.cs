namespace Synod.Objects.Transactions;

/// <summary>The result of a vote.</summary>
internal abstract record VoteResult;

/// <summary>The transaction can be committed. Nothing can prevent it but the end of the transaction.</summary>
/// <param name="Changed">Objects whose content is not what the client has sent, because of an undo.</param>
internal sealed record VoteGranted(IReadOnlyList<ulong> Changed) : VoteResult;

/// <summary>
/// Other transactions have written some of the objects. The client can merge the contents, store them again and vote
/// again. The objects stay locked for it for a short time.
/// </summary>
/// <param name="Conflicts">The objects.</param>
internal sealed record VoteConflicts(IReadOnlyList<StoreConflict> Conflicts) : VoteResult;

/// <summary>The transaction cannot be committed, and has ended.</summary>
/// <param name="Reason">The reason.</param>
/// <param name="Oid">The object that is the reason.</param>
/// <param name="Newest">Its newest revision.</param>
/// <param name="Seen">The revision that the client has seen.</param>
internal sealed record VoteRefused(VoteRefusal Reason, ulong Oid, ulong Newest, ulong Seen) : VoteResult;

/// <summary>An object that another transaction has written.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Newest">Its newest revision.</param>
/// <param name="Seen">The revision that the client has seen.</param>
/// <param name="Data">The content that the client wants to store.</param>
internal readonly record struct StoreConflict(ulong Oid, ulong Newest, ulong Seen, ReadOnlyMemory<byte> Data);

/// <summary>Why a vote was refused.</summary>
internal enum VoteRefusal : byte
{
    /// <summary>The transaction is not known, or some of its operations were lost.</summary>
    Unknown,

    /// <summary>An object that the client has read was written since.</summary>
    ReadConflict,

    /// <summary>An object that the client deletes was written since.</summary>
    DeleteConflict,

    /// <summary>An object does not exist.</summary>
    Missing,

    /// <summary>A later transaction has written an object of the transaction that should be undone.</summary>
    UndoConflict,

    /// <summary>The transaction that should be undone does not exist, or is packed.</summary>
    NothingToUndo,

    /// <summary>The number of an object or transaction is so high that no later one would have a number.</summary>
    NumberTooHigh,

    /// <summary>The transaction writes an object that a pack has removed, or a reference to one.</summary>
    Removed,
}
