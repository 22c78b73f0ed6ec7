using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Apply;

/// <summary>
/// The work of one request, in steps of about 25 nanoseconds: a visited key, or a comparison of two. Every member must
/// compute the effect of a command, so its comparisons are counted before the proposal. Reads are counted as they run.
/// </summary>
internal static class StoreWork
{
    /// <summary>A request with more is refused. Other clients wait while it runs.</summary>
    public const long StepsMax = 4_000_000;

    public const int BytesPerStep = 64;

    private const int StepsPerOperation = 32;
    private const int StepsPerFileRead = 128;

    /// <summary>The most steps for the longest value that a member can accept.</summary>
    private const long ValueStepsMax = StepsPerFileRead + ((32 << 20) / BytesPerStep);

    /// <summary>No key or value takes more than one step for so many of its bytes in the store.</summary>
    private const int StoredBytesPerStepMin = 3;

    public static long StepsOfValue(KeySpace space, in VersionRecord record) =>
        (record.IsInFile ? StepsPerFileRead : 0) + (space.Values.LengthOf(in record) / BytesPerStep);

    /// <summary>Whether the effect of a command is within the limit in any store of this size.</summary>
    public static bool IsAlwaysLight(ReadOnlySpan<byte> command, long storeBytes) =>
        StepsOf(command, null, storeBytes / StoredBytesPerStepMin) <= StepsMax;

    /// <summary>The steps for the effect of a command, with all its branches. It stops above the limit.</summary>
    public static long StepsOf(ReadOnlySpan<byte> command, KeySpace space) => StepsOf(command, space, 0);

    /// <param name="command">The command.</param>
    /// <param name="space">The keys; null for an upper bound.</param>
    /// <param name="passSteps">For an upper bound: the most steps to read all keys and values.</param>
    private static long StepsOf(ReadOnlySpan<byte> command, KeySpace? space, long passSteps)
    {
        var reader = new CommandReader(command);
        var (kind, steps, hasPass) = (reader.Begin(), 0L, false);
        for (var left = kind == CommandKind.Txn ? 1L : 0; left > 0 && !reader.IsMalformed && steps <= StepsMax;)
        {
            steps += StepsPerOperation;
            switch (kind)
            {
                case CommandKind.Put:
                    var put = reader.Put();
                    steps += put.KeepValue ? StepsOfKeys(new(put.Key, default), hasValues: true, space, passSteps) : 0;
                    break;
                case CommandKind.DeleteRange:
                    reader.DeleteRange(); // A key is deleted once, so all deletions together are one pass at most.
                    break;
                case CommandKind.Range:
                    reader.Range();
                    break;
                default:
                    var shape = reader.Txn();
                    left += shape.Success + (long)shape.Failure;
                    for (var i = 0; i < shape.Comparisons && !reader.IsMalformed && steps <= StepsMax; i++)
                    {
                        var each = reader.Compare();
                        var keys = new KeyInterval(each.Key, each.RangeEnd);
                        var hasValues = each.Target == ComparisonTarget.Value;

                        // One pass is free, as for deletions. "No key has this prefix" even ends at the first key.
                        var isFree = !hasPass && !hasValues && !keys.IsPoint;
                        hasPass |= isFree;
                        steps += StepsPerOperation + (isFree ? 0 : StepsOfKeys(keys, hasValues, space, passSteps));
                    }
                    break;
            }
            kind = --left > 0 ? reader.Kind() : kind;
        }
        return steps;
    }

    private static long StepsOfKeys(KeyInterval interval, bool hasValues, KeySpace? space, long passSteps)
    {
        if (interval.IsEmpty || (interval.IsPoint && !hasValues))
        {
            return 0;
        }
        if (space is null)
        {
            return interval.IsPoint ? Math.Min(passSteps, ValueStepsMax) : passSteps;
        }
        if (interval.IsPoint)
        {
            return space.FindNow(interval.Key) is not 0 and var only ? StepsOfValue(space, in space.Versions[only]) : 0;
        }
        var walk = new IntervalWalk(space, interval, long.MaxValue);
        var before = space.Versions.Steps;
        while (space.Versions.Steps - before <= StepsMax && walk.Next(out var number))
        {
            space.Versions.Steps += hasValues ? StepsOfValue(space, in space.Versions[number]) : 0;
        }
        return space.Versions.Steps - before;
    }
}
