using System.Linq.Expressions;

namespace Synod.Objects.Client.Indexes;

/// <summary>The part of an index that contains all objects of a query. The query still checks each of them.</summary>
/// <param name="Property">The name of the indexed property.</param>
/// <param name="From">The lowest value; null for no limit.</param>
/// <param name="To">The highest value; null for no limit.</param>
internal sealed record IndexPlan(string Property, object? From, object? To)
{
    /// <summary>The fewer objects a plan is likely to find, the higher.</summary>
    private int Worth => From is null || To is null ? 1 : Equals(From, To) ? 3 : 2;

    /// <summary>Chooses an index for a condition.</summary>
    /// <param name="condition">A function with one parameter.</param>
    /// <param name="indexes">The indexes.</param>
    /// <returns>The plan; null if no index helps.</returns>
    public static IndexPlan? Find(LambdaExpression condition, IReadOnlyDictionary<string, PropertyIndex> indexes)
    {
        var plans = new Dictionary<string, IndexPlan>();
        foreach (var comparison in ComparisonsOf(condition.Body))
        {
            if (BoundOf(comparison, condition.Parameters[0], indexes) is { } bound)
            {
                var known = plans.GetValueOrDefault(bound.Property, new(bound.Property, null, null));
                plans[bound.Property] = known with { From = known.From ?? bound.From, To = known.To ?? bound.To };
            }
        }
        return plans.Values.MaxBy(static plan => plan.Worth);
    }

    /// <summary>Returns comparisons that are all true for a matching object.</summary>
    private static IEnumerable<BinaryExpression> ComparisonsOf(Expression condition) => condition switch
    {
        BinaryExpression { NodeType: ExpressionType.AndAlso } both =>
            ComparisonsOf(both.Left).Concat(ComparisonsOf(both.Right)),
        BinaryExpression comparison => [comparison],
        _ => [],
    };

    private static IndexPlan? BoundOf(
        BinaryExpression comparison, ParameterExpression item, IReadOnlyDictionary<string, PropertyIndex> indexes)
    {
        var isSwapped = NameOf(comparison.Left, item) is null;
        var (property, value) = isSwapped ? (comparison.Right, comparison.Left) : (comparison.Left, comparison.Right);
        if (NameOf(property, item) is not { } name || !indexes.TryGetValue(name, out var index) || Uses(value, item)
            || KeyOf(value, index.KeyType) is not { } key)
        {
            return null;
        }
        var isLowest = comparison.NodeType is ExpressionType.GreaterThan or ExpressionType.GreaterThanOrEqual;
        var isHighest = comparison.NodeType is ExpressionType.LessThan or ExpressionType.LessThanOrEqual;
        return comparison.NodeType == ExpressionType.Equal ? new(name, key, key)
            : isLowest || isHighest ? (isLowest != isSwapped ? new(name, key, null) : new(name, null, key))
            : null;
    }

    private static string? NameOf(Expression expression, ParameterExpression item) => expression switch
    {
        UnaryExpression { NodeType: ExpressionType.Convert, Operand: var inner } => NameOf(inner, item),
        MemberExpression member when member.Expression == item => member.Member.Name,
        _ => null,
    };

    /// <summary>Calculates a value of the condition. Null if it is null, or has another type than the keys.</summary>
    private static object? KeyOf(Expression expression, Type type)
    {
        object? value;
        try
        {
            value = Expression.Lambda<Func<object?>>(Expression.Convert(expression, typeof(object)))
                .Compile(preferInterpretation: true)();
        }
#pragma warning disable CA1031 // The condition throws it again if it really needs the value.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null; // An earlier part of the condition prevents it: x.HasValue && item.Age == x.Value.
        }
        return value is not null && type.IsEnum && !value.GetType().IsEnum ? Enum.ToObject(type, value)
            : type.IsInstanceOfType(value) ? value : null;
    }

    private static bool Uses(Expression expression, ParameterExpression item)
    {
        var search = new ParameterSearch(item);
        search.Visit(expression);
        return search.IsFound;
    }

    private sealed class ParameterSearch(ParameterExpression item) : ExpressionVisitor
    {
        public bool IsFound { get; private set; }

        protected override Expression VisitParameter(ParameterExpression node)
        {
            IsFound |= node == item;
            return node;
        }
    }
}
