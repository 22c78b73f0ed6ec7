using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>The objects that a command of a <see cref="ContractState"/> has.</summary>
internal sealed class ContractRows(Rows before, StateJson json, ContractCodec codec, Func<RowKey, Row?> depend)
    : HeldRows(before, json)
{
    /// <summary>The rows with unknown properties that a new object has replaced.</summary>
    private SortedDictionary<RowKey, OpenRecord>? _replaced;

    public override object? Load(RowKey key, RowFormat format, Row row) =>
        Hold(key, format, codec.ValueOf(key, row, format));

    public override void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        if (value is not OpenRecord { Unknown: null } || Has(key) == false)
        {
            _replaced?.Remove(key);
        }
        else if (PresentValue(key, format, stored) is OpenRecord { Unknown.Count: > 0 } present)
        {
            _replaced ??= [];
            _replaced[key] = present;
        }
        base.Set(key, value, format, stored);
    }

    /// <summary>The changed rows; null for a removed one.</summary>
    /// <exception cref="StateFormatException">A value breaks its type, or a member could not read it.</exception>
    public List<(RowKey Key, Row? Row)> Changes()
    {
        List<(RowKey Key, Row? Row)> changes = [];
        foreach (var (key, held, own) in Changed())
        {
            changes.Add((key, held is null ? null : Write(key, held, own)));
        }
        changes.AddRange(OwnRows);
        return changes;
    }

    private object? PresentValue(RowKey key, RowFormat format, Row? stored) =>
        Has(key) is null && stored is not null ? codec.ValueOf(key, stored, format) : ValueOf(key);

    private Row Write(RowKey key, Held held, byte[] own)
    {
        var format = held.Format;
        var row = codec.Write(key, format, _replaced?.GetValueOrDefault(key) is { } old ? Merged(held, own, old) : own);
        // An index expects neither a late row without a recorded default, nor a late row of an old format.
        depend(Catalog.KeyOf(format.Name));
        if (row.Upgrades < format.Version)
        {
            depend(new(RowKey.Formats, format.Name));
        }
        return row;
    }

    /// <summary>A row that becomes another subtype keeps only the properties of the base type.</summary>
    private byte[] Merged(Held held, byte[] own, OpenRecord replaced)
    {
        var members = RowText.Parse(own)!.AsObject();
        var isSameType = held.Value.GetType() == replaced.GetType();
        foreach (var (name, value) in replaced.Unknown!)
        {
            if (isSameType || codec.RulesOf(held.Format).Recorded.Has(name))
            {
                members.TryAdd(name, JsonNode.Parse(value.GetRawText()));
            }
        }
        return RowText.BytesOf(members);
    }
}
