namespace Synod.Contracts.Typed;

/// <summary>
/// A stored value is shadowed if its property now calculates another one. It can be an amount, or only yesterday's
/// <c>IsOverdue</c>. If nothing tells which, a change writes the stored value back. See docs/decisions/0109.
/// </summary>
/// <param name="stored">The objects of the changed rows, as they were.</param>
/// <param name="written">The objects of the changed rows, as they are now.</param>
internal sealed class ShadowedValues(List<CalculatingObject> stored, List<CalculatingObject> written)
{
    private readonly List<CalculatingObject> _withoutHeir = [.. stored];
    private readonly List<CalculatingObject> _withoutOrigin = [.. written];

    /// <summary>Puts each shadowed value into the object that its own one has become.</summary>
    /// <param name="unchanged">Further objects, which a written one can be a copy of.</param>
    /// <param name="refusal">Makes the exception for a reason.</param>
    /// <returns>The written objects that have got a value, by their rows.</returns>
    public ILookup<object, CalculatingObject> Keep(
        IEnumerable<CalculatingObject> unchanged, Func<string, Exception> refusal)
    {
        PairBy(static each => (each.Place, each.Content));
        if (FindUncertainTwin() is { } twin)
        {
            throw refusal(
                $"{twin.Place.Path} differs from another item of its list only in the stored {twin.ShadowedName}, "
                + $"which {twin.Place.Type.Name} now calculates. The change could confuse the two.");
        }
        PairBy(static each => (each.Place.Row, each.Content));
        PairBy(static each => each.Content);
        // An index in a list says little, because a removal shifts the later items.
        Pair(MatchesBy(static each => each.Place).Where(static pair => !pair.Origin.IsInList));
        PairSimilar();
        PairBy(static each => each.Place);
        var originals = stored.Concat(unchanged).ToLookup(static each => each.Content);
        _withoutOrigin.ForEach(copy => originals[copy.Content].FirstOrDefault()?.PassTo(copy));
        return written.Where(static each => each.ShadowedName is not null).ToLookup(static each => each.Place.Row);
    }

    /// <summary>Equal items of a list are told apart only by their places.</summary>
    private CalculatingObject? FindUncertainTwin()
    {
        var twins = stored.Where(static each => each.IsInList)
            .ToLookup(static each => (each.Place.Row, each.Content));
        var remaining = written.ToLookup(static each => each.Content);
        return _withoutHeir.Where(each => each.IsInList && remaining.Contains(each.Content))
            .Select(each => twins[(each.Place.Row, each.Content)]).Distinct()
            .FirstOrDefault(static equal => !equal.All(equal.First().ShadowsLike))
            ?.First(static each => each.ShadowedName is not null);
    }

    private void PairBy<TKey>(Func<CalculatingObject, TKey> keyOf) => Pair(MatchesBy(keyOf));

    private IEnumerable<(CalculatingObject Origin, CalculatingObject Heir)> MatchesBy<TKey>(
        Func<CalculatingObject, TKey> keyOf)
    {
        var heirs = _withoutOrigin.ToLookup(keyOf);
        return _withoutHeir.GroupBy(keyOf).SelectMany(origins => origins.Zip(heirs[origins.Key]));
    }

    /// <summary>An object that has moved and changed keeps half of its values, and is the only one with some.</summary>
    private void PairSimilar()
    {
        var holders = _withoutOrigin.SelectMany(static heir => heir.Values, static (heir, value) => (heir, value))
            .ToLookup(static each => each.value, static each => each.heir);
        var pairs =
            from origin in _withoutHeir
            from value in origin.Values
            where holders[value].Count() == 1
            let heir = holders[value].Single()
            let shared = origin.Values.Count(heir.Values.Contains)
            where 2 * shared >= origin.Values.Count
            orderby shared descending
            select (origin, heir);
        Pair(pairs.DistinctBy(static pair => pair.origin).DistinctBy(static pair => pair.heir));
    }

    private void Pair(IEnumerable<(CalculatingObject Origin, CalculatingObject Heir)> found)
    {
        var pairs = found.ToList();
        pairs.ForEach(static pair => pair.Origin.PassTo(pair.Heir));
        _withoutHeir.RemoveAll(pairs.ToLookup(static pair => pair.Origin).Contains);
        _withoutOrigin.RemoveAll(pairs.ToLookup(static pair => pair.Heir).Contains);
    }
}
