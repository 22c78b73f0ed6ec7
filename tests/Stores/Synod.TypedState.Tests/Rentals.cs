using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests;

/// <summary>Runs a function as a command, so that a test needs no class for each one.</summary>
internal sealed record Step : ICommand<ContractState, int>
{
    [ThreadStatic]
    private static Action<ContractState>? s_action;

    public static void Run<T>(TestState<T> state, Action<T> action)
        where T : ContractState, new()
    {
        s_action = machine => action((T)machine);
        state.Execute(new Step());
    }

    public int Apply(ContractState state)
    {
        s_action!(state);
        return 0;
    }
}

internal readonly record struct Money(decimal Amount, string Currency)
{
    public bool IsZero => Amount == 0;
}

internal readonly record struct RentalId(long Number)
{
    public string Shown => $"R{Number}";
}

internal enum Stage1 { Booked, Out }

internal enum Stage2 { Booked, Out, Lost }

[JsonDerivedType(typeof(Card1), "card")]
internal abstract record Payment1(Money Sum) : OpenRecord;

internal sealed record Card1(Money Sum, string Number) : Payment1(Sum);

[JsonDerivedType(typeof(Card2), "card"), JsonDerivedType(typeof(Cash2), "cash")]
internal abstract record Payment2(Money Sum) : OpenRecord;

internal sealed record Card2(Money Sum, string Number, string Brand = "other") : Payment2(Sum);

internal sealed record Cash2(Money Sum) : Payment2(Sum);

internal sealed record Address1(string City, string Fax) : OpenRecord;

internal sealed record Address2(string City, string Fax, int Floor = 1) : OpenRecord;

internal sealed record Address3(string Town, int Floor = 7) : OpenRecord;

internal sealed record Rental1(Address1 Address, int Cents, Stage1 Stage = Stage1.Booked) : OpenRecord
{
    public List<Payment1> Payments { get; init; } = [];

    public int Half => Cents / 2;
}

internal sealed record Rental2(Address2 Address, long Cents, Stage2 Stage = Stage2.Booked, int Days = 3) : OpenRecord
{
    public List<Payment2> Payments { get; init; } = [];

    [StoredDefault("2020-01-31")]
    public DateOnly Reminded { get; set; } = DateOnly.MaxValue;

    public long Share => 100 / Cents;
}

internal sealed record Rental3(Address3 Address, decimal Euros, Stage2 Stage = Stage2.Booked, int Days = 9) : OpenRecord
{
    public List<Payment2> Payments { get; init; } = [];

    public DateOnly Reminded { get; private set; }
}

internal class Shop<T>() : ContractState(RentalJson.Default)
    where T : notnull
{
    public Table<T> Rentals => Table<T>("rentals", Upgrades);

    public Table<RentalId, T> Archive => Table<RentalId, T>("archive", Upgrades);

    public Cell<int> Count => Cell("count", 0);

    protected virtual Func<JsonNode, JsonNode>[] Upgrades => [];
}

internal sealed class Shop3 : Shop<Rental3>
{
    public TableIndex<Rental3> ByTown => Rentals.Index("Address.Town", "Address.Floor");

    protected override Func<JsonNode, JsonNode>[] Upgrades =>
    [
        RowUpgrade.Rename("Address.City", "Town"),
        RowUpgrade.Remove("Address.Fax", "none"),
        RowUpgrade.Convert("Cents", cents => (decimal)cents! / 100, euros => (long)((decimal)euros! * 100)),
        RowUpgrade.Rename("Cents", "Euros"),
    ];
}

internal sealed record Fetch<T>(string Key) : ICommand<Shop<T>, T>
    where T : notnull
{
    public T Apply(Shop<T> state) => state.Rentals[Key];
}

internal sealed record Tree(string Name, List<Tree> Children, Money? Price = null) : OpenRecord
{
    [JsonConverter(typeof(JsonStringEnumConverter<Stage1>))]
    public Stage1? Stage { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public required int Size { get; init; }

    public Dictionary<Stage1, Address1> Places { get; init; } = [];

    [JsonIgnore]
    public int Width => Children.Count;
}

internal sealed record Trimming
{
    public string Name { get; set => field = value.Trim(); } = "";
}

internal sealed record GetOnly
{
    public List<Tree> Trees { get; } = [];
}

internal sealed record Hiding : OpenRecord
{
    internal int Secret { get; set; }
}

internal sealed record Merging(HashSet<Address1> Addresses);

internal sealed record BadDefault([StoredDefault("soon")] DateOnly Day);

internal sealed record Money2(decimal Amount, string Currency, int Scale = 2);

internal sealed record AddressWithZip(string City, string Fax, string Zip) : OpenRecord;

[JsonSerializable(typeof(Step)), JsonSerializable(typeof(RentalId)), JsonSerializable(typeof(Tree))]
[JsonSerializable(typeof(Rental1)), JsonSerializable(typeof(Rental2)), JsonSerializable(typeof(Rental3))]
[JsonSerializable(typeof(Fetch<Rental1>)), JsonSerializable(typeof(Fetch<Rental2>))]
[JsonSerializable(typeof(Fetch<Rental3>)), JsonSerializable(typeof(Trimming)), JsonSerializable(typeof(GetOnly))]
[JsonSerializable(typeof(Hiding)), JsonSerializable(typeof(Merging)), JsonSerializable(typeof(BadDefault))]
[JsonSerializable(typeof(Money2)), JsonSerializable(typeof(AddressWithZip))]
internal sealed partial class RentalJson : JsonSerializerContext;
