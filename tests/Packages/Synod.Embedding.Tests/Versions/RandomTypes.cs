using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Embedding.Tests.Versions;

internal static class Initial<T>
{
    public static T Value => (T)RandomTypes.ValueOf(typeof(T), new Random(5))!;
}

/// <summary>Composes real types from the forms, and fills and describes their objects without JSON.</summary>
internal static class RandomTypes
{
    private static readonly Type[] Collections = [typeof(List<>), typeof(IReadOnlyList<>), typeof(Dictionary<,>)];

    /// <summary>A version changes a type within its family.</summary>
    private static readonly Type[][] Families =
    [
        [typeof(int)],
        [typeof(int), typeof(int?), typeof(long), typeof(decimal), typeof(string)],
        [typeof(Stage), typeof(Appended), typeof(Inserted), typeof(Named)],
        [typeof(List<int>), typeof(int[]), typeof(HashSet<int>), typeof(SortedSet<int>)],
        [typeof(Dictionary<string, int>), typeof(Dictionary<Stage, int>), typeof(Dictionary<Appended, int>)],
    ];

    internal enum Stage { New, Paid }

    internal enum Appended { New, Paid, Refunded }

    internal enum Inserted { New, Pending, Paid }

    [JsonConverter(typeof(JsonStringEnumConverter<Named>))]
    internal enum Named { New, Paid }

    public static Type[] Forms { get; } =
    [
        .. typeof(Form).Assembly.GetTypes().Where(static type => type.IsGenericType && type.IsSubclassOf(typeof(Form)))
            .OrderBy(static type => type.Name, StringComparer.Ordinal),
    ];

    public static (Type One, Type Other) PairOf(Random random)
    {
        var (one, other) = Pick(Families[random.Next(Families.Length)], random);
        for (var depth = random.Next(3); depth >= 0; depth--)
        {
            Wrap(Forms);
            if (depth > 0 && random.Next(2) == 0)
            {
                Wrap(Collections);
            }
        }
        return (one, other);

        void Wrap(Type[] choices)
        {
            var (first, second) = Pick(choices, random);
            (one, other) = (Around(first, one), Around(second, other));
        }
    }

    public static object? ValueOf(Type type, Random random)
    {
        if (type.IsSubclassOf(typeof(Form)))
        {
            return FormOf(type, random);
        }
        if (type.IsEnum)
        {
            return Enum.ToObject(type, random.Next(Enum.GetNames(type).Length));
        }
        if (type == typeof(int?))
        {
            return random.Next(2) == 0 ? null : random.Next(3);
        }
        if (type.IsAssignableTo(typeof(IConvertible)))
        {
            return Convert.ChangeType(random.Next(3) * 53.5, type, CultureInfo.InvariantCulture);
        }
        if (type.GenericTypeArguments is [var key, var value])
        {
            var entries = (IDictionary)Activator.CreateInstance(type)!;
            entries.Add(ValueOf(key, random)!, ValueOf(value, random));
            return entries;
        }
        var items = Array.CreateInstance(type.GetElementType() ?? type.GenericTypeArguments[0], 2);
        items.SetValue(ValueOf(items.GetType().GetElementType()!, random), 0);
        items.SetValue(ValueOf(items.GetType().GetElementType()!, random), 1);
        if (type == typeof(HashSet<int>))
        {
            Array.Sort(items); // The order of a set is no data.
        }
        return type.IsInstanceOfType(items) ? items : Activator.CreateInstance(type, [items]);
    }

    /// <summary>The data by its place, as far as it is in forms of a kind.</summary>
    public static IEnumerable<(string Path, string Text)> DataOf<TKind>(object? value, string path = "") => value switch
    {
        TKind => DataOf<TKind>(value.GetType().GetProperty("Value")!.GetValue(value), path + ".Value"),
        Form => [],
        IDictionary entries => entries.Keys.Cast<object>()
            .SelectMany(key => DataOf<TKind>(entries[key], path + "{}").Append((path + " key", $"{key}"))),
        IEnumerable<int> numbers => [(path, string.Join(' ', numbers))],
        IList items => items.Cast<object>().SelectMany((item, index) => DataOf<TKind>(item, $"{path}[{index}]")),
        decimal number => [(path, number.ToString(CultureInfo.InvariantCulture))],
        _ => [(path, $"{value}")],
    };

    private static object FormOf(Type type, Random random)
    {
        if (!type.IsSubclassOf(typeof(Storing)))
        {
            return Activator.CreateInstance(type)!;
        }
        var form = RuntimeHelpers.GetUninitializedObject(type);
        type.GetField("<Value>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)!
            .SetValue(form, ValueOf(type.GenericTypeArguments[0], random));
        return form;
    }

    private static (Type, Type) Pick(Type[] choices, Random random)
    {
        var first = choices[random.Next(choices.Length)];
        return (first, random.Next(2) == 0 ? first : choices[random.Next(choices.Length)]);
    }

    private static Type Around(Type outer, Type inner) =>
        outer == typeof(Dictionary<,>) ? outer.MakeGenericType(typeof(string), inner) : outer.MakeGenericType(inner);
}

/// <summary>The generated contracts, and those of reflection for the types that are composed at run time.</summary>
internal sealed class AnyForms() : JsonSerializerContext(null), IJsonTypeInfoResolver
{
    private readonly IJsonTypeInfoResolver _both =
        JsonTypeInfoResolver.Combine(GeneratedForms.Default, new DefaultJsonTypeInfoResolver());

    public static AnyForms Default { get; } = new();

    protected override JsonSerializerOptions? GeneratedSerializerOptions => null;

    public override JsonTypeInfo? GetTypeInfo(Type type) => Options.GetTypeInfo(type);

    JsonTypeInfo? IJsonTypeInfoResolver.GetTypeInfo(Type type, JsonSerializerOptions options) =>
        _both.GetTypeInfo(type, options);
}
