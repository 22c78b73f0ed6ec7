using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>How far one journal of a member has come during one run of its node. Both numbers are durable.</summary>
/// <param name="Origin">The origin of the member's cluster.</param>
/// <param name="Member">The member.</param>
/// <param name="Store">The number of the store.</param>
/// <param name="Directory">The identity of the journal's directory.</param>
/// <param name="Run">A random number for each start of the node.</param>
/// <param name="From">The last record at that start.</param>
/// <param name="UpTo">The last synced record.</param>
internal readonly record struct JournalProgress(
    ulong Origin, NodeId Member, uint Store, DataIdentity Directory, ulong Run, ulong From, ulong UpTo)
{
    /// <summary>A report has the journals of its sender and of its receiver.</summary>
    private const int EntriesMax = 2 * SharedLinks.GroupsMax;

    /// <summary>
    /// Whether this journal lacks records that it had when <paramref name="seen"/> was reported. Records of this run do
    /// not count against an earlier run, because they only use the numbers of the lost ones again.
    /// </summary>
    public bool IsBehind(in JournalProgress seen) => IsSameJournal(seen) && seen.UpTo > (seen.Run == Run ? UpTo : From);

    /// <summary>
    /// Whether a peer remembers this report instead of <paramref name="seen"/>. A journal that went back never replaces
    /// the evidence, however far it grows.
    /// </summary>
    public bool Replaces(in JournalProgress seen) => !IsSameJournal(seen) || (UpTo > seen.UpTo && !IsBehind(seen));

    /// <summary>Whether two runs have written a record with the same number, so that one of them is lost.</summary>
    public bool Overlaps(in JournalProgress other) =>
        IsSameJournal(other) && Run != other.Run && UpTo > other.From && other.UpTo > From;

    public static bool IsReport(ReadOnlySpan<byte> packet) => PacketStart.TopicOf(packet) == MemberTopic.Progress;

    /// <summary>Encodes a report. It has a checksum, because it is also stored without a sync.</summary>
    public static byte[] Write(IReadOnlyCollection<JournalProgress> entries)
    {
        var writer = new ByteWriter(512);
        writer.Begin(MemberTopic.Progress);
        writer.U32((uint)entries.Count);
        foreach (var entry in entries)
        {
            writer.U64(entry.Origin);
            writer.U32(entry.Member.Number);
            writer.U32(entry.Store);
            writer.U64((ulong)(entry.Directory.Bits >> 64));
            writer.U64((ulong)entry.Directory.Bits);
            writer.U64(entry.Run);
            writer.U64(entry.From);
            writer.U64(entry.UpTo);
        }
        writer.U32(Crc32C.Of(writer.Span));
        return writer.Span.ToArray();
    }

    /// <summary>Decodes a report, and ignores the bytes after it. Returns null if it is none, or damaged.</summary>
    public static JournalProgress[]? Read(ReadOnlySpan<byte> bytes)
    {
        var r = ByteReader.Over(bytes);
        r.Skip(2);
        if (!IsReport(bytes) || r.U32() is not (<= EntriesMax and var count))
        {
            return null;
        }
        var entries = new JournalProgress[count];
        for (var i = 0; i < count; i++)
        {
            entries[i] = new JournalProgress(
                r.U64(), new NodeId(r.U32()), r.U32(), new DataIdentity(new UInt128(r.U64(), r.U64())), r.U64(),
                r.U64(), r.U64());
        }
        return !r.IsBad && Crc32C.Of(bytes[..r.Position]) == r.U32() && !r.IsBad ? entries : null;
    }

    /// <summary>The bytes that <see cref="Write"/> needs for so many entries.</summary>
    public static int LengthOf(int entries) => 10 + (56 * entries);

    private bool IsSameJournal(in JournalProgress other) =>
        (Origin, Member, Store, Directory) == (other.Origin, other.Member, other.Store, other.Directory);
}
