namespace Synod.Contracts.Typed;

/// <summary>The objects that a command of a state without the contract has.</summary>
/// <param name="before">The state before the command.</param>
/// <param name="json">Has the types.</param>
/// <param name="schema">Has the indexes.</param>
/// <param name="codec">Reads and writes the rows.</param>
/// <param name="notesAll">Whether it also notes the objects before the first one with unknown properties.</param>
internal sealed class InferredRows(Rows before, StateJson json, StateSchema schema, InferredCodec codec, bool notesAll)
    : HeldRows(before, json)
{
    private readonly Rows _before = before;
    private List<(RowKey Key, RowFormat Format)>? _incomplete;
    private ReadObjects? _read = notesAll ? new(json) : null;
    private EarlierRows? _earlier;
    private bool _hasSkipped;

    /// <summary>Whether the heirs of unknown properties depend on objects that were not noted.</summary>
    public bool LacksNotes => _hasSkipped && _read is not null;

    public override object? Load(RowKey key, RowFormat format, Row row)
    {
        var value = Note(key, format, codec.Read(key, row, format));
        if (!row.Json.AsSpan().SequenceEqual(JsonBefore(key)) && AbsentDefaultsIn(row, format) > 0)
        {
            (_incomplete ??= []).Add((key, format));
        }
        return value;
    }

    public override object? Hold(RowKey key, RowFormat format, object? value) => Note(key, format, new(value, []));

    private object? Note(RowKey key, RowFormat format, ReadValue read)
    {
        base.Hold(key, format, read.Value);
        NoteIfShadowing(key, format, read.Unknown);
        _read ??= read.Unknown is null or [] ? null : new(Json);
        _read?.Note(key, format, read.Value, read.Unknown ?? []);
        _hasSkipped |= _read is null && !JsonPlace.IsExact(format.Type);
        return read.Value;
    }

    public override void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        if (stored is not null && Has(key) is null)
        {
            var unknown = codec.UnknownIn(key, stored, format);
            NoteIfShadowing(key, format, unknown);
            if (unknown.Count > 0)
            {
                (_read ??= new(Json)).Note(key, format, null, unknown);
            }
        }
        base.Set(key, value, format, stored);
    }

    /// <summary>The changed rows; null for a removed one.</summary>
    /// <param name="runOn">Runs the command on other rows, for a <see cref="CopyTrial"/>.</param>
    /// <exception cref="StateFormatException">A value does not survive JSON, or may be a copy.</exception>
    /// <exception cref="IncompleteRowsException">The command must run again after other transactions.</exception>
    public List<(RowKey Key, Row? Row)> Changes(Func<Rows, InferredRows> runOn)
    {
        StoreVaryingDefaults();
        var changed = Verified();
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

    private int AbsentDefaultsIn(Row row, RowFormat format) => AbsentDefault.AllIn(row, format, Json).Count;

    /// <summary>
    /// An object does not show whether the command has assigned today's default. So its row counts as changed. If the
    /// transaction has no room for those rows, a <see cref="RowCompletion"/> stores them first.
    /// </summary>
    private void StoreVaryingDefaults()
    {
        if (_incomplete is null)
        {
            return;
        }
        var changed = Changed();
        SortedSet<RowKey> stored = [.. changed.Select(static row => row.Key)];
        var bytes = changed.Sum(row => BytesOf(row.Key, row.Json)) + OwnRows.Sum(static own => own.Row?.Bytes ?? 0);
        List<IncompleteRow> rows =
        [
            .. from each in _incomplete
               where !stored.Contains(each.Key) && CanBeCompleted(each.Key, each.Format)
               let size = BytesOf(each.Key, JsonBefore(each.Key)!)
               select new IncompleteRow(each.Key, each.Format, _before.Find(each.Key)!.Json, size),
        ];
        if (bytes + rows.Sum(static row => row.Bytes) <= RowCompletion.BytesMax)
        {
            rows.ForEach(row => base.Set(row.Key, ValueOf(row.Key)!, row.Format, null));
            Completed = rows;
        }
        else if (rows.Count > 0)
        {
            throw new IncompleteRowsException(rows);
        }

        // The stored row counts too, because its unknown properties are written again.
        long BytesOf(RowKey key, byte[] own) => key.Bytes + own.Length + (_before.Find(key)?.Bytes ?? 0);
    }

    /// <summary>A type may not write the absent properties. The command would then wait without end.</summary>
    private bool CanBeCompleted(RowKey key, RowFormat format) =>
        AbsentDefaultsIn(new Row(JsonBefore(key)!, format.Version), format)
        < AbsentDefaultsIn(_before.Find(key)!, format);

    private void NoteIfShadowing(RowKey key, RowFormat format, List<UnknownMembers>? unknown)
    {
        if (Json.Shapes.SkipsProperties(format.Type))
        {
            (_earlier ??= new(_before, Json, schema, codec)).Note(key, format, unknown);
        }
    }

    private List<(RowKey Key, Held? Held, byte[] Json)> Verified() => Changed().ConvertAll(row => row.Held is { } held
        ? row with { Json = Json.Inferred.Verified(held.Value, row.Json, held.Format.Type) }
        : row);

    private List<WrittenRow> Parsed(List<(RowKey Key, Held? Held, byte[] Json)> changed) =>
        changed.ConvertAll<WrittenRow>(row => row.Held is null
            ? new(row.Key, typeof(void), null, null)
            : new(row.Key, row.Held.Format.Type, row.Held.Value, Json.Stored.Parse(row.Json)));

    private List<byte[]> WithUnknown(List<WrittenRow> written, Func<Rows, InferredRows> runOn)
    {
        new KeptMembers(_read!, written).Add(_before, rows =>
        {
            var trial = runOn(rows);
            return new(trial._read!, trial.Parsed(trial.Verified()));
        });
        return written.ConvertAll(static row => RowText.BytesOf(row.Json));
    }
}
