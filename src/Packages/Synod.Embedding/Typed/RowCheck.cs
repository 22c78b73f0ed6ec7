using System.Text.Json;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Typed;

/// <summary>A row that this version cannot read.</summary>
/// <param name="Table">The name of its table or cell.</param>
/// <param name="Reason">It names table, key and property.</param>
/// <param name="IsFatal">
/// Whether the row was there before this version, whose deployment must then stop. A later row must not take the
/// running instances out of service, because they would all fail at once.
/// </param>
internal sealed record UnreadableRow(string Table, string Reason, bool IsFatal);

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
    private Failure? _failure;

    /// <summary>Whether a check has ended without a fatal row.</summary>
    private bool _hasServed;

    /// <summary>The result of the last check.</summary>
    public UnreadableRow? Found => _failure?.Found;

    /// <returns>A fatal row if there is one, or else any unreadable one; null if all can be read.</returns>
    public UnreadableRow? Run(ContractState machine, CancellationToken cancellationToken)
    {
        var rows = machine.Rows;
        if (_failure is { } known && ReferenceEquals(rows.Find(known.Key), known.Row))
        {
            return Found;
        }
        var failures = machine.Schema.Formats.Where(static format => format.Table != RowKey.Answers)
            .SelectMany(format => FailuresIn(format, rows, machine.Json, cancellationToken));
        _failure = null;
        foreach (var failure in failures)
        {
            _failure = failure;
            if (_hasServed || failure.Found.IsFatal)
            {
                return Found;
            }
        }
        _hasServed = true;
        if (_failure is null)
        {
            _checkedUpTo = rows.Revision;
        }
        return Found;
    }

    private IEnumerable<Failure> FailuresIn(
        RowFormat format, Rows rows, StateJson json, CancellationToken cancellationToken)
    {
        var codec = new RowCodec(rows, json);
        var enums = EnumsOf(json.PlainTypeOf(format.Type).Values);
        var id = format.Id?.Invoke();
        foreach (var (name, row) in rows.Of(format.Table).WrittenAfter(_checkedUpTo > rows.Revision ? 0 : _checkedUpTo))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if ((format.Part ?? name) != name)
            {
                continue;
            }
            var (key, form) = (new RowKey(format.Table, name), (format.Name, FormOf(row, enums)));
            if (id is not null && id.IdOf(name) is null)
            {
                yield return new(key, row, new(format.Name, id.Refusal(key).Message, !_hasServed));
            }
            else if (!_readable.Contains(form) && ProblemOf(codec, key, row, format) is { } problem)
            {
                yield return new(key, row, new(format.Name, problem, !_hasServed));
            }
            else if (_readable.Count < FormsMax)
            {
                _readable.Add(form);
            }
        }
    }

    private static string? ProblemOf(RowCodec codec, RowKey key, Row row, RowFormat format)
    {
        try
        {
            codec.ValueOf(key, row, format);
            return null;
        }
#pragma warning disable CA1031 // Upgrades and converters can throw anything. The health check gets the message.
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

    private sealed record Failure(RowKey Key, Row Row, UnreadableRow Found);
}
