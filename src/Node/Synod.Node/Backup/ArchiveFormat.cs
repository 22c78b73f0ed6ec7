using System.Text;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Storage.Snapshots;

namespace Synod.Node.Backup;

/// <summary>
/// The records of a backup, in the chunks of <see cref="SnapshotChunk"/>. The numbers are on disk.
/// docs/decisions/0040 describes their order and content. The stores define the kinds 5 to 10 and 12 themselves.
/// </summary>
internal enum RecordKind : byte
{
    /// <summary>In no file. A reader has skipped a record that does not match its checksum.</summary>
    Skipped = 0,

    /// <summary>The <see cref="ArchiveHeader"/>.</summary>
    Header = 1,

    /// <summary>The next store of the header is complete. The record says what it holds.</summary>
    StoreEnd = 2,

    /// <summary>The first bytes of a long record. The next chunk continues it.</summary>
    More = 3,

    /// <summary>Why the member has given up. Nothing follows.</summary>
    Failure = 4,

    /// <summary>The name of an object or key whose content no member had. Earlier releases pass over it.</summary>
    Loss = 11,
}

/// <summary>The first record of a backup.</summary>
/// <param name="Id">A random number.</param>
/// <param name="Began">See <see cref="BackupSummary.Began"/>.</param>
/// <param name="Member">See <see cref="BackupSummary.Member"/>.</param>
/// <param name="BytesEstimated">See <see cref="BackupProgress.BytesEstimated"/>.</param>
/// <param name="Stores">The stores that follow, in their order.</param>
internal sealed record ArchiveHeader(
    ulong Id, DateTimeOffset Began, string Member, long BytesEstimated, IReadOnlyList<StoreName> Stores)
{
    /// <summary>The version of the format, which every chunk has.</summary>
    public const byte FormatVersion = 1;

    public static ReadOnlySpan<byte> Magic => "SYNODBAK"u8;

    /// <summary>Whether the first bytes of a file are those of a backup.</summary>
    public static bool Begins(ReadOnlySpan<byte> start) =>
        start.Length > SnapshotChunk.HeaderBytes && start[SnapshotChunk.HeaderBytes..].StartsWith(Magic);

    public ReadOnlyMemory<byte> ToBytes()
    {
        var writer = new ByteWriter();
        Magic.CopyTo(writer.Take(Magic.Length));
        writer.U64(Id);
        writer.U64((ulong)Began.ToUnixTimeSeconds());
        writer.Bytes(Encoding.UTF8.GetBytes(Member));
        writer.I64(BytesEstimated);
        foreach (var store in Stores)
        {
            writer.U32(store.Number);
            writer.Bytes(Encoding.UTF8.GetBytes(store.Text));
            writer.U8(store.HasLog ? (byte)1 : (byte)0);
        }
        return writer.Memory;
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static ArchiveHeader? Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        reader.Skip(Magic.Length);
        var (id, seconds, member, estimate) = (reader.U64(), reader.U64(), Text(reader.Bytes()), reader.I64());
        List<StoreName> stores = [];
        while (!reader.IsAtEnd)
        {
            stores.Add(new StoreName(reader.U32(), Text(reader.Bytes()), reader.Flag()));
        }
        return reader.IsBad || seconds > (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? null
            : new ArchiveHeader(id, DateTimeOffset.FromUnixTimeSeconds((long)seconds), member, estimate, stores);
    }

    /// <summary>Reads a text for a terminal, which could take control characters as commands.</summary>
    public static string Text(ReadOnlyMemory<byte> bytes) =>
        string.Concat(Encoding.UTF8.GetString(bytes.Span).Select(static c => char.IsControl(c) ? ' ' : c));
}
