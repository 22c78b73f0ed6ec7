namespace Synod.Objects.Client.Records;

/// <summary>
/// A stored value is shadowed if its struct now calculates another one. It can be an amount, or only yesterday's
/// <c>IsOverdue</c>. A change writes it back into an equal struct, or into one that is updated under its key.
/// A change with any other possible heir is refused. See docs/decisions/0115.
/// </summary>
internal sealed class ShadowedValues
{
    /// <summary>The stored values of one property that have no heir so far.</summary>
    private readonly List<SkippedValue> _origins;

    /// <summary>Its written values that have no origin so far.</summary>
    private readonly List<SkippedValue> _heirs;

    private ShadowedValues(List<SkippedValue> origins, List<SkippedValue> heirs)
    {
        _origins = origins;
        _heirs = heirs;
    }

    /// <param name="stored">The values of the changed records, as they were.</param>
    /// <param name="written">Those of the new records. They get the shadowed values.</param>
    /// <exception cref="ObjectStoreException">The heir of a value is uncertain.</exception>
    public static void Keep(IEnumerable<SkippedValue> stored, IEnumerable<SkippedValue> written)
    {
        var origins = stored.ToLookup(PropertyOf);
        foreach (var heirs in written.GroupBy(PropertyOf))
        {
            var values = new ShadowedValues([.. origins[heirs.Key]], [.. heirs]);
            values.PairUnchanged();
            values.PairUpdated();
            values.PairMoved();
            values.SettleRest(origins[heirs.Key]);
        }

        static (Type, string) PropertyOf(SkippedValue value) => (value.Property.DeclaringType, value.Property.Name);
    }

    public static ObjectStoreException Refusal(string reason) =>
        new($"{reason} Give the property a setter to keep its values, or [JsonIgnore] to remove them.");

    /// <summary>Whether an heir gets the same from each of them.</summary>
    private static bool Agree(IEnumerable<SkippedValue> origins) =>
        origins.DistinctBy(static each => (each.IsShadowed, each.IsShadowed ? each.Json : null)).Count() == 1;

    /// <summary>Equal items of a list are told apart only while all of them stay in their places.</summary>
    private void PairUnchanged()
    {
        var heirs = _heirs.ToLookup(KeyOf);
        Pair(
            from origin in _origins
            let owner = origin.Owner
            group origin by (owner.Row, owner.Item ?? owner.Address.Path, owner.Content) into twins
            where Agree(twins) || twins.All(twin => heirs.Contains(KeyOf(twin)))
            from twin in twins
            from heir in heirs[KeyOf(twin)]
            select (twin, heir));

        static object KeyOf(SkippedValue value) => (value.Owner.Address, value.Owner.Item, value.Owner.Content);
    }

    /// <summary>
    /// A key identifies a row, as in an UPDATE in SQL. A path without an index identifies the only changed object of a
    /// row. Neither holds if the new object can have moved there.
    /// </summary>
    private void PairUpdated()
    {
        var origins = _origins.ToLookup(static each => each.Owner.Row);
        var heirs = _heirs.ToLookup(static each => each.Owner.Row);
        var heirsAt = _heirs.ToLookup(static each => each.Owner.Address);
        var contents = _origins.ToLookup(static each => each.Owner.Content);
        Pair(
            from origin in _origins
            let owner = origin.Owner
            let isOnly = origins[owner.Row].Count() == 1 && heirs[owner.Row].Count() == 1
            where owner.Place.Outer is null || (owner.Item is null && isOnly)
            from heir in heirsAt[owner.Address]
            where !contents.Contains(heir.Owner.Content)
            select (origin, heir));
    }

    /// <summary>An object that takes the key of another one can also be an update of that.</summary>
    private void PairMoved()
    {
        var taken = _origins.Where(static each => each.Owner.Item is null).ToLookup(static each => each.Owner.Address);
        PairEqual(static owner => (owner.Row, owner.Item, owner.Content));
        PairEqual(static owner => owner.Content);

        void PairEqual(Func<CalculatingObject, object> keyOf)
        {
            var heirs = _heirs.Where(each => !taken.Contains(each.Owner.Address)).ToLookup(each => keyOf(each.Owner));
            var origins = _origins.GroupBy(each => keyOf(each.Owner)).Where(Agree);
            Pair(origins.SelectMany(equal => equal.Zip(heirs[equal.Key])));
        }
    }

    /// <summary>If no shadowed value is left, each remaining struct is new, or an equal copy.</summary>
    private void SettleRest(IEnumerable<SkippedValue> originals)
    {
        var byContent = originals.ToLookup(static each => each.Owner.Content);
        var hasShadowedRest = _origins.Exists(static each => each.IsShadowed);
        foreach (var heir in _heirs)
        {
            var sources = byContent[heir.Owner.Content];
            if (hasShadowedRest || (sources.Any() && !Agree(sources)))
            {
                throw Refusal($"{heir} has a stored value that differs from its result, and it is uncertain which of "
                    + "the changed structs owns that value.");
            }
            if (sources.FirstOrDefault() is { } source)
            {
                heir.Inherit(source);
            }
        }
    }

    private void Pair(IEnumerable<(SkippedValue Origin, SkippedValue Heir)> found)
    {
        var pairs = found.ToList();
        pairs.ForEach(static pair => pair.Heir.Inherit(pair.Origin));
        _origins.RemoveAll(pairs.ToLookup(static pair => pair.Origin).Contains);
        _heirs.RemoveAll(pairs.ToLookup(static pair => pair.Heir).Contains);
    }
}
