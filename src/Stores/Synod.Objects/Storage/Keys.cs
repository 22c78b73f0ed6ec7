using System.Buffers.Binary;

namespace Synod.Objects.Storage;

/// <summary>The keys of the map. Numbers are big-endian, so their order is that of the bytes.</summary>
internal static class Keys
{
    /// <summary>The slot, the counters and the checksum.</summary>
    public static readonly byte[] Progress = "!"u8.ToArray();

    /// <summary>The time of the last pack whose old revisions this replica has removed completely.</summary>
    public static readonly byte[] Packed = "!packed"u8.ToArray();

    /// <summary>The slot of this replica's last flush, which can be later than that of the last command.</summary>
    public static readonly byte[] Flushed = "!flushed"u8.ToArray();

    /// <summary>The last scan that has marked objects.</summary>
    public static readonly byte[] LastScan = "!scan"u8.ToArray();

    /// <summary>The prefix of <see cref="Revision"/>.</summary>
    public static readonly byte[] FirstRevision = "r"u8.ToArray();

    /// <summary>The prefix of <see cref="Current"/>.</summary>
    public static readonly byte[] AllCurrent = "c"u8.ToArray();

    /// <summary>The prefix of <see cref="Open"/>.</summary>
    public static readonly byte[] AllOpen = "o"u8.ToArray();

    /// <summary>The prefix of <see cref="Transaction"/>.</summary>
    public static readonly byte[] AllTransactions = "t"u8.ToArray();

    /// <summary>The newest revision of an object.</summary>
    public static byte[] Current(ulong oid) => Of('c', oid);

    /// <summary>A revision of an object.</summary>
    public static byte[] Revision(ulong oid, ulong tid) => Of('r', oid, tid);

    /// <summary>The prefix of all revisions of an object.</summary>
    public static byte[] AllRevisions(ulong oid) => Of('r', oid);

    /// <summary>Where the blob of a revision is.</summary>
    public static byte[] Blob(ulong oid, ulong tid) => Of('b', oid, tid);

    /// <summary>The scan that could not reach an object, and the newest revision at that time.</summary>
    public static byte[] Mark(ulong oid) => Of('g', oid);

    /// <summary>Exists if the objects that a scan has marked are removed.</summary>
    public static byte[] Sealed(ulong scan) => Of('h', scan);

    /// <summary>A committed transaction.</summary>
    public static byte[] Transaction(ulong tid) => Of('t', tid);

    /// <summary>A transaction that is not committed.</summary>
    public static byte[] Open(TransactionKey key) => Of('o', key.Owner, key.Number);

    /// <summary>The prefix of all pieces of such a transaction.</summary>
    public static byte[] Pieces(TransactionKey key) => Of('p', key.Owner, key.Number);

    /// <summary>A piece of such a transaction.</summary>
    public static byte[] Piece(TransactionKey key, uint piece) => Of('p', key.Owner, key.Number, piece);

    /// <summary>The number of the piece of a key of <see cref="Piece"/>.</summary>
    public static uint PieceOf(ReadOnlySpan<byte> key) => (uint)BinaryPrimitives.ReadUInt64BigEndian(key[^sizeof(ulong)..]);

    /// <summary>The prefix of all chunks that were uploaded in a transaction.</summary>
    public static byte[] Chunks(TransactionKey key) => Of('x', key.Owner, key.Number);

    /// <summary>A chunk of a blob.</summary>
    public static byte[] Chunk(in BlobPlace blob, uint chunk) =>
        Of('x', blob.Upload.Owner, blob.Upload.Number, ((ulong)blob.Number << 32) | chunk);

    /// <summary>The prefix of all chunks of a blob.</summary>
    public static byte[] ChunksOf(in BlobPlace blob) => Chunk(blob, 0)[..^sizeof(uint)];

    /// <summary>The object of a key of <see cref="Current"/>, <see cref="Revision"/> or <see cref="Blob"/>.</summary>
    public static ulong OidOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64BigEndian(key[1..]);

    /// <summary>The transaction of a key of <see cref="Revision"/> or <see cref="Blob"/>.</summary>
    public static ulong TidOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64BigEndian(key[9..]);

    private static byte[] Of(char kind, params ReadOnlySpan<ulong> numbers)
    {
        var key = new byte[1 + (numbers.Length * sizeof(ulong))];
        key[0] = (byte)kind;
        for (var i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1 + (i * sizeof(ulong))), numbers[i]);
        }
        return key;
    }
}
