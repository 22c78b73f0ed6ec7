using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;

namespace Synod.Api.Console.Tables;

/// <summary>A row in an export, an answer or an edit. Users keep exports, so the names must not change.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RowLine(string State, string Table, string Key)
{
    /// <summary>Undefined in a deletion.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public JsonElement Value { get; init; }

    /// <summary>The number of upgrades that the value has had; null for all that the instance has.</summary>
    public uint? Format { get; init; }

    /// <summary>Identifies the row that was read. See <see cref="StoredRows.EtagOf"/>.</summary>
    public string? Etag { get; init; }

    /// <summary>The names of the numbers of enums, by path. They hold for all lines of the same format.</summary>
    public OrderedDictionary<string, OrderedDictionary<string, string>>? Enums { get; init; }

    /// <summary>See <see cref="ExportedRow.Calculated"/>. They hold for all lines of the same format.</summary>
    public string[]? Calculated { get; init; }

    /// <summary>See <see cref="ExportedRow.Upgrades"/>. They hold for all lines of the same format.</summary>
    public OrderedDictionary<string, int>? Upgrades { get; init; }

    /// <inheritdoc cref="ExportedRow.Unknown"/>
    public string[]? Unknown { get; init; }

    /// <summary>Why the application cannot read the row. The value is then the stored one.</summary>
    public string? Problem { get; init; }

    /// <summary>The <see cref="RowFormat.Name"/>. Each cell has a format of its own.</summary>
    internal string FormatName => Table == RowKey.Cells ? $"{Table}/{Key}" : Table;

    public ExportedRow ToRow() =>
        new(new(Table, Key), JsonSerializer.SerializeToUtf8Bytes(Value, RowJson.Default.JsonElement), Format)
        {
            Enums = Enums,
            Calculated = Calculated,
            Upgrades = Upgrades,
            Unknown = Unknown,
        };
}

internal sealed record EditRequest(EditKind Kind, IReadOnlyList<RowLine> Rows, bool IsDryRun = false)
{
    public const int RowsMax = 256;

    /// <summary>A stored row has up to 1 MiB, but a line can spell it longer.</summary>
    public const int BytesMax = 8 << 20;
}

internal enum EditKind
{
    /// <summary>Replaces the row with the etag. Without an etag, it adds a row.</summary>
    Put,

    /// <summary>Removes the row with the etag.</summary>
    Delete,

    /// <summary>Adds a row. Like all imports it accepts an equal row, so that it can be repeated.</summary>
    Import,

    /// <summary>An import with the condition of <see cref="Put"/>.</summary>
    ImportUpdate,

    /// <summary>An import without a condition.</summary>
    ImportOverwrite,
}

internal enum EditOutcome
{
    Added,
    Replaced,
    Deleted,
    Unchanged,

    /// <summary>The present rows forbid the edit.</summary>
    Conflict,

    /// <summary>The application's types refuse the value.</summary>
    Invalid,

    /// <summary>The cluster has not made the edit, for example because it has no leader.</summary>
    Failed,

    /// <summary>The edit may have been made, or may still be.</summary>
    Unknown,
}

internal sealed record EditResult(EditOutcome Outcome, string? Message = null)
{
    /// <summary>In a dry run, the key as it is stored. A typed id has several spellings.</summary>
    public string? Key { get; init; }
}

/// <summary>A row for the console. The value is a text, because JavaScript would round long numbers.</summary>
/// <param name="Text">Null if the row does not exist.</param>
/// <param name="Etag">See <see cref="RowLine.Etag"/>.</param>
/// <param name="Problem">See <see cref="RowLine.Problem"/>.</param>
/// <param name="Refusal">Why this user cannot edit the row, or null.</param>
internal sealed record OpenedRow(string? Text, string? Etag, string? Problem, string? Refusal);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, MaxDepth = DepthMax,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, AllowDuplicateProperties = false,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(EditRequest))]
[JsonSerializable(typeof(EditResult[]))]
[JsonSerializable(typeof(OpenedRow))]
[JsonSerializable(typeof(Data.TableRow[]))]
[JsonSerializable(typeof(Problem))]
internal sealed partial class RowJson : JsonSerializerContext
{
    /// <summary>The header of an export with its approximate bytes.</summary>
    public const string EstimateHeader = "Synod-Bytes-Estimated";

    private const int DepthMax = 1000;

    /// <summary>It leaves letters outside ASCII readable. Its output must not become a part of HTML.</summary>
    public static RowJson Readable => field ??= new(
        new JsonSerializerOptions(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public static RowJson Indented =>
        field ??= new(new JsonSerializerOptions(Readable.Options) { WriteIndented = true, NewLine = "\n" });

    public static JsonElement Parse(byte[] json) => JsonSerializer.Deserialize(json, Default.JsonElement);

    public static string TextOf(RowLine line) => JsonSerializer.Serialize(line, Readable.RowLine);
}
