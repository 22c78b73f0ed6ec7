namespace Synod.Contracts.Typed;

/// <summary>An object that a command writes.</summary>
internal sealed class WrittenObject(RowKey key, JsonPart part)
{
    public JsonPart Part => part;

    public (RowKey Key, string Path) Place { get; } = (key, part.Json.GetPath());

    /// <summary>The object whose unknown properties it gets; null for a new one.</summary>
    public ReadObject? Origin { get; set; }

    /// <summary>Whether it is the instance of its origin, or has one of its texts.</summary>
    public bool IsCertain { get; set; }
}

/// <summary>
/// Gives the <see cref="UnknownMembers"/> that one command has read to the objects that it writes. The heir of an
/// object is that instance wherever it has moved; or the object in its place; or, if it is gone, its only copy by
/// <c>with</c>. The command fails if an heir is uncertain. See docs/decisions/0073.
/// </summary>
internal sealed class KeptMembers
{
    private readonly ReadObjects _read;
    private readonly List<WrittenRow> _rows;
    private readonly List<WrittenObject> _written;

    /// <summary>The written objects that are no instance which the command has read.</summary>
    private readonly List<WrittenObject> _created;

    public KeptMembers(ReadObjects read, List<WrittenRow> rows)
    {
        (_read, _rows) = (read, rows);
        _written = [.. rows.SelectMany(read.PartsOf, static (row, part) => new WrittenObject(row.Key, part))];
        _written.ForEach(each => each.IsCertain = (each.Origin = read.InstanceOf(each.Part)) is not null);
        _created = _written.FindAll(static each => !each.IsCertain);
    }

    public ReadObjects Read => _read;

    public IReadOnlyList<WrittenObject> Created => _created;

    /// <summary>Adds the unknown properties to the JSON of the written rows.</summary>
    /// <param name="state">The rows before the command.</param>
    /// <param name="runOn">Runs the command on other rows.</param>
    /// <exception cref="StateFormatException">An heir is uncertain.</exception>
    public void Add(Rows state, Func<Rows, KeptMembers> runOn)
    {
        InheritByPlace();
        InheritByText();
        RefuseForeignTexts();
        RefuseLosses();
        new CopyTrial(this).Run(state, runOn);
        foreach (var heir in _written)
        {
            foreach (var (name, value) in heir.Origin?.Members ?? [])
            {
                heir.Part.Json.TryAdd(name, value?.DeepClone());
            }
        }
    }

    /// <summary>A row is identified by its key. An inner object that has moved leaves nothing behind.</summary>
    private void InheritByPlace()
    {
        var moved = _written.ToLookup(static each => each.Origin);
        var byPlace = _read.All.Where(each => each.Json.Parent is null || !moved.Contains(each))
            .ToLookup(static each => (each.Key, each.Path));
        foreach (var heir in _created)
        {
            if (byPlace[heir.Place].FirstOrDefault(each => each.HasPlaceOf(heir.Part)) is not { } before)
            {
                continue;
            }
            var isSameType = before.Contract.Type == heir.Part.Contract.Type;
            (heir.Origin, heir.IsCertain) = (isSameType ? before : null, before.SharesTextWith(heir.Part));
            // The property can belong to the base of two subtypes.
            if (before.Members.Count > 0 && !heir.IsCertain && (!isSameType || before.IsUnlike(heir.Part)))
            {
                throw before.Uncertain();
            }
        }
    }

    private void InheritByText()
    {
        var gone = Gone().ToLookup(static each => each);
        var copies = _created.Where(static each => each.Origin is null)
            .SelectMany(each => _read.ParentsOf(each.Part).Take(1).Where(gone.Contains), static (c, p) => (c, p))
            .ToLookup(static pair => pair.p, static pair => pair.c);
        foreach (var parent in copies.Where(static each => each.Count() == 1))
        {
            (parent.Single().Origin, parent.Single().IsCertain) = (parent.Key, true);
        }
    }

    /// <summary>An object with the text of another one may be its copy, or only refer to it.</summary>
    private void RefuseForeignTexts()
    {
        foreach (var heir in _created)
        {
            if (_read.ParentsOf(heir.Part).Find(parent => !parent.HasMembersOf(heir.Origin)) is { } other)
            {
                throw (other.Members.Count > 0 ? other : heir.Origin!).Uncertain();
            }
        }
    }

    /// <summary>An object without an heir is removed only if no written one can be what it has become.</summary>
    private void RefuseLosses()
    {
        var added = _created.Where(static each => each.Origin is null).ToLookup(static each => each.Part.Contract.Type);
        var (types, kept) = (_rows.SelectMany(_read.TypesIn), _rows.Where(static row => row.Value is not null));
        var lost = Gone().FirstOrDefault(each => each.Members.Count > 0 && added.Contains(each.Contract.Type))
            ?? _read.All.Find(each =>
                each.IsHidden && (kept.Any(row => row.Key == each.Key) || types.Contains(each.Contract.Type)));
        if (lost is not null)
        {
            throw lost.Uncertain();
        }
    }

    /// <summary>The objects of changed rows that have no heir so far.</summary>
    private IEnumerable<ReadObject> Gone()
    {
        var (changed, heirs) = (_rows.ToLookup(static row => row.Key), _written.ToLookup(static each => each.Origin));
        return _read.All.Where(each => changed.Contains(each.Key) && !heirs.Contains(each));
    }
}
