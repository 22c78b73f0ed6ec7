using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;

namespace Synod.Registers.Scans;

/// <summary>One register as an acceptor holds it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Accepted">The highest ballot accepted.</param>
/// <param name="HasPayload">Whether the value has content for clients. Otherwise it is a tombstone.</param>
/// <param name="IsUnfinished">Whether it has an intent or a commit record. Then only a read shows if it exists.</param>
internal readonly record struct ScanEntry(
    ReadOnlyMemory<byte> Key, Ballot Accepted, bool HasPayload, bool IsUnfinished = false)
{
    /// <summary>The bytes of the value; 0 if a peer has not told them.</summary>
    public int Length { get; init; }

    public static ScanEntry Of(ReadOnlySpan<byte> key, Ballot accepted, ReadOnlySpan<byte> value)
    {
        ContentHead.TryRead(value, out var head);
        return new(key.ToArray(), accepted, head.HasPayload, head.TransactionBytes > 0) { Length = value.Length };
    }
}

/// <summary>The next registers of one acceptor in the order of their keys.</summary>
/// <param name="Entries">The registers.</param>
/// <param name="IsLast">Whether the acceptor has no further ones with the prefix.</param>
internal sealed record ScanPage(IReadOnlyList<ScanEntry> Entries, bool IsLast)
{
    private const int PayloadFlag = 1;
    private const int UnfinishedFlag = 2;
    private const int LengthFlag = 4;

    /// <summary>A page omits shorter lengths, because the limit on the number of repairs suffices for them.</summary>
    private const int ToldLengthMin = 1024;

    /// <summary>The horizon of the registers that the page lacks. It comes with the packet.</summary>
    public ulong Horizon { get; init; }

    /// <summary>Reads a page of a peer. The keys must ascend.</summary>
    /// <returns>Null if it is malformed.</returns>
    public static ScanPage? TryRead(ref ByteReader reader)
    {
        var isLast = reader.Flag();
        var entries = new List<ScanEntry>();
        while (reader.Flag())
        {
            var (key, accepted, flags) = (reader.Value().Bytes, reader.Ballot(), reader.U8());
            var entry = new ScanEntry(key, accepted, (flags & PayloadFlag) != 0, (flags & UnfinishedFlag) != 0)
            {
                Length = (flags & LengthFlag) != 0 ? (int)reader.U32() : 0,
            };
            if (reader.IsBad || flags > (PayloadFlag | UnfinishedFlag | LengthFlag) || entry.Length < 0
                || (entries.Count > 0 && entries[^1].Key.Span.SequenceCompareTo(entry.Key.Span) >= 0))
            {
                return null;
            }
            entries.Add(entry);
        }
        return reader.IsBad || (entries.Count == 0 && !isLast) ? null : new ScanPage(entries, isLast);
    }

    /// <summary>Writes a page of this node's acceptor.</summary>
    public void Write(ByteWriter writer)
    {
        writer.U8(IsLast ? (byte)1 : (byte)0);
        foreach (var entry in Entries)
        {
            writer.U8(1);
            writer.Bytes(entry.Key.Span);
            writer.Ballot(entry.Accepted);
            var hasLength = entry.Length >= ToldLengthMin;
            writer.U8((byte)((entry.HasPayload ? PayloadFlag : 0) | (entry.IsUnfinished ? UnfinishedFlag : 0)
                | (hasLength ? LengthFlag : 0)));
            if (hasLength)
            {
                writer.U32((uint)entry.Length);
            }
        }
        writer.U8(0);
    }
}
