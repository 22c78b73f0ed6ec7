using Synod.Contracts.Messages;
using Synod.Registers.Contents;
using Synod.Registers.Moves;

namespace Synod.Registers.Expiry;

/// <summary>
/// Encodes runs: first the borders and counts of all as <see cref="CompactNumber"/>s, and then their digests. A border
/// is its distance from the one before it.
/// </summary>
internal static class AgeRunCodec
{
    private const ulong MillisecondsMax = AgeMessages.TicksMax / TimeSpan.TicksPerMillisecond;

    public static void Write(ByteWriter writer, List<AgeRun> runs)
    {
        var numbers = new ByteWriter();
        var last = 0UL;
        CompactNumber.Write(numbers, (ulong)runs.Count);
        foreach (var run in runs)
        {
            // A distance can wrap around, because runs that begin with the same stamp have no fixed order.
            CompactNumber.Write(numbers, unchecked(run.First - last));
            CompactNumber.Write(numbers, run.Last - run.First);
            // The count is rounded down. Otherwise a key could expire early.
            CompactNumber.Write(numbers, (ulong)(run.Least.Ticks / TimeSpan.TicksPerMillisecond));
            last = run.Last;
        }
        writer.Bytes(numbers.Span);
        runs.ForEach(run => writer.U64(run.Digest));
    }

    /// <returns>Null if the runs are malformed.</returns>
    public static List<AgeRun>? TryRead(ref ByteReader reader)
    {
        var numbers = new CompactReader(reader.Bytes());
        var last = 0UL;
        List<AgeRun> runs = [];
        for (var left = numbers.Number(AgeRuns.RunsMax); left > 0 && !reader.IsBad; left--)
        {
            var first = unchecked(last + numbers.Number(ulong.MaxValue));
            last = first + numbers.Number(ulong.MaxValue - first);
            var least = TimeSpan.FromMilliseconds((long)numbers.Number(MillisecondsMax));
            runs.Add(new AgeRun(first, last, reader.U64(), least));
        }
        return numbers.IsComplete && !reader.IsBad ? runs : null;
    }
}
