using System.Numerics;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Expiry;

/// <summary>Times to live that one proposer has set at nearly the same time.</summary>
/// <param name="First">The position of the first stamp; see <see cref="AgeRuns.PositionOf"/>.</param>
/// <param name="Last">That of the last one.</param>
/// <param name="Digest">Covers the keys and stamps that the sender has between them.</param>
/// <param name="Least">The sender has counted at least this long for each of them.</param>
internal readonly record struct AgeRun(ulong First, ulong Last, ulong Digest, TimeSpan Least);

/// <summary>
/// All counts of a node in a few numbers (decision 0038). The order and the digests are part of the wire format. The
/// object is valid until a register changes.
/// </summary>
internal sealed class AgeRuns
{
    /// <summary>Limits a message. It omits the shortest runs.</summary>
    public const int RunsMax = 16_384;

    /// <summary>One changed key makes the receiver ask for each key of its run.</summary>
    private const int RunKeysMax = 4096;

    /// <summary>The counts of a run may differ by this part of the lowest one.</summary>
    private const double SpreadPart = 0.001;

    private static readonly TimeSpan SpreadMin = TimeSpan.FromMilliseconds(50);

    private readonly ExpiryClock _clock;
    private readonly Instant _now;
    private readonly ExpiryClock.Entry[] _entries;
    private readonly ulong[] _positions;

    public AgeRuns(ExpiryClock clock, Instant now)
    {
        _clock = clock;
        _now = now;
        _entries = [.. clock.Entries];
        _positions = Array.ConvertAll(_entries, static entry => PositionOf(entry.Stamp));
        Array.Sort(_positions, _entries);
    }

    /// <summary>Orders stamps by their proposer, and then by their round.</summary>
    public static ulong PositionOf(ulong stamp) => BitOperations.RotateRight(stamp, ExpiryStamp.ProposerBits);

    /// <summary>The runs of this node, in order.</summary>
    public List<AgeRun> Describe()
    {
        var longest = new PriorityQueue<AgeRun, int>();
        for (var start = 0; start < _entries.Length;)
        {
            var (end, least) = RunFrom(start);
            longest.Enqueue(new(_positions[start], _positions[end - 1], DigestOf(start, end), least), end - start);
            if (longest.Count > RunsMax)
            {
                longest.Dequeue();
            }
            start = end;
        }
        return [.. longest.UnorderedItems.Select(static item => item.Element).OrderBy(static run => run.First)];
    }

    /// <summary>Each time to live of this node with the count of a peer; null if its runs do not prove one.</summary>
    public IEnumerable<(ExpiryClock.Entry Entry, TimeSpan? Least)> Match(List<AgeRun> runs)
    {
        var next = 0;
        foreach (var run in runs)
        {
            while (next < _entries.Length && _positions[next] < run.First)
            {
                yield return (_entries[next++], null);
            }
            var end = next;
            while (end < _entries.Length && _positions[end] <= run.Last)
            {
                end++;
            }
            // A proposer can use a ballot long after it has drawn it. So a stamp within an old run can be young.
            var isEqual = DigestOf(next, end) == run.Digest;
            while (next < end)
            {
                yield return (_entries[next++], isEqual ? run.Least : null);
            }
        }
        while (next < _entries.Length)
        {
            yield return (_entries[next++], null);
        }
    }

    private (int End, TimeSpan Least) RunFrom(int start)
    {
        var least = _clock.CountOf(_now, _entries[start]);
        var most = least;
        var end = start + 1;
        for (; end < _entries.Length; end++)
        {
            var count = _clock.CountOf(_now, _entries[end]);
            var lower = count < least ? count : least;
            most = count > most ? count : most;
            var isFull = end - start >= RunKeysMax && _positions[end] != _positions[end - 1];
            if (isFull || (most - lower > SpreadMin && most - lower > lower * SpreadPart))
            {
                break;
            }
            least = lower;
        }
        return (end, least);
    }

    private ulong DigestOf(int start, int end)
    {
        var sum = 0UL;
        foreach (var entry in _entries.AsSpan(start..end))
        {
            sum = unchecked(sum + SplitMix64.Mix(entry.Hash ^ SplitMix64.Mix(entry.Stamp)));
        }
        return sum;
    }
}
