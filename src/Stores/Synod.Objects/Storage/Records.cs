using Synod.Contracts.Messages;

namespace Synod.Objects.Storage;

/// <summary>Where the chunks of a blob are.</summary>
/// <param name="Upload">The transaction that has uploaded them.</param>
/// <param name="Number">The number of the blob in this transaction.</param>
/// <param name="Chunks">The number of chunks.</param>
internal readonly record struct BlobPlace(TransactionKey Upload, uint Number, uint Chunks);

/// <summary>A revision of an object.</summary>
/// <param name="Tid">The transaction that has written it; 0 if there is no revision.</param>
/// <param name="Data">The content; null if the object was deleted, or its creation was undone.</param>
/// <param name="DataTid">The transaction whose content an undo has used again, or 0.</param>
internal readonly record struct Revision(ulong Tid, ReadOnlyMemory<byte>? Data, ulong DataTid);

/// <summary>What a client says about a transaction. The database only stores it.</summary>
/// <param name="Status">A character, usually a space.</param>
/// <param name="User">The name of a user.</param>
/// <param name="Description">A text.</param>
/// <param name="Extension">Further data in the format of the client.</param>
internal sealed record TransactionInfo(
    byte Status, ReadOnlyMemory<byte> User, ReadOnlyMemory<byte> Description, ReadOnlyMemory<byte> Extension)
{
    /// <summary>Nothing.</summary>
    public static TransactionInfo None { get; } = new((byte)' ', default, default, default);

    /// <summary>The status of a transaction that was packed before it came into this database.</summary>
    public const byte Packed = (byte)'p';

    /// <summary>Whether earlier revisions of its objects may be missing, so that it cannot be undone.</summary>
    public bool IsPacked => Status == Packed;

    internal void Write(ByteWriter writer)
    {
        writer.U8(Status);
        writer.Bytes(User.Span);
        writer.Bytes(Description.Span);
        writer.Bytes(Extension.Span);
    }

    internal static TransactionInfo Read(ref ByteReader reader) =>
        new(reader.U8(), reader.Bytes(), reader.Bytes(), reader.Bytes());
}

/// <summary>A committed transaction.</summary>
/// <param name="Tid">Its number.</param>
/// <param name="Info">What the client has said about it.</param>
/// <param name="Oids">The objects that it has written, in ascending order.</param>
internal sealed record CommittedTransaction(ulong Tid, TransactionInfo Info, IReadOnlyList<ulong> Oids);
