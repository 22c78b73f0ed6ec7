using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.TypedState.Tests.Histories;

namespace Synod.TypedState.Tests.Values;

public sealed class RowPropertyTests(ITestOutputHelper output)
{
    private const int ValuesPerType = 6;

    [Fact]
    public void An_accepted_type_returns_each_accepted_value_equal() => Try(seed: 1, types: 60);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(2)]
    [InlineData(3)]
    public void Further_types_return_their_values(int seed) => Try(seed, types: 400);

    /// <summary>It uses no JSON, and shows more than Equals compares, such as the scale of a decimal.</summary>
    private static string Describe(object? value) => value switch
    {
        null => "null",
        string text => string.Join('.', text.Select(static unit => (int)unit)),
        char unit => $"{(int)unit}",
        DateTime or DateTimeOffset or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),
        Uri address => $"{address.IsAbsoluteUri} {Describe(address.OriginalString)}",
        IEnumerable items => $"{OrderOf(value)}[{string.Join(", ", ItemsOf(items))}]",
        DictionaryEntry entry => $"{Describe(entry.Key)}: {Describe(entry.Value)}",
        _ when !value.GetType().IsEnum && value.GetType().Assembly == typeof(RandomRows).Assembly =>
            $"({string.Join(", ", PartsOf(value))})",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    private static IEnumerable<string> PartsOf(object owner) =>
        RandomRows.FieldsOf(owner.GetType()).Select(field => Describe(field.GetValue(owner)));

    private static bool IsSorted(Type? type) =>
        type is { IsArray: false }
        && (type.Name.StartsWith("Sorted", StringComparison.Ordinal) || IsSorted(type.BaseType));

    private static string OrderOf(object collection) =>
        IsSorted(collection.GetType()) ? $"{collection.GetType().GetProperty("Comparer")!.GetValue(collection)}" : "";

    private static IEnumerable<string> ItemsOf(IEnumerable collection)
    {
        List<string> items = [];
        var entries = collection is IDictionary map ? map.GetEnumerator() : collection.GetEnumerator();
        while (entries.MoveNext())
        {
            items.Add(Describe(collection is IDictionary ? ((IDictionaryEnumerator)entries).Entry : entries.Current));
        }
        var hasOrder = collection.GetType().Name is not ("ImmutableHashSet`1" or "ConcurrentDictionary`2");
        return hasOrder ? items : items.Order(StringComparer.Ordinal);
    }

    private static ContractState? StateOf(Type row, Replica replica)
    {
        var state = (ContractState)Activator.CreateInstance(typeof(Box<>).MakeGenericType(row))!;
        return Record.Exception(() => state.Schema) is StateFormatException ? null : replica.Deploy(state, 0);
    }

    private void Try(int seed, int types)
    {
        var rows = new RandomRows(new Random(seed));
        var returned = 0;
        for (var count = 0; count < types; count++)
        {
            var type = rows.NextType(depth: 3);
            var replica = new Replica(members: 1);
            var state = StateOf(type, replica);
            for (var number = 0; state is not null && number < ValuesPerType; number++)
            {
                if (rows.NextValue(type) is not { } value)
                {
                    continue;
                }
                var expected = Describe(value);
                if (replica.Execute(state, Ledgers.Put(value)).Error is { } refusal)
                {
                    Assert.True(refusal is StateFormatException, $"{type}, {expected}: {refusal}");
                    continue;
                }
                Assert.Equal($"{type}: {expected}", $"{type}: {Describe(replica.Load(state))}");
                returned++;
            }
        }
        output.WriteLine($"{returned} of {types * ValuesPerType} values have returned.");
        Assert.InRange(returned, types * ValuesPerType / 3, types * ValuesPerType - 1);
    }

    private sealed class Box<T>() : ContractState(AnyJson.Instance)
        where T : notnull
    {
        public Table<T> Values => Table<T>("rows");
    }

    private sealed class AnyJson() : JsonSerializerContext(new() { TypeInfoResolver = Resolver }), IJsonTypeInfoResolver
    {
        private static readonly DefaultJsonTypeInfoResolver Resolver = new();

        public static AnyJson Instance { get; } = new();

        protected override JsonSerializerOptions? GeneratedSerializerOptions => null;

        public override JsonTypeInfo? GetTypeInfo(Type type) => Options.GetTypeInfo(type);

        JsonTypeInfo? IJsonTypeInfoResolver.GetTypeInfo(Type type, JsonSerializerOptions options) =>
            Resolver.GetTypeInfo(type, options);
    }
}
