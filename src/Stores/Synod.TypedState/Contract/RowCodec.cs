using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Contract;

/// <summary>Turns rows into values and back, for one command or read. Several threads can read with it.</summary>
/// <param name="rows">The state at the beginning.</param>
/// <param name="json">Has the types.</param>
internal sealed class RowCodec(Rows rows, StateJson json)
{
    /// <summary>A range reads many rows of one table. Any thread may replace it.</summary>
    private TableRules? _last;

    /// <summary>Whether it serves an admission, which checks all conversions of a row as its import would.</summary>
    public bool IsTrial { get; init; }

    /// <exception cref="StateFormatException">The cluster has not recorded this version of the table.</exception>
    public TableRules RulesOf(RowFormat format)
    {
        var rules = _last is { } last && last.AreFor(format) ? last : TableRules.Of(rows, format, json);
        _last = rules;
        return rules;
    }

    /// <exception cref="StateFormatException">The row cannot be read without loss.</exception>
    public object? ValueOf(RowKey key, Row row, RowFormat format)
    {
        var stored = JsonOf(key, row, format);
        var value = json.Read(stored, format.Type, key);
        if (RulesOf(format).Own.HasSortedTexts)
        {
            StoredComparers.RequireAllItems(key, stored, json.Write(value, format.Type));
        }
        if (value is OpenRecord record)
        {
            record.Unknown ??= OpenRecord.NoUnknown;
        }
        return value;
    }

    /// <summary>A row in the own format, with the recorded defaults and the properties of other versions.</summary>
    /// <exception cref="StateFormatException">It does not fit the own type.</exception>
    public byte[] JsonOf(RowKey key, Row row, RowFormat format)
    {
        var rules = RulesOf(format);
        if (row.Upgrades > format.Version)
        {
            throw new StateFormatException(
                $"A newer version of the application has written {key}. {RowFormat.NoWayBack}");
        }
        if (row.Upgrades == format.Version && rules.IsComplete(row.Json))
        {
            return row.Json;
        }
        var tried = IsTrial ? 0 : rules.Written;
        var bytes = RowText.BytesOf(
            Upgraded(key, RowText.Parse(row.Json), row.Upgrades, format, keepsRemoved: true, tried));
        return rules.Own.Layout.FirstMismatchIn(bytes) is { } mismatch ? throw Unreadable(key, mismatch) : bytes;
    }

    /// <param name="what">Names the value in an error.</param>
    /// <param name="value">It may be changed.</param>
    /// <param name="from">Its format.</param>
    /// <param name="format">The own format.</param>
    /// <param name="keepsRemoved">Whether it keeps the removed properties that a member still uses.</param>
    /// <param name="tried">The upgrades that an admission has tried on it. None sees answers and imports.</param>
    public JsonNode? Upgraded(
        object what, JsonNode? value, uint from, RowFormat format, bool keepsRemoved = false, uint tried = 0)
    {
        var rules = RulesOf(format);
        try
        {
            return rules.Upgrade(value, from, keepsRemoved ? format.UpgradesIn(rows) : format.Upgrades, tried);
        }
#pragma warning disable CA1031 // An upgrade can throw anything, and its exception does not name the row.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw new StateFormatException($"An upgrade of {what} has failed: {e.Message}", e);
        }
    }

    /// <summary>The row that all members can read.</summary>
    /// <param name="what">Names the value in an error.</param>
    /// <param name="format">The own format.</param>
    /// <param name="own">The JSON of the value, with its unknown properties.</param>
    /// <param name="source">JSON in the written format that is known to be upgraded to that; null for none.</param>
    /// <exception cref="StateFormatException">The value breaks its type, or a member could not read it.</exception>
    public Row Write(object what, RowFormat format, byte[] own, byte[]? source = null)
    {
        var rules = RulesOf(format);
        var isComplete = rules.IsComplete(own);
        if (!isComplete && rules.Own.Layout.FirstMismatchIn(own) is { } mismatch)
        {
            throw new StateFormatException($"{what} cannot be stored, because {mismatch}.");
        }
        if (rules.Own.NeedsReadBack)
        {
            json.Verified(own, format.Type);
        }
        var written = isComplete && rules.Written == format.Version ? own : Downgraded(what, format, own, source);
        foreach (var (version, layout) in rules.OtherReaders)
        {
            var read = version == rules.Written
                ? written
                : RowText.BytesOf(rules.Upgrade(RowText.Parse(written), rules.Written, format.Upgrades[..version]));
            if (layout.FirstMismatchIn(read) is { } unreadable)
            {
                throw new StateFormatException(
                    $"{what} cannot be stored yet, because {unreadable} in a version that a member still runs. It can "
                    + "be stored when the deployment has ended.");
            }
        }
        return new(written, rules.Written);
    }

    public static StateFormatException Unreadable(object what, Mismatch mismatch) => new(
        $"{what} cannot be read, because {mismatch}. " + mismatch.Kind switch
        {
            MismatchKind.Absent => "Declare its [StoredDefault(...)].",
            MismatchKind.Unknown => "If it has a new name, declare RowUpgrade.Rename. Otherwise keep the property, or "
                + $"declare RowUpgrade.Remove(\"{mismatch.ShownPath}\").",
            _ => "Use a version whose type has that value, correct it with that version, or declare "
                + $"{RowUpgrade.ConverterOf(mismatch.Place.Path)}.",
        });

    private byte[] Downgraded(object what, RowFormat format, byte[] own, byte[]? source)
    {
        var rules = RulesOf(format);
        if (rules.Written == format.Version)
        {
            return RowText.BytesOf(rules.Downgrade(RowText.Parse(own), format, format.Version));
        }
        try
        {
            var older = RowText.BytesOf(rules.Downgrade(RowText.Parse(own), format, rules.Written));
            if (older.AsSpan().SequenceEqual(source))
            {
                return older;
            }
            // The comparison below checks the way back, so the upgrades need not do that again.
            var again = RowText.BytesOf(
                rules.Upgrade(RowText.Parse(older), rules.Written, format.Upgrades, newSince: format.Version));
            if (again.AsSpan().SequenceEqual(own))
            {
                return older;
            }
            // An upgrade can spell a time or a number otherwise than the type does.
            var spelled = RowText.Parse(json.Write(json.Read(again, format.Type), format.Type));
            var expected = rules.Downgrade(RowText.Parse(own), format, format.Version);
            return rules.Own.Layout.FirstMismatchIn(again) is null && JsonNode.DeepEquals(spelled, expected)
                ? older
                : throw new JsonException($"{LostValue.Between(expected, spelled) ?? "It comes back changed"}.");
        }
#pragma warning disable CA1031 // A downgrade can throw anything for a value that the old format cannot hold.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw new StateFormatException(
                $"{what} does not survive the downgrade to the format of the other instances: {e.Message} Unless a "
                + "conversion is wrong, it can be stored when the deployment has ended.", e);
        }
    }
}
