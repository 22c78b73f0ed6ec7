using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>ZUNION, ZINTER and ZDIFF in all their forms. The members of a plain set have the score 1.</summary>
internal sealed class SortedSetCombinations(SetOperation operation, bool stores, bool counts)
{
    private readonly List<(Collection Set, double Weight)> _sources = [];
    private string _aggregate = "SUM";
    private bool _withScores;
    private long _limit;

    public static CommandSpec[] All =>
    [
        Row("zunion", SetOperation.Union), Row("zunionstore", SetOperation.Union, stores: true),
        Row("zinter", SetOperation.Intersection), Row("zinterstore", SetOperation.Intersection, stores: true),
        Row("zdiff", SetOperation.Difference), Row("zdiffstore", SetOperation.Difference, stores: true),
        Row("zintercard", SetOperation.Intersection, counts: true),
    ];

    private static CommandSpec Row(string name, SetOperation operation, bool stores = false, bool counts = false)
    {
        var places = stores ? new KeyPlaces(1, 1, CountAt: 2) : KeyPlaces.Counted(1);
        return new(name, stores ? -4 : -3, !stores, Run, places);

        void Run(RegisterEdit keys, Arguments arguments, ReplyWriter reply) =>
            new SortedSetCombinations(operation, stores, counts).Execute(keys, arguments, reply);
    }

    private static double? ScoreOf(Collection set, ReadOnlySpan<byte> member) =>
        set is SortedSet sorted ? sorted.ScoreOf(member) : ((FieldMap)set).Contains(member) ? 1 : null;

    private static double NaNToZero(double score) => double.IsNaN(score) ? 0 : score;

    private void Execute(RegisterEdit keys, Arguments arguments, ReplyWriter reply)
    {
        if (Read(keys, arguments) is { } error)
        {
            reply.Error(error);
            return;
        }
        var scores = Combine(keys.Work);
        if (counts)
        {
            reply.Integer(_limit == 0 ? scores.Count : Math.Min(_limit, scores.Count));
            return;
        }
        var result = new SortedSet(default, keys.Work);
        foreach (var (member, score) in scores)
        {
            result.Put(member, score);
        }
        if (stores)
        {
            CollectionCommands.Store(keys.Of(arguments[1]), result, reply);
        }
        else
        {
            result.WriteArray(result.PlacesOf(0, result.Count), reply, _withScores, inPairs: reply.Protocol == 3);
        }
    }

    /// <summary>Reads the sets and the options. Returns null, or the error.</summary>
    private string? Read(RegisterEdit keys, Arguments arguments)
    {
        var next = stores ? 3 : 2;
        var error = !Numbers.TryRead(arguments[next - 1], out long count) ? Errors.NoInteger
            : count < 1 ? $"ERR at least 1 input key is needed for '{arguments.Name}' command"
            : count > arguments.Count - next ? Errors.Syntax : null;
        for (; error is null && _sources.Count < count; next++)
        {
            var register = keys.Of(arguments[next]);
            if (register.Kind is not (ValueKind.None or ValueKind.Set or ValueKind.SortedSet))
            {
                return RegisterEdit.WrongType;
            }
            _sources.Add((register.Exists ? Collection.Of(register) : new SortedSet(default, keys.Work), 1));
        }
        var hasWeights = operation != SetOperation.Difference && !counts;
        for (; error is null && next < arguments.Count; next++)
        {
            var rest = arguments.Count - next - 1;
            if (hasWeights && rest >= count && arguments.Is(next, "WEIGHTS"u8))
            {
                for (var i = 0; i < count; i++)
                {
                    error = Numbers.TryRead(arguments[++next], out double weight) ? error : Errors.NoWeight;
                    _sources[i] = (_sources[i].Set, weight);
                }
            }
            else if (hasWeights && rest > 0 && arguments.Is(next, "AGGREGATE"u8))
            {
                _aggregate = arguments.TextOf(++next).ToUpperInvariant();
                error = _aggregate is "SUM" or "MIN" or "MAX" ? null : Errors.Syntax;
            }
            else if (counts && rest > 0 && arguments.Is(next, "LIMIT"u8))
            {
                error = Numbers.TryRead(arguments[++next], out _limit) && _limit >= 0 ? null : Errors.NegativeLimit;
            }
            else
            {
                _withScores = !stores && !counts && arguments.Is(next, "WITHSCORES"u8);
                error = _withScores ? null : Errors.Syntax;
            }
        }
        return error;
    }

    private Dictionary<byte[], double> Combine(WorkBudget work)
    {
        // Redis begins with the smallest set, which decides how a sum is rounded.
        var sources = operation == SetOperation.Difference ? _sources : [.. _sources.OrderBy(static s => s.Set.Count)];
        var scores = new Dictionary<byte[], double>(BytesComparer.Instance);
        foreach (var (set, weight) in operation == SetOperation.Union ? sources : sources[..1])
        {
            for (var place = 0; place < set.Count; place++)
            {
                var member = set.NameAt(place).ToArray();
                work.SpendLookup(member.Length);
                double? score = NaNToZero(weight * (set is SortedSet sorted ? sorted.ScoreAt(place) : 1));
                for (var i = 1; operation != SetOperation.Union && score is not null && i < sources.Count; i++)
                {
                    var other = ScoreOf(sources[i].Set, member) * sources[i].Weight;
                    score = operation == SetOperation.Difference ? other is null ? score : null
                        : other is null ? null : Aggregate(score.Value, other.Value);
                }
                if (score is { } found)
                {
                    work.SpendLookup(member.Length);
                    scores[member] = scores.TryGetValue(member, out var old) ? Aggregate(old, found) : found;
                }
            }
        }
        return scores;
    }

    private double Aggregate(double score, double other) => _aggregate switch
    {
        "MIN" => other < score ? other : score,
        "MAX" => other > score ? other : score,
        _ => NaNToZero(score + other),
    };
}
