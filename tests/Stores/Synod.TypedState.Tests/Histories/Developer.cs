
namespace Synod.TypedState.Tests.Histories;

/// <summary>Invents the next version of the application.</summary>
internal sealed class Developer(Random random)
{
    /// <summary>Each name is reused once. Otherwise two branches could have one property with two ids.</summary>
    private readonly HashSet<string> _reused = [];
    private int _lastId = 20;

    public Design Next(Design design)
    {
        for (var count = random.Next(1, 5); count > 0; count--)
        {
            design = new([.. design.Edits, EditOf(design)]);
        }
        return design;
    }

    /// <summary>A version after a rollback. It keeps what the withdrawn one has added, or forgets that.</summary>
    public Design Withdraw(Design design, int agreed)
    {
        var first = design.Edits.Index().Where(static each => each.Item.IsUpgrade).Skip(agreed)
            .Select(static each => each.Index).FirstOrDefault(design.Edits.Count);
        return random.Next(4) == 0
            ? new(design.Edits.Take(Math.Max(0, first - 1)))
            : new(design.Edits.Where((edit, index) => index < first || !edit.IsUpgrade));
    }

    /// <summary>An upgrade of the broken property could excuse the fault, or stop the start.</summary>
    public Design Break(Design design) => new(
        design.Edits,
        design.Upgrades.Exists(static each => each.Edit.Id == Design.Weight)
            ? random.Pick([Fault.NoDefault, Fault.GrownValue])
            : random.Pick(Enum.GetValues<Fault>()[1..]));

    private Edit EditOf(Design design)
    {
        var id = ++_lastId;
        while (true)
        {
            var field = random.Pick(design.Fields.Values);
            var isOpen = field.Owner != Owner.Price;
            var edit = random.Next(12) switch
            {
                0 or 1 when isOpen => Add(new(id, field.Owner, $"P{id}", (Kind)random.Next(2), random.Next(2))),
                2 or 3 when field.Kind is Kind.Count or Kind.Stage or Kind.Payment => new(Verb.Widen, field.Id),
                4 when field.Default is { } old => new(Verb.SetDefault, field.Id, Number: 1 - old),
                5 or 6 when field is { IsScalar: true, Owner: not Owner.Card, Id: not Design.Code } =>
                    new(Verb.Index, field.Id),
                7 when field.IsScalar => new(Verb.Unique, Design.Code),
                8 => new(Verb.Rename, field.Id, $"P{id}"),
                9 when isOpen && field is { IsScalar: true, Id: > Design.Weight } =>
                    new(Verb.Remove, field.Id, Number: field.Default is null || field.Id % 2 == 0 ? 1 : null),
                10 when field.Kind == Kind.Amount => new(Verb.Convert, field.Id),
                11 when design.Upgrades is [.., { Edit.Verb: not Verb.Convert, Field: var freed }]
                    && freed.Owner != Owner.Price && !_reused.Contains(freed.Name) => Reuse(freed),
                _ => null,
            };
            if (edit is not null)
            {
                return edit;
            }
        }

        Edit Reuse(Field freed)
        {
            _reused.Add(freed.Name);
            return Add(new(id, freed.Owner, freed.Name, Kind.Count, 0));
        }

        static Edit Add(Field added) => new(Verb.Add, added.Id, Added: added);
    }
}

internal static class RandomChoice
{
    public static T Pick<T>(this Random random, IEnumerable<T> choices)
    {
        var all = choices.ToList();
        return all[random.Next(all.Count)];
    }
}
