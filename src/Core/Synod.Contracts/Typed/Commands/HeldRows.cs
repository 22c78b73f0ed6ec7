namespace Synod.Contracts.Typed;

/// <summary>The objects that a command has. It may change them in place, so each is written again.</summary>
/// <param name="before">The state before the command.</param>
/// <param name="json">Has the types.</param>
/// <param name="schema">Has the indexes.</param>
/// <param name="codec">Reads and writes the rows.</param>
/// <param name="notesAll">Whether it also notes the objects before the first one with unknown properties.</param>
internal sealed class HeldRows(Rows before, StateJson json, StateSchema schema, RowCodec codec, bool notesAll)
{
    /// <summary>Null for a removed row.</summary>
    private readonly SortedDictionary<RowKey, Held?> _held = [];

    /// <summary>The rows that were set or removed since the last call of <see cref="Present"/>.</summary>
    private readonly List<RowKey> _unlisted = [];

    private readonly Rows _before = before;
    private Rows _present = before;
    private ReadObjects? _read = notesAll ? new(json) : null;
    private EarlierRows? _earlier;
    private bool _hasSkipped;

    /// <summary>Whether the heirs of unknown properties depend on objects that were not noted.</summary>
    public bool LacksNotes => _hasSkipped && _read is not null;

    public List<(RowKey Key, Row? Row)> OwnRows { get; } = [];

    /// <summary>Whether the key has a value; null if the command has not touched it.</summary>
    public bool? Has(RowKey key) => _held.TryGetValue(key, out var held) ? held is not null : null;

    public object? ValueOf(RowKey key) => _held[key]?.Value;

    public object? Load(RowKey key, RowFormat format, ReadValue read)
    {
        _held[key] = new Held(read.Value!, format, json.Write(read.Value, format.Type));
        NoteIfShadowing(key, format, read.Unknown);
        _read ??= read.Unknown is null or [] ? null : new(json);
        _read?.Note(key, format, read.Value, read.Unknown ?? []);
        _hasSkipped |= _read is null && !JsonPlace.IsExact(format.Type);
        return read.Value;
    }

    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="format">The format of its table.</param>
    /// <param name="stored">The row before the command.</param>
    public void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        if (stored is not null && Has(key) is null)
        {
            var unknown = codec.UnknownIn(key, stored, format);
            NoteIfShadowing(key, format, unknown);
            if (unknown.Count > 0)
            {
                (_read ??= new(json)).Note(key, format, null, unknown);
            }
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
    /// <param name="runOn">Runs the command on other rows, for a <see cref="CopyTrial"/>.</param>
    /// <exception cref="StateFormatException">A value does not survive JSON, or may be a copy.</exception>
    public List<(RowKey Key, Row? Row)> Changes(Func<Rows, HeldRows> runOn)
    {
        var changed = Changed();
        var whole = _read is { HasUnknown: true } ? WithUnknown(Parsed(changed), runOn) : null;
        if (_earlier is not null)
        {
            var rows = changed.Select((row, i) => (row.Key, row.Held?.Format, Json: whole?[i] ?? row.Json)).ToList();
            _earlier.KeepIn(rows);
            whole = rows.ConvertAll(static row => row.Json);
        }
        List<(RowKey Key, Row? Row)> changes = new(changed.Count + OwnRows.Count);
        foreach (var (key, held, own) in changed)
        {
            changes.Add((key, held is null ? null : codec.Write(key, held.Format, own, whole?[changes.Count] ?? own)));
        }
        changes.AddRange(codec.Changes);
        changes.AddRange(OwnRows);
        return changes;
    }

    private void NoteIfShadowing(RowKey key, RowFormat format, List<UnknownMembers>? unknown)
    {
        if (json.Shapes.SkipsProperties(format.Type))
        {
            (_earlier ??= new(_before, json, schema, codec)).Note(key, format, unknown);
        }
    }

    private List<(RowKey Key, Held? Held, byte[] Json)> Changed()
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
        return changed;
    }

    private List<WrittenRow> Parsed(List<(RowKey Key, Held? Held, byte[] Json)> changed) =>
        changed.ConvertAll<WrittenRow>(row => row.Held is null
            ? new(row.Key, typeof(void), null, null)
            : new(row.Key, row.Held.Format.Type, row.Held.Value, json.Stored.Parse(row.Json)));

    private List<byte[]> WithUnknown(List<WrittenRow> written, Func<Rows, HeldRows> runOn)
    {
        new KeptMembers(_read!, written).Add(_before, rows =>
        {
            var trial = runOn(rows);
            return new(trial._read!, trial.Parsed(trial.Changed()));
        });
        return written.ConvertAll(static row => StoredJson.BytesOf(row.Json));
    }

    /// <param name="Value">The object.</param>
    /// <param name="Format">The format of its table.</param>
    /// <param name="Before">Its JSON when the command got it; null if the command has set it.</param>
    private sealed record Held(object Value, RowFormat Format, byte[]? Before);
}
