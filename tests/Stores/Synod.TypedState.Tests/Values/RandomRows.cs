using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Synod.TypedState.Tests.Values;

/// <summary>Draws types and their values, with the edges of each.</summary>
internal sealed class RandomRows(Random random)
{
    private const BindingFlags OwnFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly object[][] Scalars =
    [
        ["", "a", "B", "caf\u00e9", "cafe\u0301", "\0\"\\<", "$type", "\U0001F600", "\ud800"],
        ['a', '\0', '\u00e9', '\udc00'],
        [true, false],
        [0, -1, int.MaxValue, int.MinValue],
        [0UL, ulong.MaxValue],
        [Int128.MinValue, Int128.One],
        [0m, 10.50m, -0.1m, decimal.MaxValue, 1e-28m],
        [0.0, -0.0, 0.1, double.Epsilon, double.MaxValue, double.NaN, double.PositiveInfinity],
        [0.1f, float.MinValue],
        [Half.Epsilon, Half.MaxValue],
        [Guid.Empty, Guid.AllBitsSet],
        [DateTime.MinValue, DateTime.MaxValue, DateTime.UnixEpoch.AddTicks(1), DateTime.UnixEpoch.ToLocalTime()],
        [DateTimeOffset.MinValue, DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromMinutes(-330))],
        [DateOnly.MinValue, DateOnly.MaxValue],
        [TimeOnly.MinValue, TimeOnly.MaxValue],
        [TimeSpan.MinValue, TimeSpan.FromTicks(1)],
        [new Uri("http://a/b c"), new Uri("b/c", UriKind.Relative), new Uri("\ud800", UriKind.Relative)],
        [new Version(1, 2), new Version(1, 2, 0, 0)],
        [Rights.None, Rights.Read | Rights.Write, (Rights)8],
        [Mood.Calm, Mood.Busy, (Mood)9],
    ];

    private static readonly Type[] Owners =
    [
        typeof(Open<>), typeof(Closed<>), typeof(Settable<>), typeof(QuotedOwner<>), typeof(Omitted<>),
        typeof(Unread<>), typeof(Unwritten<>), typeof(Derived<>), typeof(Hider<>), typeof(Secretive<>),
    ];

    private static readonly Type[] Lists =
    [
        typeof(List<>), typeof(Queue<>), typeof(Stack<>), typeof(LinkedList<>), typeof(HashSet<>),
        typeof(ConcurrentQueue<>), typeof(ConcurrentStack<>), typeof(ObservableCollection<>), typeof(Prefilled<>),
        typeof(ImmutableList<>), typeof(ImmutableHashSet<>), typeof(IReadOnlyList<>), typeof(ISet<>),
    ];

    private static readonly Type[] Maps =
    [
        typeof(Dictionary<,>), typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(OrderedDictionary<,>),
        typeof(ConcurrentDictionary<,>),
    ];

    private static readonly Type[] Numbers = [typeof(int), typeof(decimal), typeof(double), typeof(List<ulong>)];

    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null || type.Assembly != typeof(RandomRows).Assembly
            ? []
            : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));

    public Type NextType(int depth) => random.Next(depth == 0 ? 2 : 12) switch
    {
        0 => Pick(Scalars)[0].GetType(),
        1 => Pick([typeof(string), typeof(byte[]), typeof(int?), typeof(SortedSet<string>), typeof(OrdinalSet)]),
        2 => typeof(QuotedValue<>).MakeGenericType(Pick(Numbers)),
        3 => NextType(depth - 1).MakeArrayType(),
        < 7 => Pick(Owners).MakeGenericType(NextType(depth - 1)),
        < 10 => Pick(Lists).MakeGenericType(NextType(depth - 1)),
        _ => Pick(Maps).MakeGenericType(
            random.Next(2) == 0 ? typeof(string) : Pick(Scalars.Where(IsOrdered).ToArray())[0].GetType(),
            NextType(depth - 1)),
    };

    public object? NextValue(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } plain)
        {
            return random.Next(3) == 0 ? null : NextValue(plain);
        }
        if (Array.Find(Scalars, values => values[0].GetType() == type) is { } edges)
        {
            return Pick(edges);
        }
        if (type == typeof(byte))
        {
            return (byte)random.Next(256);
        }
        if (type.IsAssignableTo(typeof(IEnumerable)))
        {
            return NextCollection(type);
        }
        var owner = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var field in FieldsOf(type))
        {
            field.SetValue(owner, NextValue(field.FieldType));
        }
        return owner;
    }

    private static bool IsOrdered(object[] values) => values[0] is IComparable;

    private object NextCollection(Type type)
    {
        var item = type.GetInterfaces().Append(type)
            .First(static each => each.Name == typeof(IEnumerable<>).Name).GenericTypeArguments[0];
        if (item.Name == typeof(KeyValuePair<,>).Name)
        {
            var map = (IDictionary)Create(type, item.GenericTypeArguments[0]);
            for (var count = random.Next(4); count > 0; count--)
            {
                map[NextValue(item.GenericTypeArguments[0])!] = NextValue(item.GenericTypeArguments[1]);
            }
            return map;
        }
        var items = Array.CreateInstance(item, random.Next(4));
        for (var index = 0; index < items.Length; index++)
        {
            items.SetValue(NextValue(item), index);
        }
        return type.IsArray || type.Name == typeof(IReadOnlyList<>).Name ? items : Filled(type, item, items);
    }

    private object Filled(Type type, Type item, Array items)
    {
        if (type.Name.StartsWith("Immutable", StringComparison.Ordinal))
        {
            var empty = type.GetField("Empty")!.GetValue(null);
            return items.Cast<object?>().Aggregate(empty, (all, each) => type.GetMethod("Add")!.Invoke(all, [each]))!;
        }
        var concrete = type.IsInterface ? typeof(HashSet<>).MakeGenericType(item) : type;
        var collection = Create(concrete, item);
        var add = concrete.GetMethod("Push") ?? concrete.GetMethod("Enqueue")
            ?? typeof(ICollection<>).MakeGenericType(item).GetMethod("Add")!;
        foreach (var each in items)
        {
            add.Invoke(collection, [each]);
        }
        return collection;
    }

    /// <summary>An empty collection. It often gets a comparer if it takes one.</summary>
    private object Create(Type type, Type key)
    {
        object? comparer = random.Next(4) switch
        {
            0 when key == typeof(string) => StringComparer.Ordinal,
            1 when key == typeof(string) => StringComparer.OrdinalIgnoreCase,
            0 when !key.IsValueType => ReferenceEqualityComparer.Instance,
            _ => null,
        };
        var constructor = Array.Find(
            type.GetConstructors(),
            each => each.GetParameters() is [var only] && only.ParameterType.IsInstanceOfType(comparer));
        return constructor?.Invoke([comparer]) ?? Activator.CreateInstance(type)!;
    }

    private T Pick<T>(T[] from) => from[random.Next(from.Length)];
}
