using System.IO.Compression;

namespace Synod.Objects.FileStorage;

/// <summary>What a file says about a transaction.</summary>
/// <param name="Tid">Its number.</param>
/// <param name="Status">A character: a space, or <c>p</c> if it was packed.</param>
/// <param name="User">The name of a user.</param>
/// <param name="Description">A text.</param>
/// <param name="Extension">A pickled dictionary with further data, or nothing (<see cref="ExtensionPickle"/>).</param>
internal sealed record FileTransaction(
    ulong Tid, byte Status, ReadOnlyMemory<byte> User, ReadOnlyMemory<byte> Description,
    ReadOnlyMemory<byte> Extension);

/// <summary>The revision of an object in a transaction.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Data">The content; null if the object was deleted, or its creation was undone.</param>
/// <param name="DataTid">The transaction whose content an undo has used again, or 0.</param>
internal readonly record struct FileRecord(ulong Oid, ReadOnlyMemory<byte>? Data, ulong DataTid)
{
    /// <summary>
    /// The name of a class comes at the beginning of a record. References to blobs, which also have the name, come later.
    /// </summary>
    private const int ClassBytes = 20;

    /// <summary>Whether the object is a blob.</summary>
    public bool IsBlob => Data is { } data && Beginning(data).AsSpan().IndexOf("ZODB.blob"u8) >= 0;

    /// <summary>
    /// Whether the class of the object cannot be read, for example because clients encrypt it. It may be a blob.
    /// </summary>
    public bool IsOpaque => Data is { } data && Beginning(data) is not [0x80 or (byte)'c' or (byte)'(', ..];

    /// <summary>Clients with zc.zlibstorage compress records and put <c>.z</c> in front.</summary>
    private static byte[] Beginning(ReadOnlyMemory<byte> data)
    {
        if (!data.Span.StartsWith(".z"u8))
        {
            return data[..Math.Min(data.Length, ClassBytes)].ToArray();
        }
        var beginning = new byte[ClassBytes];
        try
        {
            using var stream = new ZLibStream(new MemoryStream(data[2..].ToArray()), CompressionMode.Decompress);
            return beginning[..stream.ReadAtLeast(beginning, ClassBytes, throwOnEndOfStream: false)];
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            return []; // Another program has written the record.
        }
    }
}
