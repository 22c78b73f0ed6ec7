using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>A state for which a test writes the command as a function.</summary>
internal sealed class Shop() : ContractState(ShopJson.Default)
{
    public Cell<long> Total => Cell("total", 0L);

    public Cell<List<string>> Queue => Cell<List<string>>("queue", []);

    public Table<string> Texts => Table<string>("texts");

    public Table<int> Numbers => Table<int>("numbers");

    public Table<Cart> Carts => Table<Cart>("carts");

    public Table<Item> Items => Table<Item>("items");

    public Table<Dictionary<string, int>> Maps => Table<Dictionary<string, int>>("maps");

    public Cell<double> Ratio => Cell("ratio", 0.0);
}

internal sealed class ShopWithField() : ContractState(ShopJson.Default)
{
    public int Sold { get; set; }
}

internal sealed class Shelf<T>() : ContractState(ShopJson.Default)
    where T : notnull
{
    public Table<T> All => Table<T>("rows");
}

internal sealed class ShopWithReservedName() : ContractState(ShopJson.Default)
{
    public Table<int> Answers => Table<int>("$answers");
}

internal sealed record Do([property: JsonConverter(typeof(Functions))] Func<Shop, object?> Function)
    : ICommand<Shop, object?>
{
    public object? Apply(Shop state) => Function(state);
}

/// <summary>Writes a function as its place in a list.</summary>
internal sealed class Functions : JsonConverter<Func<Shop, object?>>
{
    private static readonly List<Func<Shop, object?>> s_all = [];

    public override Func<Shop, object?> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        lock (s_all)
        {
            return s_all[reader.GetInt32()];
        }
    }

    public override void Write(
        Utf8JsonWriter writer, Func<Shop, object?> value, JsonSerializerOptions options)
    {
        lock (s_all)
        {
            s_all.Add(value);
            writer.WriteNumberValue(s_all.IndexOf(value));
        }
    }
}

internal sealed record Count(int By = 1) : ICommand<Shop, long>
{
    public long Apply(Shop state) => state.Total.Value += By;
}

internal sealed record Later : ICommand<Shop, Task<int>>
{
    public Task<int> Apply(Shop state) => Task.FromResult(1);
}

internal sealed record CountLazily : ICommand<Shop, IEnumerable<long>>
{
    public IEnumerable<long> Apply(Shop state)
    {
        yield return ++state.Total.Value;
    }
}

internal sealed record Cart(List<string> Items, Place? Place = null);

internal record struct Place(int Shelf);

internal sealed record SpecialItem(string Name, int Discount) : Item(Name);

internal record Item(string Name);

internal sealed record Anything(object Value);

internal sealed class PrivateField
{
    private int _uses;

    public int Use() => ++_uses;
}

internal sealed class NoSetter
{
    public List<int> Uses { get; } = [];
}

[JsonSerializable(typeof(Do))]
[JsonSerializable(typeof(Count))]
[JsonSerializable(typeof(Later))]
[JsonSerializable(typeof(CountLazily))]
[JsonSerializable(typeof(IEnumerable<long>))]
[JsonSerializable(typeof(Cart))]
[JsonSerializable(typeof(Item))]
[JsonSerializable(typeof(Anything))]
[JsonSerializable(typeof(PrivateField))]
[JsonSerializable(typeof(NoSetter))]
[JsonSerializable(typeof((int, int)))]
[JsonSerializable(typeof(Stack<int>))]
[JsonSerializable(typeof(Dictionary<string, int>))]
internal sealed partial class ShopJson : JsonSerializerContext;
