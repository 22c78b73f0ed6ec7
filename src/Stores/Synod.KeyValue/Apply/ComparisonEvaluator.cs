using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Apply;

/// <summary>Evaluates the comparisons of transactions.</summary>
internal static class ComparisonEvaluator
{
    public const int KeySteps = 8;

    /// <summary>Whether the comparison holds for every key of its interval.</summary>
    public static bool Holds(KeySpace space, in Comparison comparison)
    {
        var interval = new KeyInterval(comparison.Key, comparison.RangeEnd);
        var any = false;
        if (interval.IsPoint)
        {
            var number = space.FindNow(comparison.Key);
            any = number != 0;
            if (any && !Holds(space, in comparison, in space.Versions[number]))
            {
                return false;
            }
        }
        else if (!interval.IsEmpty)
        {
            var walk = new IntervalWalk(space, interval, long.MaxValue);
            while (walk.Next(out var number))
            {
                any = true;
                space.Spend(KeySteps);
                if (!Holds(space, in comparison, in space.Versions[number]))
                {
                    return false;
                }
            }
        }
        return any || HoldsFor(space, in comparison, 0);
    }

    /// <summary>
    /// Whether the comparison holds for one version; 0 means that no key exists. The numbers to compare are then 0, and
    /// a value comparison is false, even for "not equal".
    /// </summary>
    public static bool HoldsFor(KeySpace space, in Comparison comparison, uint version) => version != 0
        ? Holds(space, in comparison, in space.Versions[version])
        : comparison.Target != ComparisonTarget.Value && Holds(space, in comparison, default);

    private static bool Holds(KeySpace space, in Comparison comparison, in VersionRecord record)
    {
        var numbers = space.Versions.NumbersOf(in record);
        var order = comparison.Target switch
        {
            ComparisonTarget.Version => numbers.Version.CompareTo(comparison.Number),
            ComparisonTarget.CreateRevision => numbers.CreateRevision.CompareTo(comparison.Number),
            ComparisonTarget.ModRevision => numbers.ModRevision.CompareTo(comparison.Number),
            ComparisonTarget.Lease => numbers.Lease.CompareTo(comparison.Number),
            _ => CompareValue(space, in comparison, in record),
        };
        return comparison.Result switch
        {
            ComparisonResult.Equal => order == 0,
            ComparisonResult.NotEqual => order != 0,
            ComparisonResult.Greater => order > 0,
            _ => order < 0,
        };
    }

    /// <summary>
    /// Length and checksum tell whether a lost value is equal, as they tell for the bytes from a peer. So a command has
    /// the same effect after a start as it had before the damage.
    /// </summary>
    private static int CompareValue(KeySpace space, in Comparison comparison, in VersionRecord record)
    {
        var asksEquality = comparison.Result is ComparisonResult.Equal or ComparisonResult.NotEqual;
        try
        {
            return space.Values.Of(in record).SequenceCompareTo(comparison.Value);
        }
        catch (DamagedValueException damage) when (damage.Value.IsLost && asksEquality)
        {
            var lost = damage.Value.Name;
            return lost.Length == comparison.Value.Length && lost.Checksum == Crc32C.Of(comparison.Value) ? 0 : 1;
        }
    }
}
