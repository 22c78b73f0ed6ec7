using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Paxos;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Indexes;

/// <summary>The numbers are stored.</summary>
internal enum IndexKind
{
    Plain = 0,
    Unique = 1,
    Expiry = 2,
}

/// <summary>One property of an index.</summary>
/// <param name="Names">Its name in the JSON, by the format of the row. The last one also holds for later ones.</param>
/// <param name="IsTime">Whether its texts are points in time.</param>
/// <param name="Absent">The <see cref="IndexValue"/> of a row that lacks the property.</param>
/// <param name="IsInner">Whether its names are paths with dots. A null on the way gives null.</param>
internal sealed record IndexColumn(string[] Names, bool IsTime, string Absent, bool IsInner = false)
{
    public string NameIn(uint upgrades) => Names[Math.Min(upgrades, Names.Length - 1)];
}

/// <summary>
/// An index as data. So a replica keeps it without code of the application, also for a writer that does not know it.
/// Replicas of all versions must derive the same entries, so neither this nor <see cref="IndexValue"/> may change.
/// </summary>
internal sealed record IndexDefinition(string Table, IndexKind Kind, IndexColumn[] Columns)
{
    /// <summary>Versions of an application share an index only if they define it alike.</summary>
    [JsonIgnore]
    public string Name => field ??= string.Create(
        CultureInfo.InvariantCulture, $"{Table}({Properties})#{Crc32C.Of(ShapeJson.RowOf(this).Json):x8}");

    [JsonIgnore]
    public string Properties => string.Join(", ", Columns.Select(static column => column.Names[^1]));

    /// <summary>The format that a transaction or a snapshot needs for a row of <see cref="RowKey.Indexes"/>.</summary>
    public static byte FormatOf(Row? definition) =>
        definition is not null && ShapeJson.Read<IndexDefinition>(definition).Columns.Any(static each => each.IsInner)
            ? RowStore.InnerIndexFormat
            : RowStore.IndexFormat;

    public string EntryOf(string key, Row row) => ValuesOf(row) + key;

    public string KeyOf(string entry)
    {
        var start = 0;
        foreach (var _ in Columns)
        {
            start = entry.IndexOf(IndexValue.End, start, StringComparison.Ordinal) + IndexValue.End.Length;
        }
        return entry[start..];
    }

    public string ValuesOf(Row row)
    {
        var values = "";
        foreach (var column in Columns)
        {
            values += ValueOf(row, column) ?? column.Absent;
        }
        return values;
    }

    /// <summary>Null if the row lacks the property.</summary>
    private static string? ValueOf(Row row, IndexColumn column)
    {
        ReadOnlySpan<byte> json = row.Json;
        var name = column.NameIn(row.Upgrades).AsSpan();
        while (column.IsInner && name.IndexOf('.') is >= 0 and var dot)
        {
            json = PropertyIn(json, name[..dot]);
            name = name[(dot + 1)..];
            if (json.SequenceEqual("null"u8))
            {
                return IndexValue.Null;
            }
        }
        json = PropertyIn(json, name);
        return json.IsEmpty ? null : IndexValue.Of(json, column.IsTime);
    }

    private static ReadOnlySpan<byte> PropertyIn(ReadOnlySpan<byte> json, ReadOnlySpan<char> name)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        if (json is [] || !reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            return [];
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isWanted = reader.ValueTextEquals(name);
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            if (isWanted)
            {
                return json[start..(int)reader.BytesConsumed];
            }
        }
        return [];
    }
}
