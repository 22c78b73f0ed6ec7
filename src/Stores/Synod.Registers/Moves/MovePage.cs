using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Scans;

namespace Synod.Registers.Moves;

/// <summary>A register of the node that runs a rescan.</summary>
/// <param name="Key">The key.</param>
/// <param name="Accepted">The ballot of that node's value.</param>
/// <param name="IsPrepared">Whether the entry is a Prepare. Otherwise it only asks for a report.</param>
internal readonly record struct MoveEntry(ReadOnlyMemory<byte> Key, Ballot Accepted, bool IsPrepared);

/// <summary>Phase 1a for all registers that the sender has in a range of keys.</summary>
/// <param name="First">The ballot of the first entry. Each further one has the next round.</param>
/// <param name="From">The first possible key of the range.</param>
/// <param name="Entries">The registers in order. The range ends with the last one, unless the page is the last.</param>
/// <param name="IsLast">Whether the range has no end.</param>
internal sealed record MovePage(Ballot First, ReadOnlyMemory<byte> From, IReadOnlyList<MoveEntry> Entries, bool IsLast)
{
    public const int EntriesMax = 1024;

    /// <summary>A ballot above those of all entries.</summary>
    public Ballot End => BallotOf(Entries.Count);

    /// <summary>Reads the page of a peer. Returns null if it is malformed.</summary>
    public static MovePage? TryRead(ref ByteReader reader)
    {
        var (first, from, isLast, count) = (reader.Ballot(), reader.Bytes().ToArray(), reader.Flag(), reader.U32());
        if (first.IsNone || count > EntriesMax || (count == 0 && !isLast))
        {
            return null;
        }
        var fields = new CompactReader(reader.Bytes());
        List<MoveEntry> entries = [];
        var previous = from;
        var keyBytes = 0;
        while (entries.Count < count && keyBytes <= ScanExchange.PageBytesMax)
        {
            byte[] key = [.. previous.AsSpan(0, (int)fields.Number((ulong)previous.Length)), .. fields.Bytes().Span];
            var order = key.AsSpan().SequenceCompareTo(previous);
            if (order < 0 || (order == 0 && entries.Count > 0))
            {
                return null;
            }
            entries.Add(new MoveEntry(key, fields.Ballot(), fields.Number(1) == 1));
            previous = key;
            keyBytes += key.Length;
        }
        return !reader.IsBad && fields.IsComplete && entries.Count == count ? new(first, from, entries, isLast) : null;
    }

    public Ballot BallotOf(int entry) => First with { Round = First.Round + (ulong)entry };

    /// <summary>Each key omits the bytes with which the one before it begins.</summary>
    public void Write(ByteWriter writer)
    {
        var fields = new ByteWriter();
        var previous = From;
        foreach (var (key, accepted, isPrepared) in Entries)
        {
            var shared = key.Span.CommonPrefixLength(previous.Span);
            CompactNumber.Write(fields, (ulong)shared);
            CompactNumber.Write(fields, (ulong)(key.Length - shared));
            key.Span[shared..].CopyTo(fields.Take(key.Length - shared));
            CompactNumber.Write(fields, accepted.Round);
            CompactNumber.Write(fields, accepted.Node.Number);
            CompactNumber.Write(fields, accepted.Incarnation);
            CompactNumber.Write(fields, isPrepared ? 1UL : 0);
            previous = key;
        }
        writer.Ballot(First);
        writer.Bytes(From.Span);
        writer.U8(IsLast ? (byte)1 : (byte)0);
        writer.U32((uint)Entries.Count);
        writer.Bytes(fields.Span);
    }
}
