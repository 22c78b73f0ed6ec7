using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Tests.Histories;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Tests;

/// <summary>Small states whose upgrades a test chooses, and commands for them on a <see cref="Replica"/>.</summary>
internal static partial class Ledgers
{
    [ThreadStatic]
    private static Func<JsonNode, JsonNode>[]? s_upgrades;

    public static ContractState Version<TState>(params Func<JsonNode, JsonNode>[] upgrades)
        where TState : ContractState, new()
    {
        s_upgrades = upgrades;
        var state = new TState();
        _ = state.Schema; // It reads the upgrades once.
        return state;
    }

    public static Upkeep.Step Put(object value, string key = "a") =>
        new(nameof(Put), work => work.Set(new(work.Schema.Formats[0].Table, key), value, work.Schema.Formats[0]));

    public static void Store(this Replica replica, ContractState version, object value, string key = "a") =>
        Assert.Null(replica.Execute(version, Put(value, key)).Error);

    public static object? Load(this Replica replica, ContractState version)
    {
        var format = version.Schema.Formats[0];
        var work = new UnitOfWork(replica.Rows, version, isReadOnly: true);
        return work.TryGet<object>(new(format.Table, "a"), format, out var value) ? value : null;
    }

    public static ContractState Deploy(this Replica replica, ContractState version, params int[] members)
    {
        Assert.All(members, member => Assert.Null(replica.Start(member, version)));
        return version;
    }

    public static ContractState Move(this Replica replica, ContractState version)
    {
        Assert.Null(replica.RestartAll(version));
        return version;
    }

    public class Ledger<T>() : ContractState(LedgerJson.Default)
        where T : notnull
    {
        public Table<T> Entries => Table<T>("entries", s_upgrades!);
    }

    public sealed class UniqueLedger<T> : Ledger<T>
        where T : notnull
    {
        public TableIndex<T> ByCents => Entries.UniqueIndex("Cents");
    }

    public sealed class ArchivedLedger : Ledger<Entry<int>>
    {
        public Table<Entry<int>> Past => Table<Entry<int>>("past");
    }

    public sealed class Total() : ContractState(LedgerJson.Default)
    {
        public Cell<decimal> Sum => Cell("a", 0m, s_upgrades!);
    }

    public sealed class NoLedger() : ContractState(LedgerJson.Default);

    public sealed record Entry<T>(T Cents) : OpenRecord;

    public sealed record Taxed(int Cents, int Tax = 7) : OpenRecord;

    public sealed record Dated(int Cents, int Year) : OpenRecord;

    public sealed record Renamed(int Sum) : OpenRecord;

    public sealed record Blank : OpenRecord;

    public sealed record Tagged(int Cents) : OpenRecord
    {
        public List<string> Tags { get; init; } = ["new"];
    }

    public sealed record Omitting(
        int Cents, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Tax = 0) : OpenRecord;

    [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    public sealed record Quoted<T>(T Cents) : OpenRecord;

    [JsonDerivedType(typeof(Branch), "branch")]
    public abstract record Node1 : OpenRecord;

    public sealed record Branch(Entry<int> Entry, Node1? Next) : Node1;

    [JsonDerivedType(typeof(TaxedBranch), "branch")]
    public abstract record Node2 : OpenRecord;

    public sealed record TaxedBranch(Taxed Entry, Node2? Next) : Node2;

    public sealed record Positive([property: JsonConverter(typeof(PositiveOnly))] int Cents) : OpenRecord;

    public sealed class PositiveOnly : JsonConverter<int>
    {
        public override int Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (int)checked((uint)reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, int value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value);
    }

    [JsonSerializable(typeof(Entry<int>)), JsonSerializable(typeof(Entry<long>)), JsonSerializable(typeof(Taxed))]
    [JsonSerializable(typeof(Entry<Stage1>)), JsonSerializable(typeof(Entry<Stage2>)), JsonSerializable(typeof(Dated))]
    [JsonSerializable(typeof(Entry<Money>)), JsonSerializable(typeof(Entry<Money2>)), JsonSerializable(typeof(Blank))]
    [JsonSerializable(typeof(Quoted<int>)), JsonSerializable(typeof(Quoted<long>)), JsonSerializable(typeof(Tagged))]
    [JsonSerializable(typeof(Omitting)), JsonSerializable(typeof(Positive)), JsonSerializable(typeof(Renamed))]
    [JsonSerializable(typeof(Node1)), JsonSerializable(typeof(Node2))]
    internal sealed partial class LedgerJson : JsonSerializerContext;
}
