using System.Buffers.Binary;

namespace Synod.KeyValue.Archives;

/// <summary>
/// The buckets and keys of etcd's database file in the layout of etcd 3.4. Later versions can read it.
/// </summary>
internal static class EtcdSchema
{
    public const string Key = "key";
    public const string Lease = "lease";
    public const string Meta = "meta";

    /// <summary>Buckets that etcd requires. They are empty in a store without members and alarms.</summary>
    public static readonly string[] Empty = ["alarm", "cluster", "members", "members_removed"];

    /// <summary>In <see cref="Meta"/>: the index of the last applied entry.</summary>
    public static ReadOnlySpan<byte> ConsistentIndex => "consistent_index"u8;

    /// <summary>In <see cref="Meta"/>: the compacted revision.</summary>
    public static ReadOnlySpan<byte> FinishedCompaction => "finishedCompactRev"u8;

    /// <summary>In <see cref="Meta"/>: the revision of the last compaction that was started.</summary>
    public static ReadOnlySpan<byte> ScheduledCompaction => "scheduledCompactRev"u8;
}

/// <summary>
/// A key of the bucket "key": the revision, the index of the change within it, and whether it is a deletion.
/// </summary>
internal readonly record struct EtcdRevision(long Main, long Sub, bool IsDelete = false)
{
    public const int Bytes = 17;
    public const int DeleteBytes = 18;

    /// <summary>
    /// Revisions from this one on count as damage, because no store reaches them and further revisions could overflow.
    /// </summary>
    private const long MainMax = 1L << 62;

    private const byte Separator = (byte)'_';
    private const byte DeleteMark = (byte)'t';

    /// <summary>Writes the key.</summary>
    /// <returns>The written bytes.</returns>
    public ReadOnlySpan<byte> Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt64BigEndian(into, Main);
        into[8] = Separator;
        BinaryPrimitives.WriteInt64BigEndian(into[9..], Sub);
        if (!IsDelete)
        {
            return into[..Bytes];
        }
        into[Bytes] = DeleteMark;
        return into[..DeleteBytes];
    }

    /// <summary>Reads a key. Returns null if the bytes are malformed.</summary>
    public static EtcdRevision? Read(ReadOnlySpan<byte> from)
    {
        var isDelete = from.Length == DeleteBytes && from[Bytes] == DeleteMark;
        if ((from.Length != Bytes && !isDelete) || from[8] != Separator)
        {
            return null;
        }
        var revision = new EtcdRevision(
            BinaryPrimitives.ReadInt64BigEndian(from), BinaryPrimitives.ReadInt64BigEndian(from[9..]), isDelete);
        return revision is { Main: >= 0 and < MainMax, Sub: >= 0 } ? revision : null;
    }
}
