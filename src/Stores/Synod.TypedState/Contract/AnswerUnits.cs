using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>
/// Keeps in the note of an answer how often the tables have converted the properties of its classes. An inner record of
/// a row has no format of its own. So as an answer it would keep its kilometres, although its table now has metres.
/// </summary>
/// <remarks>The methods take the answer in the own formats.</remarks>
internal sealed class AnswerUnits(UnitOfWork work, Type type, AnswerNote note)
{
    /// <summary>The note must have its versions already.</summary>
    public void Record(byte[] answer)
    {
        if (work.Schema.Conversions.Count > 0)
        {
            note.Meanings.AddRange(UnitsIn(answer).SelectMany(static unit => unit.Names.Select(n => (unit.Place, n))));
        }
    }

    /// <summary>A value that was kept in another unit, or null. One table that agrees is enough.</summary>
    /// <remarks>The other tables can be newer than the answer, or be dropped.</remarks>
    public ValueShape? FirstChangedIn(byte[] answer)
    {
        var kept = note.Meanings.ToLookup(static each => each.Value, static each => each.Name);
        return UnitsIn(answer)
            .Where(unit => (unit.Names.Length > 0 || kept.Contains(unit.Place))
                && !unit.Names.Intersect(kept[unit.Place]).Any())
            .Select(static unit => unit.Value).FirstOrDefault();
    }

    private static Layout ItemOf(Layout place) => place.Item is { } item ? ItemOf(item) : place;

    /// <summary>The values that no catalog guards, with checksums of their kept paths and conversions.</summary>
    private IEnumerable<(ValueShape Value, uint Place, uint[] Names)> UnitsIn(byte[] answer)
    {
        var parts = new AnswerFormats(work.Schema, work.Json, type).PartsOf(answer, note)
            .Select(static part => (part.Format, Start: AnswerEnums.StartOf(part.Place))).Distinct().ToList();
        foreach (var value in ValuesIn(RowText.Parse(answer)))
        {
            var history = new PlaceHistory(value.Path, 0, IsTarget: false);
            if (parts.Find(part => value.IsWithin(part.Start)) is ({ } format, var start))
            {
                if (AnswerFormats.IsChecked(format, note, work.Rows))
                {
                    continue;
                }
                // A later declaration has just applied all its upgrades.
                history = PlaceHistory.Of(
                    RowPath.Root + value.Path[start.Length..], format.Upgrades.Select(RowUpgrade.ShapeOf));
                history = history with { EarlierPath = start + history.EarlierPath?[RowPath.Root.Length..] };
            }
            var names = from each in work.Schema.Conversions[value.Source]
                        where each.Count > history.Conversions
                        select AnswerEnums.ChecksumOf($"{each.Table}/{each.Count - history.Conversions}");
            yield return (value, AnswerEnums.ChecksumOf($"unit of {history.EarlierPath}"), [.. names.Distinct()]);
        }
    }

    private IEnumerable<ValueShape> ValuesIn(JsonNode? answer) => (
        from each in work.Json.PlainTypeOf(type).Layout.ObjectsIn(answer)
        from property in each.Layout.Properties
        where each.Members[property.Name] is not (null or JsonArray { Count: 0 })
        let place = ItemOf(property)
        where !place.Content.IsObject
        select place.Shape).DistinctBy(static value => value.Path);
}
