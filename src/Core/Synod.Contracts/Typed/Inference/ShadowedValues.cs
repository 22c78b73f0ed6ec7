namespace Synod.Contracts.Typed;

/// <summary>
/// A stored value is shadowed if its type now ignores it, or calculates another one. It can be an amount, or only
/// yesterday's <c>IsOverdue</c>. A change writes it back into an equal object, or one that is updated under its key.
/// Any other possible heir gets an <see cref="UncertainMark"/>. See docs/decisions/0115.
/// </summary>
internal sealed class ShadowedValues
{
    /// <summary>The stored values of one property that have no heir so far.</summary>
    private readonly List<SkippedValue> _origins;

    /// <summary>Its written values that have no origin so far.</summary>
    private readonly List<SkippedValue> _heirs;

    private readonly Func<string, Exception> _refusal;

    private ShadowedValues(List<SkippedValue> origins, List<SkippedValue> heirs, Func<string, Exception> refusal)
    {
        _origins = origins;
        _heirs = heirs;
        _refusal = refusal;
    }

    /// <param name="stored">The values of the changed rows, as they were.</param>
    /// <param name="written">Those of the new rows. They get the shadowed values.</param>
    /// <param name="unchanged">Those of further rows, which a written object can be a copy of.</param>
    /// <param name="refusal">Makes the exception for a reason.</param>
    public static void Keep(
        IEnumerable<SkippedValue> stored, IEnumerable<SkippedValue> written, IEnumerable<SkippedValue> unchanged,
        Func<string, Exception> refusal)
    {
        var origins = stored.ToLookup(PropertyOf);
        var others = unchanged.ToLookup(PropertyOf);
        foreach (var heirs in written.GroupBy(PropertyOf))
        {
            var values = new ShadowedValues([.. origins[heirs.Key]], [.. heirs], refusal);
            values.PairUnchanged();
            values.PairUpdated();
            values.PairMoved();
            values.SettleRest(origins[heirs.Key].Concat(others[heirs.Key]));
        }

        static (Type, string) PropertyOf(SkippedValue value) => (value.Property.DeclaringType, value.Property.Name);
    }

    /// <summary>Whether an heir gets the same from each of them.</summary>
    private static bool Agree(IEnumerable<SkippedValue> origins) =>
        origins.DistinctBy(static each => (each.IsShadowed, each.IsShadowed ? each.Json : null)).Count() == 1;

    private static void Pass(SkippedValue origin, SkippedValue heir)
    {
        if (heir.CanTake(origin))
        {
            heir.Keep(origin.Json);
        }
    }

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

    /// <summary>If no shadowed value is left, each remaining object is new, or an equal copy.</summary>
    private void SettleRest(IEnumerable<SkippedValue> originals)
    {
        if (_origins.Exists(static each => each.IsShadowed))
        {
            Mark(_origins, _heirs);
            return;
        }
        var byContent = originals.ToLookup(static each => each.Owner.Content);
        foreach (var copies in _heirs.GroupBy(static each => each.Owner.Content))
        {
            List<SkippedValue> sources = [.. byContent[copies.Key]];
            if (Agree(sources))
            {
                copies.ToList().ForEach(copy => Pass(sources[0], copy));
            }
            else if (sources.Count > 0)
            {
                Mark(sources, [.. copies]);
            }
        }
    }

    /// <summary>The marks have the values in their order, and the last mark has all that remain.</summary>
    private void Mark(List<SkippedValue> origins, List<SkippedValue> heirs)
    {
        foreach (var (index, heir) in heirs.Index())
        {
            if (!heir.HasSetter)
            {
                heir.Keep(UncertainMark.Of(origins.Skip(index).Take(index == heirs.Count - 1 ? origins.Count : 1)));
            }
            else if (origins.Exists(origin => heir.CanTake(origin) && !origin.Varies))
            {
                // A setter could not read a mark.
                throw _refusal($"It is not certain which stored value belongs to {heir}, whose setter discards it.");
            }
        }
    }

    private void Pair(IEnumerable<(SkippedValue Origin, SkippedValue Heir)> found)
    {
        var pairs = found.ToList();
        pairs.ForEach(static pair => Pass(pair.Origin, pair.Heir));
        _origins.RemoveAll(pairs.ToLookup(static pair => pair.Origin).Contains);
        _heirs.RemoveAll(pairs.ToLookup(static pair => pair.Heir).Contains);
    }
}
