using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>The objects that a command has. It may change them in place, so each is written again.</summary>
internal sealed class HeldRows(Rows before, StateJson json, RowCodec codec)
{
    /// <summary>Null for a removed row.</summary>
    private readonly SortedDictionary<RowKey, Held?> _held = [];

    /// <summary>The rows that were set or removed since the last call of <see cref="Present"/>.</summary>
    private readonly List<RowKey> _unlisted = [];

    /// <summary>The values that were read without unknown properties.</summary>
    private readonly List<object> _complete = [];

    private Rows _present = before;
    private KeptMembers? _kept;

    public List<(RowKey Key, Row? Row)> OwnRows { get; } = [];

    /// <summary>Whether the key has a value; null if the command has not touched it.</summary>
    public bool? Has(RowKey key) => _held.TryGetValue(key, out var held) ? held is not null : null;

    public object? ValueOf(RowKey key) => _held[key]?.Value;

    public object? Load(RowKey key, RowFormat format, ReadValue read)
    {
        _held[key] = new Held(read.Value!, format, json.Write(read.Value, format.Type));
        if (read.Unknown is null)
        {
            _complete.Add(read.Value!);
        }
        else
        {
            (_kept ??= new(json)).Note(key, format.Type, read.Value, read.Unknown);
        }
        return read.Value;
    }

    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="format">The format of its table.</param>
    /// <param name="stored">The row before the command.</param>
    public void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        if (stored is not null && Has(key) is null && codec.UnknownIn(key, stored, format) is [_, ..] unknown)
        {
            (_kept ??= new(json)).Note(key, format.Type, null, unknown);
        }
        _held[key] = new Held(value, format, null);
        _unlisted.Add(key);
    }

    public void Remove(RowKey key)
    {
        _held[key] = null;
        _unlisted.Add(key);
    }

    /// <summary>The state with the keys that the command has added and removed.</summary>
    /// <param name="table">The table that is scanned.</param>
    /// <param name="withValues">Whether its rows need their present JSON too, for an index.</param>
    public Rows Present(string table, bool withValues)
    {
        _unlisted.ForEach(key => _present = _present.With(key, _held[key] is null ? null : new Row([], 0)));
        _unlisted.Clear();
        foreach (var (key, held) in withValues ? _held.Where(each => each.Key.Table == table) : [])
        {
            if (held is not null && json.Stored.WriteWithNulls(held.Value, held.Format.Type) is var bytes
                && !bytes.AsSpan().SequenceEqual(_present.Find(key)!.Json))
            {
                _present = _present.With(key, new Row(bytes, held.Format.Version));
            }
        }
        return _present;
    }

    /// <summary>The changed rows; null for a removed one.</summary>
    /// <exception cref="StateFormatException">A value does not survive JSON.</exception>
    public List<(RowKey Key, Row? Row)> Changes()
    {
        List<(RowKey Key, Held? Held, byte[] Json)> changed = [];
        foreach (var (key, held) in _held)
        {
            if (held is null)
            {
                changed.Add((key, null, []));
            }
            else if (json.Write(held.Value, held.Format.Type) is var bytes && !bytes.SequenceEqual(held.Before))
            {
                changed.Add((key, held, json.Stored.Verified(held.Value, bytes, held.Format.Type)));
            }
        }
        var whole = _kept is null ? null : WithUnknown(changed, _kept);
        List<(RowKey Key, Row? Row)> changes = new(changed.Count + OwnRows.Count);
        foreach (var (key, held, own) in changed)
        {
            changes.Add((key, held is null ? null : codec.Write(key, held.Format, own, whole?[changes.Count] ?? own)));
        }
        changes.AddRange(codec.Changes);
        changes.AddRange(OwnRows);
        return changes;
    }

    private List<byte[]> WithUnknown(List<(RowKey Key, Held? Held, byte[] Json)> changed, KeptMembers kept)
    {
        var written = changed.ConvertAll<(RowKey Key, Type Type, object? Value, JsonNode? Json)>(row => row.Held is null
            ? (row.Key, typeof(void), null, null)
            : (row.Key, row.Held.Format.Type, row.Held.Value, json.Stored.Parse(row.Json)));
        kept.AddTo(written, _complete);
        return written.ConvertAll(static row => StoredJson.BytesOf(row.Json));
    }

    /// <param name="Value">The object.</param>
    /// <param name="Format">The format of its table.</param>
    /// <param name="Before">Its JSON when the command got it; null if the command has set it.</param>
    private sealed record Held(object Value, RowFormat Format, byte[]? Before);
}
