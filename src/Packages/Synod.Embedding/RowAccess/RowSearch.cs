using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;
using Synod.TypedState.Exports;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;

namespace Synod.RowAccess;

/// <summary>Finds rows by conditions such as <c>Customer=ann</c>, or <c>Code:=null</c> for a value in JSON.</summary>
internal static class RowSearch
{
    /// <exception cref="StateFormatException">The index cannot be used now.</exception>
    public static IEnumerable<RowLine> Find(StateView view, string table, string prefix, IReadOnlyList<string> where)
    {
        var entries = where.Count == 0
            ? view.Rows.Of(table).Between(prefix, RowSpan.After(prefix))
            : InIndex(view, table, [.. where.Select(Parse)])
                .Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal));
        return entries.Select(entry => view.Show(new RowKey(table, entry.Key), entry.Row));
    }

    private static IEnumerable<(string Key, Row Row)> InIndex(StateView view, string table, Condition[] conditions)
    {
        var names = Array.ConvertAll(conditions, static condition => condition.Property);
        var indexes = Array.FindAll(view.Machine.Schema.Indexes, index => index.Format.Table == table);
        var index = Array.Find(indexes, each => BeginsWith(each, names)) ?? throw Mistake(
            $"No index of {table} begins with {string.Join(", ", names)}. Its indexes are: "
            + string.Join("; ", indexes.Select(static each => each.Definition.Properties).DefaultIfEmpty("none")));
        var values = string.Concat(conditions.Zip(
            index.Properties,
            (condition, property) =>
                property.ValueOf(ValueOf(condition, property.Type, view.Machine.Json), isBound: false)));
        return index.EntriesIn(view.Rows).Between(values, RowSpan.After(values))
            .Select(entry => (index.Definition.KeyOf(entry.Key), entry.Row));
    }

    private static bool BeginsWith(DeclaredIndex index, string[] names) => index.Definition.Columns.Take(names.Length)
        .Select(static column => column.Names[^1]).SequenceEqual(names, StringComparer.OrdinalIgnoreCase);

    private static Condition Parse(string text) => text.Split('=', 2) switch
    {
        [[.. var property, ':'], var json] => new(property, json, IsJson: true),
        [var property, var value] => new(property, value, IsJson: false),
        _ => throw Mistake($"Write the condition {text} as PROPERTY=VALUE."),
    };

    /// <summary>The application's own JSON reads the value, so that its converters apply.</summary>
    private static object? ValueOf(Condition condition, Type type, StateJson json)
    {
        if (condition is { IsJson: true, Value: "null" })
        {
            return null;
        }
        if (type.IsEnum && Enum.TryParse(type, condition.Value, out var member))
        {
            return member;
        }
        var literal = Encoding.UTF8.GetBytes(condition.Value);
        byte[][] spellings = condition.IsJson
            ? [literal]
            : [JsonSerializer.SerializeToUtf8Bytes(condition.Value, RowJson.Default.String), literal];
        if (!condition.IsJson && TypedId.InnerOf(json.ContractOf(type)) is { } only)
        {
            // A typed id is an object with one property, and the condition has only the value of that.
            var name = JsonSerializer.SerializeToUtf8Bytes(only.Name, RowJson.Default.String);
            spellings = Array.ConvertAll<byte[], byte[]>(
                spellings, inner => [.. "{"u8, .. name, .. ":"u8, .. inner, .. "}"u8]);
        }
        var problem = "";
        foreach (var spelling in spellings)
        {
            try
            {
                var given = Spelling.Normalize(RowText.Parse(spelling), json.ContractOf(type));
                var value = json.Read(RowText.BytesOf(given), type, condition.Value);
                return value is DateTimeOffset && GivenValue.TimeWithOffsetIn(given) is null
                    ? throw Mistake($"{condition.Property} needs an offset, as in 2030-01-31T12:00:00Z.")
                    : value;
            }
            catch (Exception e) when (e is not RowRequestException)
            {
                problem = e.Message; // A converter of the application can throw anything.
            }
        }
        throw Mistake($"{condition.Property}: {problem}");
    }

    private static RowRequestException Mistake(string message) => new(StatusCodes.Status400BadRequest, message);

    private sealed record Condition(string Property, string Value, bool IsJson);
}
