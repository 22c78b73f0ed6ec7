using Synod.Simulation.Clients;
using Synod.Simulation.Judges;
using Synod.Simulation.Registers.Clients;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// Each value has a linearizable history. The expiry of a value is an operation that deletes it at any time after its
/// time to live, or never. A reported time that remains is a promise too.
/// So a value that disappears too early has no valid history.
/// </summary>
internal static class KeyLinearizabilityJudge
{
    public static void Judge(Verdicts verdicts, KeyHistory history)
    {
        foreach (var key in history.Operations.Where(o => o.Key[0] == KeyNames.Value && o.Kind != KeyOperationKind.Scan)
            .GroupBy(static o => o.Key, StringComparer.Ordinal))
        {
            var operations = OperationsOf(history, [.. key]);
            var result = new Search(operations).Run();
            if (result != SearchResult.Linearizable)
            {
                verdicts.Add("linearizability", $"key {key.Key}, {operations.Count} operations: {result}");
            }
        }
    }

    /// <summary>The operations on a key that count, and the expiries of its values.</summary>
    private static List<RegisterOperation> OperationsOf(KeyHistory history, IReadOnlyList<KeyOperation> all)
    {
        var seen = new HashSet<ulong>(all.Where(static o => o.Ending == Ending.Done).Select(static o => o.Found));
        var result = new List<RegisterOperation>();
        var reports = all.Where(static o => o.Remaining is not null && o.Ending == Ending.Done)
            .ToLookup(static o => o.Found);
        foreach (var o in all.Where(static o => o.Ending != Ending.NotDone))
        {
            var isDone = o.Ending == Ending.Done;
            var writesValue = o.Kind is KeyOperationKind.Put or KeyOperationKind.Swap;
            if (!isDone && o.IsRead)
            {
                continue;
            }
            ulong? onlyIf = !isDone && o.Kind == KeyOperationKind.Swap ? o.Expected : null;
            var deadline = writesValue && (o.Changed || !isDone) ? DeadlineOf(history, o.Number) : null;
            if (!isDone && writesValue && !seen.Contains(o.Number))
            {
                // No operation has met the value. But it can have replaced another one, and then expired.
                if (deadline is { } expiry)
                {
                    result.Add(new RegisterOperation(Math.Max(o.Called, expiry), long.MaxValue, null, 0, onlyIf));
                }
                continue;
            }
            ulong? leaves = o.Kind == KeyOperationKind.Delete ? 0
                : writesValue && (o.Changed || !isDone) ? o.Number : null;
            result.Add(new RegisterOperation(o.Called, o.Answered, isDone ? o.Found : null, leaves, onlyIf));
            if (deadline is { } end)
            {
                end = reports[o.Number].Select(PromisedUntil).Append(end).Max();
                result.Add(new RegisterOperation(end, long.MaxValue, null, 0, o.Number));
            }
        }
        return result;
    }

    /// <summary>A value that is due but not removed yet is reported with one millisecond.</summary>
    private static long PromisedUntil(KeyOperation report) => report.Remaining > TimeSpan.FromMilliseconds(1)
        ? KeyHistory.PlaceOf(report.CalledAt + report.Remaining.Value) : 0;

    /// <summary>The first moment at which a value may expire; null if it never does.</summary>
    /// <param name="history">All operations.</param>
    /// <param name="value">The number of the operation that wrote the value.</param>
    public static long? DeadlineOf(KeyHistory history, ulong value)
    {
        var operation = history.SetterOfTimeToLive(value);
        // Without an answer, the operation may have found a value that gives the shorter time.
        var timeToLive = !operation.VariesTimeToLive ? operation.TimeToLive : TimeSpan.FromMilliseconds(
            SimulatedFunction.Vary(
                (uint)operation.TimeToLive.TotalMilliseconds, operation.Ending == Ending.Done ? operation.Found : 1));
        return timeToLive > TimeSpan.Zero ? KeyHistory.PlaceOf(operation.CalledAt + timeToLive) : null;
    }
}
