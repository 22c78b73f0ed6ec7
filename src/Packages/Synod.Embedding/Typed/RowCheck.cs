using System.Text.Json;
using Synod.Contracts;
using Synod.Contracts.Typed;

namespace Synod.Typed;

/// <summary>
/// Finds a row that this version cannot read: among all rows at the start, and then among the written ones. It reads
/// one row of each form, which is much cheaper than reading all.
/// </summary>
internal sealed class RowCheck
{
    /// <summary>The keys of a dictionary belong to the form, so each row can have its own.</summary>
    private const int FormsMax = 1 << 16;

    private readonly HashSet<(string Format, uint Form)> _readable = [];
    private ulong _checkedUpTo;
    private (RowKey Key, Row Row, RowTree Shapes, string Problem)? _failure;

    /// <returns>Why a row cannot be read, with table and property; null if all can.</returns>
    public string? Run(TypedStateMachine machine, CancellationToken cancellationToken)
    {
        var rows = machine.Rows;
        if (_failure is { } known && ReferenceEquals(rows.Find(known.Key), known.Row)
            && rows.Of(RowKey.Shapes) == known.Shapes)
        {
            return known.Problem;
        }
        var (codec, after) = (RowCodec.ForReading(rows, machine.Json), _checkedUpTo > rows.Revision ? 0 : _checkedUpTo);
        foreach (var format in machine.Schema.OfOneType.Where(static format => format.Table != RowKey.Answers))
        {
            var enums = EnumsOf(machine.Json.Shapes.Of(format.Type));
            foreach (var (key, row) in rows.Of(format.Table).WrittenAfter(after))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if ((format.Part ?? key) == key && (format.Name, FormOf(row, enums)) is var form
                    && !_readable.Contains(form))
                {
                    if (ProblemOf(codec, new(format.Table, key), row, format) is { } problem)
                    {
                        _failure = (new(format.Table, key), row, rows.Of(RowKey.Shapes), problem);
                        return problem;
                    }
                    _ = _readable.Count < FormsMax && _readable.Add(form);
                }
            }
        }
        (_checkedUpTo, _failure) = (rows.Revision, null);
        return null;
    }

    private static string? ProblemOf(RowCodec codec, RowKey key, Row row, RowFormat format)
    {
        try
        {
            codec.Read(key, row, format);
            return null;
        }
#pragma warning disable CA1031 // Upgrades and constructors can throw anything. The health check gets the message.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return e is StateFormatException ? e.Message : $"{key} cannot be read: {e.Message}";
        }
    }

    /// <summary>The names of the properties with enums; an empty one if the value itself has them.</summary>
    private static string[] EnumsOf(ValueShape[] shape) =>
    [
        .. shape.Where(static value => value.Members is not null)
            .Select(static value => value.Path.Split('.')[^1].TrimStart('$').TrimEnd('[', ']')),
    ];

    /// <summary>A checksum of the names, the kinds of the values, the lengths of numbers, and the enums.</summary>
    private static uint FormOf(Row row, string[] enums)
    {
        var reader = new Utf8JsonReader(row.Json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        var (form, isEnum, isType) = (row.Upgrades, enums.Contains(""), false);
        while (reader.Read())
        {
            var isName = reader.TokenType == JsonTokenType.PropertyName;
            if (isName)
            {
                (isEnum, isType) = (enums.Contains(""), reader.ValueSpan is [(byte)'$', ..]);
                foreach (var name in enums)
                {
                    isEnum |= reader.ValueTextEquals(name);
                }
            }
            var length = reader.TokenType == JsonTokenType.Number ? reader.ValueSpan.Length : 0;
            form = Crc32C.Of([(byte)reader.TokenType, unchecked((byte)length)], form);
            form = isName || isEnum || isType ? Crc32C.Of(reader.ValueSpan, form) : form;
        }
        return form;
    }
}
