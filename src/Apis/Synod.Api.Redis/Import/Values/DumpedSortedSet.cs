using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Protocol;
using Scored = (double Score, byte[] Member);

namespace Synod.Api.Redis.Import.Values;

internal sealed class DumpedSortedSet : DumpedValue
{
    private static readonly Comparer<Scored> ByScore = Comparer<Scored>.Create(static (x, y) =>
        x.Score != y.Score ? x.Score.CompareTo(y.Score) : x.Member.AsSpan().SequenceCompareTo(y.Member));

    private readonly Dictionary<byte[], double> _scores = new(BytesComparer.Instance);
    private readonly SortedSet<Scored> _order = new(ByScore);

    public override ValueKind Kind => ValueKind.SortedSet;

    public override bool IsEmpty => _scores.Count == 0;

    public override IEnumerable<byte[]> Words => _order.SelectMany(
        static entry => new[] { Encoding.ASCII.GetBytes(Numbers.TextOf(entry.Score)), entry.Member });

    public override bool TryApply(string command, byte[][] arguments)
    {
        switch (command, arguments)
        {
            case ("zadd", _):
                return TryAdd(arguments);
            case ("zincrby", [var change, var member]):
                return TryAdd(["INCR"u8.ToArray(), change, member]);
            case ("zrem", _):
                Array.ForEach(arguments, Remove);
                return true;
            case ("zpopmin" or "zpopmax", []):
                return TryApply(command, ["1"u8.ToArray()]);
            case ("zpopmin" or "zpopmax", [var number]) when Numbers.TryRead(number, out long count) && count >= 0:
                Remove((command == "zpopmin" ? _order : _order.Reverse()).Take((int)Math.Min(count, _order.Count)));
                return true;
            case ("zremrangebyrank", [var from, var to])
                when Numbers.TryRead(from, out long start) && Numbers.TryRead(to, out long stop):
                var (before, length) = RangeOf(start, stop, _order.Count);
                var after = _order.Count - before - length;
                Remove((before < after ? _order.Skip(before) : _order.Reverse().Skip(after)).Take(length));
                return true;
            case ("zremrangebyscore", [var min, var max]) when ScoreRange.TryRead(min, max, out var range):
                if (!IsEmpty && range.Min <= _order.Max.Score)
                {
                    Remove(_order.GetViewBetween((range.Min, []), _order.Max)
                        .TakeWhile(entry => entry.Score <= range.Max).Where(entry => range.Contains(entry.Score)));
                }
                return true;
            default:
                return false;
        }
    }

    private bool TryAdd(byte[][] arguments)
    {
        var words = Command.Of(2, 0, ["zadd"u8.ToArray(), Array.Empty<byte>(), .. arguments]).Arguments;
        if (!AddOptions.TryRead(words, out var options, out _))
        {
            return false;
        }
        for (var i = options.First; i < words.Count; i += 2)
        {
            _ = Numbers.TryRead(words[i], out double score);
            var member = words[i + 1].ToArray();
            double? old = _scores.TryGetValue(member, out var stored) ? stored : null;
            score += options.Increments ? stored : 0;
            if (double.IsNaN(score))
            {
                return false; // INCR has one member, so nothing has changed.
            }
            if (options.Allows(old, score))
            {
                Remove(member);
                _scores.Add(member, score);
                _order.Add((score, member));
            }
        }
        return true;
    }

    private void Remove(IEnumerable<Scored> entries) => entries.ToList().ForEach(entry => Remove(entry.Member));

    private void Remove(byte[] member)
    {
        if (_scores.Remove(member, out var score))
        {
            _order.Remove((score, member));
        }
    }
}
