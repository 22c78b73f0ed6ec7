using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Connections;

/// <summary>Decides which calls of a connection start next, and whether they form a transaction.</summary>
/// <param name="isOrdered">See <see cref="RedisApiOptions.OrdersPipelines"/>.</param>
internal sealed class PipelineOrder(bool isOrdered)
{
    /// <summary>The maximum number of calls that start together. One command can have more.</summary>
    private const int CallsMax = 256;

    /// <summary>The same for reads. Their values stay in memory until the client takes them.</summary>
    private const int ReadsMax = 64;

    /// <summary>The same for reads at one moment. The registers also limit the bytes of their values.</summary>
    private const int SnapshotReadsMax = 128;

    /// <summary>A transaction takes this many rounds, so as many keys in a row are no slower without one.</summary>
    private const int TransactionRounds = 3;

    /// <summary>Reads at one moment take this many rounds.</summary>
    private const int SnapshotRounds = 2;

    private const int PenaltyMax = 64;

    /// <summary>After a change has exceeded its share of the work, a start has this part of the calls.</summary>
    private const int NarrowDivisor = 4;

    /// <summary>So many calls run without a transaction, unless their command needs one.</summary>
    private int _stepwise;
    private int _penalty;

    /// <summary>For so many calls, a start has at most <see cref="_narrowCallsMax"/> of them.</summary>
    private int _narrowed;
    private int _narrowCallsMax;
    private int _lastStarted;

    /// <summary>The index after the last call of the command that a call belongs to.</summary>
    public static int EndOfCommand(List<IKeyCall> calls, int index)
    {
        while (++index < calls.Count && calls[index].ContinuesCommand)
        {
            // The condition advances.
        }
        return index;
    }

    /// <summary>Chooses the first calls. The caller reports how many it has started.</summary>
    public (int Count, bool IsTransaction) Next(List<IKeyCall> calls)
    {
        var command = EndOfCommand(calls, 0);
        if (isOrdered && _stepwise <= 0 && CountTogether(calls) is > 0 and var count)
        {
            return (count, true);
        }
        if (command > 1)
        {
            return (command, true);
        }
        var window = CountWindow(calls, ReadsMax);
        var next = 1;
        var (hasOneKey, hasOnlyDeletions) = (true, calls[0].Release == Release.Deletion);
        for (; next < window && EndOfCommand(calls, next) == next + 1; next++)
        {
            hasOneKey = hasOneKey && calls[next].Key.Span.SequenceEqual(calls[0].Key.Span);
            hasOnlyDeletions &= calls[next].Release == Release.Deletion;
            if (!hasOneKey && (isOrdered || (calls[next].Release != Release.None && !hasOnlyDeletions)))
            {
                break;
            }
        }
        return (next, false);
    }

    public void Started(int count) =>
        (_stepwise, _narrowed, _lastStarted) = (Math.Max(0, _stepwise - count), Math.Max(0, _narrowed - count), count);

    /// <summary>
    /// Calls of the last start have changed nothing, because a <see cref="WorkShare"/> or the memory was too small.
    /// They start again in smaller groups, so at last one command has the whole budget.
    /// </summary>
    public void Narrow(int calls) => (_narrowed, _narrowCallsMax) = (_narrowed + calls, _lastStarted / NarrowDivisor);

    /// <summary>A transaction of several commands has committed.</summary>
    public void Committed() => _penalty /= 2;

    /// <summary>
    /// A transaction of several commands has changed nothing, so they run one after the other. If that repeats, later
    /// commands do so too: on contended keys, transactions only delay each other.
    /// </summary>
    public void Failed(int calls)
    {
        _stepwise = calls * (1 + _penalty);
        _penalty = Math.Min(PenaltyMax, (2 * _penalty) + 1);
    }

    /// <summary>The calls that the limits allow. They end with a whole command.</summary>
    private int CountWindow(List<IKeyCall> calls, int readsMax)
    {
        var (count, reads, callsMax) = (0, 0, _narrowed > 0 ? _narrowCallsMax : CallsMax);
        while (count < calls.Count)
        {
            var end = EndOfCommand(calls, count);
            reads += calls[count].IsRead ? end - count : 0;
            if (count > 0 && (end > callsMax || reads > readsMax))
            {
                break;
            }
            count = end;
        }
        return count;
    }

    /// <summary>The calls for which a transaction is faster than a round for each key; 0 if there are none.</summary>
    private int CountTogether(List<IKeyCall> calls)
    {
        var (reads, window) = (0, CountWindow(calls, SnapshotReadsMax));
        while (reads < window && calls[reads].IsRead)
        {
            reads++;
        }
        if (CountRounds(calls, reads) > SnapshotRounds)
        {
            return reads;
        }
        var writes = CountWindow(calls, ReadsMax);
        while (writes > 0 && calls[writes - 1].IsRead)
        {
            writes--;
        }
        return CountRounds(calls, writes) > TransactionRounds ? writes : 0;
    }

    private static int CountRounds(List<IKeyCall> calls, int count)
    {
        var rounds = Math.Min(count, 1);
        for (var i = 1; i < count && rounds <= TransactionRounds; i++)
        {
            rounds += calls[i].Key.Span.SequenceEqual(calls[i - 1].Key.Span) ? 0 : 1;
        }
        return rounds;
    }
}
