namespace Synod.Contracts.Typed;

/// <summary>Compares one table in two versions without the contract.</summary>
internal static class TableComparison
{
    /// <summary>What one of the two versions cannot read of the other. The effect of a function is unknown.</summary>
    public static IEnumerable<string> ConflictsWith(this TableShape table, TableShape other)
    {
        var (older, newer) = other.Upgrades.Length <= table.Upgrades.Length ? (other, table) : (table, other);
        var added = newer.Upgrades[older.Upgrades.Length..];
        var conflicts = Array.Exists(added, static upgrade => !upgrade.IsTwoWay)
            ? ["the older version cannot read the rows after an upgrade without a way back; use RowUpgrade.TwoWay"]
            : Array.Exists(added, static upgrade => upgrade.IsFunction) ? []
            : older.WithNamesOf(newer.Upgrades).Compare(newer).Concat(ConflictsOfRemovals(older, newer));
        if (older.Upgrades.Zip(newer.Upgrades).Any(static pair =>
            pair is ({ From: not null }, { From: not null }) && pair.First != pair.Second))
        {
            conflicts = conflicts.Append("the versions have different renames; add upgrades only at the end");
        }
        if (older.Upgrades.Zip(newer.Upgrades).Any(static pair =>
            pair is ({ IsFunction: false }, { IsFunction: false }) && pair.First.Removed != pair.Second.Removed))
        {
            conflicts = conflicts.Append("the versions have different removals; add upgrades only at the end");
        }
        if (table.KeyKind != other.KeyKind)
        {
            conflicts = conflicts.Append(
                $"the key is {table.KeyKind} in one version, and {other.KeyKind} in the other");
        }
        return conflicts.Select(conflict => $"{table.Name}: {conflict}");
    }

    /// <summary>This shape without the subtypes and members of enums that it adds to another version.</summary>
    public static TableShape WithoutNewMembers(this TableShape table, TableShape other)
    {
        var renamed = other.WithNamesOf(table.Upgrades);
        var lost = renamed.NotIn(table).Where(IsSubtype).Select(ParentOf).ToList();
        var added = table.NotIn(renamed).FindAll(value => IsSubtype(value) && !lost.Contains(ParentOf(value)));
        var common = Array.FindAll(table.Values, value => !added.Exists(subtype => value.IsWithin(subtype.Path)));
        return table with
        {
            Values = Array.ConvertAll(common, own => own.WithoutNewMembers(renamed.Find(own.Path) ?? own)),
        };

        static bool IsSubtype(ValueShape value) => value.Type == ValueShape.Subtype;
    }

    private static IEnumerable<string> ConflictsOfRemovals(TableShape older, TableShape newer)
    {
        foreach (var (version, removal) in newer.Upgrades.Index().Skip(older.Version))
        {
            var removed = older.WithNamesOf(newer.Upgrades[..version]).Values
                .Where(each => removal.Removed is not null && RowPath.Match(each.Path, removal.Pattern) == each.Path);
            foreach (var value in removed)
            {
                if (removal.StandIn is null && (value.IsRequired || value.Absent == Absence.Refused))
                {
                    yield return $"the older version has no default for {value.Path}; give {removal} a standIn";
                }
                if (newer.WithNamesOf(newer.Upgrades[..(version + 1)]).Find(value.Path) is { IsData: true })
                {
                    yield return $"{value.Path} is stored after {removal}; use its name again in the next deployment";
                }
            }
        }
    }

    private static string ParentOf(ValueShape value) => value.Path[..Math.Max(0, value.Path.LastIndexOf(
        value.Type == ValueShape.Subtype ? '(' : value.Path.EndsWith(']') ? '[' : '.'))];

    private static bool InheritsRole(this TableShape table, ValueShape value) =>
        table.HasRoles && table.Find(ParentOf(value)) is { IsStored: false };

    private static IEnumerable<string> Compare(this TableShape table, TableShape other)
    {
        foreach (var value in table.Values)
        {
            if (other.Find(value.Path) is { } same
                && value.ConflictWith(same, table.InheritsRole(value) || other.InheritsRole(same)) is { } conflict)
            {
                yield return conflict;
            }
        }
        var (own, others) = (table.NotIn(other), other.NotIn(table));
        var renamed = own.Join(others, ParentOf, ParentOf, static (one, another) => (one, another))
            .Where(static pair => pair.one.Type != ValueShape.Subtype).ToList();
        foreach (var (one, another) in renamed)
        {
            yield return $"one version has {one.Path}, and the other {another.Path}; "
                + $"a rename needs {RowUpgrade.RenamerIn(ParentOf(one))}";
        }
        foreach (var value in own.Concat(others).Except(renamed.SelectMany(static p => new[] { p.one, p.another })))
        {
            if (value.ConflictWithout(table.Find(ParentOf(value)) ?? value) is { } conflict)
            {
                yield return conflict;
            }
        }
    }

    /// <summary>The properties and subtypes that another shape lacks, although it has their object.</summary>
    private static List<ValueShape> NotIn(this TableShape table, TableShape other) =>
    [
        .. table.Values.Where(value => other.Find(value.Path) is null && !PropertyRemoval.IsHidden(value.Path)
            && other.Find(ParentOf(value))?.Type.TrimEnd('?') is ValueShape.Object or ValueShape.Subtype),
    ];
}
