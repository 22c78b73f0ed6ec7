using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Versions;

/// <summary>What one member's version of the application has, and how much memory it gives the state.</summary>
/// <param name="Tables">Its tables, cells and upgraded answers.</param>
/// <param name="Indexes">The names of its indexes. An index exists while a member names it.</param>
/// <param name="BytesMax">Its limit for <see cref="Rows.Bytes"/>.</param>
/// <param name="Definitions">Its indexes, for <see cref="PreparedIndexes"/>. A row of format 6 has none.</param>
/// <param name="IsRefused">Whether the <see cref="Admission"/> has refused it, so that it uses no row.</param>
internal sealed record InstanceShape(
    TableShape[] Tables, string[] Indexes, long BytesMax, IndexDefinition[]? Definitions = null,
    bool IsRefused = false)
{
    /// <summary>If it is refused, the tables with which its member was last admitted.</summary>
    public TableShape[]? Before { get; init; }

    /// <summary>What its settings say about request ids; null before the gate of format 9.</summary>
    public IdRules? Ids { get; init; }

    /// <summary>The tables that its member uses, or will use again after a rollback.</summary>
    internal TableShape[]? Admitted => IsRefused ? Before : Tables;

    internal bool HasContract => Array.Exists(Tables, static table => table.HasContract);

    public static InstanceShape? Of(string member, Rows rows) =>
        rows.Find(new(RowKey.Instances, member)) is { } row ? ShapeJson.Read<InstanceShape>(row) : null;

    public static IEnumerable<(string Member, InstanceShape Shape)> AllIn(Rows rows) => rows.Of(RowKey.Instances)
        .Between(null, null).Select(static entry => (entry.Key, ShapeJson.Read<InstanceShape>(entry.Row)));

    public TableShape? Find(string name) => Array.Find(Tables, table => table.Name == name);
}

/// <summary>The JSON of Synod's own rows. The names of the properties are stored.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(Catalog))]
[JsonSerializable(typeof(IndexDefinition))]
[JsonSerializable(typeof(InstanceShape))]
[JsonSerializable(typeof(KeptRefusal))]
[JsonSerializable(typeof(TableShape[]))]
[JsonSerializable(typeof(ValueShape[]))]
internal sealed partial class ShapeJson : JsonSerializerContext
{
    /// <summary>These rows are few, and are read often.</summary>
    private static readonly ConditionalWeakTable<byte[], object> s_parsed = [];

    public static T Read<T>(Row row) =>
        (T)s_parsed.GetValue(row.Json, static json => JsonSerializer.Deserialize(json, typeof(T), Default)!);

    public static Row RowOf<T>(T value)
        where T : class => new(JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), Default), 0);

    public static long ReadNumber(Row row) => long.Parse(row.Json, CultureInfo.InvariantCulture);

    public static Row RowOfNumber(long number) =>
        new(Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)), 0);
}
