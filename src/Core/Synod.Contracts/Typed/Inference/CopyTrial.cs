using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Tells a new object from a copy that has no text of its source. Nothing in the object shows that. So the command runs
/// once more without the possible sources: what it still creates then is no copy. See docs/decisions/0073.
/// </summary>
internal sealed class CopyTrial(KeptMembers command)
{
    private readonly ILookup<Trait, ReadObject> _sources = command.Read.All
        .SelectMany(static source => source.Traits, static (source, trait) => (source, trait))
        .ToLookup(static each => each.trait, static each => each.source);

    /// <param name="state">The rows before the command.</param>
    /// <param name="runOn">Runs the command on other rows.</param>
    /// <exception cref="StateFormatException">An object may be a copy of one with other unknown properties.</exception>
    public void Run(Rows state, Func<Rows, KeptMembers> runOn)
    {
        List<Doubt> doubts = [.. command.Created.Select(DoubtOf).OfType<Doubt>()];
        if (doubts.Count == 0)
        {
            return;
        }
        var shared = doubts.SelectMany(static doubt => doubt.Shared).Distinct().ToLookup(static trait => trait);
        KeptMembers trial;
        try
        {
            trial = runOn(Without(state, shared.SelectMany(trait => _sources[trait.Key])));
        }
#pragma warning disable CA1031 // The command needs a source. Its exception is the cause of the refusal.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw doubts[0].Owner.Uncertain(e);
        }
        if (trial.Read.All.Exists(other => other.Traits.Exists(shared.Contains)))
        {
            throw doubts[0].Owner.Uncertain(); // The command has found another source.
        }
        // The key of a new row can be random, so any place counts that no other object has.
        var taken = command.Created.Except(doubts.Select(static doubt => doubt.Object)).ToLookup(static o => o.Place);
        List<List<Trait>> created =
        [
            .. trial.Created.Where(each => !taken.Contains(each.Place))
                .Select(static each => Trait.AllOf(each.Part.Json, each.Part.Contract).ToList()),
        ];
        foreach (var doubt in doubts)
        {
            var again = created.FindIndex(traits => doubt.Shared.TrueForAll(traits.Contains));
            created.RemoveAt(again >= 0 ? again : throw doubt.Owner.Uncertain());
        }
    }

    /// <summary>
    /// A new object can be a copy of any other of its type. An object in the place of its origin is an update of it,
    /// unless it has a value that only others had.
    /// </summary>
    private Doubt? DoubtOf(WrittenObject heir)
    {
        var own = heir.Origin is { } origin ? Trait.AllOf(origin.Json, origin.Contract) : [];
        List<Trait> shared = heir.IsCertain
            ? []
            : [.. Trait.AllOf(heir.Part.Json, heir.Part.Contract).Except(own).Where(_sources.Contains)];
        var other = shared.SelectMany(trait => _sources[trait]).FirstOrDefault(each => !each.HasMembersOf(heir.Origin));
        return other is null ? null : new(heir, shared, other.Members.Count > 0 ? other : heir.Origin!);
    }

    /// <summary>A table with a source also loses its unread rows. Otherwise a search would find the next one.</summary>
    private Rows Without(Rows state, IEnumerable<ReadObject> sources)
    {
        var objects = command.Read.All.ToLookup(static each => (JsonNode)each.Json);
        var removed = sources.Distinct().ToLookup(static source => source.Json.Parent is null);
        foreach (var inner in removed[false].Select(static source => source.Json))
        {
            if (inner.Parent is not JsonObject outer)
            {
                inner.Parent!.AsArray().Remove(inner);
            }
            else if (objects.Contains(outer))
            {
                outer[inner.GetPropertyName()] = null;
            }
            else
            {
                outer.Remove(inner.GetPropertyName()); // The entry of a dictionary.
            }
        }
        var rest = removed[true].Select(static row => row.Key.Table).Where(static table => table != RowKey.Cells)
            .Distinct().Aggregate(state, static (rows, table) => rows.With(table, rows.TableOf(table).Emptied()));
        var absent = removed[true].ToLookup(static row => row.Key);
        return command.Read.Rows.Aggregate(rest, (rows, row) => rows.With(
            row.Key, absent.Contains(row.Key) ? null : new Row(RowText.BytesOf(row.Json), row.Format.Version)));
    }

    /// <param name="Object">It may be a copy.</param>
    /// <param name="Shared">What it may have from its source.</param>
    /// <param name="Owner">An object whose unknown property would then be lost or misplaced.</param>
    private sealed record Doubt(WrittenObject Object, List<Trait> Shared, ReadObject Owner);
}
