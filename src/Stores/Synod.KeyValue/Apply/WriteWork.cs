using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Apply;

/// <summary>
/// The parts of a write that <see cref="StoreWork"/> leaves free, in the same steps. Only a node that refuses long
/// writes counts them. Both branches of a transaction count. See docs/decisions/0076.
/// </summary>
internal ref struct WriteWork
{
    /// <summary>A key counts once more for each so many bytes, because they are compared and hashed.</summary>
    private const int KeyBytesPerWeight = 512;

    /// <summary>A value in an answer takes so many times the work of one that is compared.</summary>
    private const int Returned = 8;

    private const int SortedKeySteps = 2 * OperationRunner.CopySteps;
    private const long TooMany = StoreWork.StepsMax + 1;
    private const long BeforeWrites = -1;

    private readonly KeySpace? _space;

    /// <summary>The count visits keys too, so it gives up at this number of <see cref="VersionTable.Steps"/>.</summary>
    private readonly long _visitsEnd;
    private CommandReader _reader;

    /// <param name="command">The command.</param>
    /// <param name="space">The keys; null for an upper bound.</param>
    public WriteWork(ReadOnlySpan<byte> command, KeySpace? space)
    {
        (_space, _visitsEnd) = (space, (space?.Versions.Steps ?? 0) + (StoreWork.StepsMax / KeySort.VisitSteps));
        _reader = new CommandReader(command);
        Add(_reader.Begin(), BeforeWrites, depth: 0);
    }

    /// <summary>The count stops above <see cref="StoreWork.StepsMax"/>.</summary>
    public long Steps { get; private set; }

    /// <summary>The weight of the new keys for each lease that a put names; null if no put names one.</summary>
    public SortedDictionary<long, int>? Attached { get; private set; }

    public static int WeightOf(int keyBytes) => 1 + (keyBytes / KeyBytesPerWeight);

    /// <summary>A range counts only between two writes. Others are a <see cref="Outcomes.DeferredRange"/>.</summary>
    /// <param name="kind">The next operation.</param>
    /// <param name="ranges">The steps of the ranges since the last write, or <see cref="BeforeWrites"/>.</param>
    /// <param name="depth">The number of transactions around it.</param>
    /// <returns>The value of <paramref name="ranges"/> after the operation.</returns>
    private long Add(CommandKind kind, long ranges, int depth)
    {
        switch (kind)
        {
            case CommandKind.Put:
                AddPut(_reader.Put());
                Steps += KeySpace.DeletionSteps + Math.Max(0, ranges);
                return 0;
            case CommandKind.DeleteRange:
                var delete = _reader.DeleteRange();
                var each = KeySpace.DeletionSteps + (delete.WantPrevious ? OperationRunner.CopySteps : 0);
                Steps += StepsOf(new(delete.Key, delete.RangeEnd), each, delete.WantPrevious ? Returned : 0)
                    + Math.Max(0, ranges);
                return 0;
            case CommandKind.Range:
                var range = _reader.Range();
                return ranges == BeforeWrites ? ranges : ranges + StepsOf(in range);
            case CommandKind.Txn when depth <= CommandLimits.TransactionDepthMax:
                var shape = _reader.Txn();
                for (var i = 0; i < shape.Comparisons; i++)
                {
                    Steps += StepsOf(_reader.Compare());
                }
                return Math.Max(AddBranch(shape.Success, ranges, depth), AddBranch(shape.Failure, ranges, depth));
            default:
                return ranges;
        }
    }

    private long AddBranch(int operations, long ranges, int depth)
    {
        for (; operations > 0 && !_reader.IsMalformed; operations--)
        {
            ranges = Add(_reader.Kind(), ranges, depth + 1);
        }
        return ranges;
    }

    private void AddPut(scoped PutOperation put)
    {
        if (put.Lease != 0)
        {
            var isAttached = _space?.FindNow(put.Key) is { } now and not 0 && _space.Versions.LeaseOf(now) == put.Lease;
            Attached ??= [];
            Attached[put.Lease] = Attached.GetValueOrDefault(put.Lease) + (isAttached ? 0 : WeightOf(put.Key.Length));
        }
    }

    private readonly long StepsOf(scoped Comparison comparison)
    {
        // "No key has this prefix" ends at the first key.
        var isShort = comparison is
        { Result: ComparisonResult.Equal, Number: 0, Target: not (ComparisonTarget.Value or ComparisonTarget.Lease) };
        return StepsOf(
            new(comparison.Key, comparison.RangeEnd), ComparisonEvaluator.KeySteps,
            comparison.Target == ComparisonTarget.Value ? 1 : 0, isShort ? 1 : long.MaxValue);
    }

    private readonly long StepsOf(scoped in RangeQuery range) => range.Revision > 0 || range.CountOnly ? 0 : StepsOf(
        new(range.Key, range.RangeEnd), range.IsSorted ? SortedKeySteps : OperationRunner.CopySteps,
        !range.KeysOnly || range.SortTarget == SortTarget.Value ? Returned : 0,
        range is { Limit: > 0, IsSorted: false, IsFiltered: false } ? range.Limit : long.MaxValue);

    private readonly long StepsOf(scoped KeyInterval keys, int each, int valueWeight, long keysMax = long.MaxValue)
    {
        if (keys.IsPoint || keys.IsEmpty)
        {
            return each;
        }
        if (_space is null || Steps >= TooMany || _space.Versions.Steps > _visitsEnd
            || Math.Min(_space.LiveKeysIn(keys), keysMax) * each >= TooMany)
        {
            return TooMany;
        }
        var (steps, versions) = (0L, _space.Versions);
        for (var walk = new IntervalWalk(_space, keys, long.MaxValue); keysMax-- > 0 && walk.Next(out var number);)
        {
            steps += (each * WeightOf(versions[number].Key.Length))
                + (valueWeight * StoreWork.StepsOfValue(_space, in versions[number]));
        }
        return Math.Max(steps, each);
    }
}
