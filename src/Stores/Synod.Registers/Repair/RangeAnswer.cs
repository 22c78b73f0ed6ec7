using Synod.Contracts.Messages;
using Synod.Registers.Scans;
using Synod.Registers.Storage;

namespace Synod.Registers.Repair;

/// <summary>What an acceptor holds in some ranges: the registers of small ones, the digests of large ones.</summary>
/// <param name="Digests">
/// For the first ranges of the question, the digests of their parts; null for a listed range. The other ranges must be
/// asked again. Empty if the first range can be neither listed nor divided.
/// </param>
/// <param name="Page">The registers of all listed ranges.</param>
internal sealed record RangeAnswer(IReadOnlyList<ulong[]?> Digests, ScanPage Page)
{
    /// <summary>The most ranges of a question.</summary>
    public const int RangesMax = 128;

    public static RangeAnswer Of(DigestTree tree, HashRange[] ranges)
    {
        List<ulong[]?> digests = [];
        List<ScanEntry> entries = [];
        var keyBytes = 0;
        while (digests.Count < ranges.Length && keyBytes <= ScanExchange.PageBytesMax)
        {
            // The first question of a pass gets no keys, because most passes end with it.
            var (range, before) = (ranges[digests.Count], entries.Count);
            var isListed = range != HashRange.All && tree.TryList(range, entries);
            if (!isListed && range.Depth == HashRange.DepthMax)
            {
                break;
            }
            digests.Add(isListed ? null : tree.DigestsOf(range));
            keyBytes += entries.Skip(before).Sum(static entry => entry.Key.Length);
        }
        entries.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        return new RangeAnswer(digests, new ScanPage(entries, IsLast: true));
    }

    public static void WriteQuestion(ByteWriter writer, HashRange[] ranges)
    {
        writer.U8((byte)ranges.Length);
        foreach (var range in ranges)
        {
            writer.U32(range.Path);
        }
    }

    /// <summary>Reads the ranges of a question. Returns null if they are malformed.</summary>
    public static HashRange[]? TryReadQuestion(ref ByteReader reader)
    {
        var ranges = new HashRange[reader.U8()];
        for (var i = 0; i < ranges.Length; i++)
        {
            ranges[i] = new HashRange(reader.U32());
        }
        return !reader.IsBad && ranges.Length <= RangesMax && Array.TrueForAll(ranges, static range => range.IsValid)
            ? ranges
            : null;
    }

    /// <summary>Reads the answer of a peer. Returns null if it is malformed.</summary>
    public static RangeAnswer? TryRead(ref ByteReader reader)
    {
        var digests = new ulong[]?[reader.U8()];
        for (var i = 0; i < digests.Length; i++)
        {
            var parts = digests[i] = reader.Flag() ? new ulong[HashRange.Parts] : null;
            for (var part = 0; part < parts?.Length; part++)
            {
                parts[part] = reader.U64();
            }
        }
        return ScanPage.TryRead(ref reader) is { IsLast: true } page ? new RangeAnswer(digests, page) : null;
    }

    public void Write(ByteWriter writer)
    {
        writer.U8((byte)Digests.Count);
        foreach (var parts in Digests)
        {
            writer.U8(parts is null ? (byte)0 : (byte)1);
            foreach (var digest in parts ?? [])
            {
                writer.U64(digest);
            }
        }
        Page.Write(writer);
    }

    /// <summary>Whether a correct peer can give this answer to a question.</summary>
    public bool Fits(HashRange[] asked) => Digests.Count <= asked.Length
        && Digests.Zip(asked).All(static pair => pair.First is null || pair.Second.Depth < HashRange.DepthMax);
}
