using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Apply;

/// <summary>
/// The comparisons of a transaction that only reads, at one revision. They can pause between any two keys. Each slice
/// asks for the same comparisons in the same order, and gets the finished ones from a list. If commands are applied
/// during a pause, the caller needs a <see cref="VersionHold"/>.
/// </summary>
internal sealed class ComparisonScan(KeySpace space)
{
    private readonly List<bool> _verdicts = [];
    private int _asked;
    private long _stepsEnd;
    private byte[]? _nextKey;
    private bool _hasFoundKey;

    public ReadPoint Point { get; } = new(space.Revision, space.CompactedRevision);

    /// <summary>Whether the last slice has used up its steps. Its verdicts from then on mean nothing.</summary>
    public bool IsPaused { get; private set; }

    public void BeginSlice(long stepsMax) =>
        (_asked, _stepsEnd, IsPaused) = (0, space.Versions.Steps + stepsMax, false);

    /// <summary>Whether the comparison holds for every key of its interval.</summary>
    public bool Holds(in Comparison comparison)
    {
        if (_asked == _verdicts.Count && !IsPaused && Continue(in comparison) is { } verdict)
        {
            _verdicts.Add(verdict);
            (_nextKey, _hasFoundKey) = (null, false);
        }
        return !IsPaused && _verdicts[_asked++];
    }

    private bool? Continue(in Comparison comparison)
    {
        var revision = Point.Revision == space.Revision ? long.MaxValue : Point.Revision;
        var rest = new KeyInterval(_nextKey is null ? comparison.Key : _nextKey, comparison.RangeEnd);
        if (rest.IsPoint || rest.IsEmpty)
        {
            var only = rest.IsPoint ? space.Find(rest.Key, revision) : 0;
            return ComparisonEvaluator.HoldsFor(space, in comparison, only);
        }
        var walk = new IntervalWalk(space, rest, revision) { StepsEnd = _stepsEnd };
        while (walk.Next(out var number))
        {
            _hasFoundKey = true;
            space.Versions.Steps += ComparisonEvaluator.KeySteps
                + (comparison.Target == ComparisonTarget.Value
                    ? StoreWork.StepsOfValue(space, in space.Versions[number]) : 0);
            if (!ComparisonEvaluator.HoldsFor(space, in comparison, number))
            {
                return false;
            }
        }
        (_nextKey, IsPaused) = (walk.PausedAt, walk.PausedAt is not null);
        return IsPaused ? null : _hasFoundKey || ComparisonEvaluator.HoldsFor(space, in comparison, 0);
    }
}
