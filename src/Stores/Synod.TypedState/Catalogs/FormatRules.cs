using Synod.Contracts.Typed;
using Synod.Primitives.Json;
using Synod.TypedState.Contract;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>What a new version may change within one format: it adds properties, and allows more values.</summary>
internal static class FormatRules
{
    /// <param name="recorded">What the rows of the format can have.</param>
    /// <param name="own">The type of the new version.</param>
    /// <param name="isConverted">Whether a function of this deployment provides the value at a path.</param>
    public static IEnumerable<string> ProblemsOf(ValueShape[] recorded, ValueShape[] own, Predicate<string> isConverted)
    {
        var changed = recorded.Join(own, PathOf, PathOf, ProblemOfChange);
        var missing = Missing(recorded, own).ToList();
        var lost = missing.Select(static each => ProblemOfLoss(each.Value, each.Owner));
        var added = from each in Missing(own, recorded)
                    where each.Value.Type != ValueShape.Subtype && !isConverted(each.Value.Path)
                    let siblings = missing.Where(other => other.Owner.Path == each.Owner.Path)
                    select ProblemOfAddition(each.Value, each.Owner, siblings.Select(static other => other.Value));
        return changed.Concat(lost).Concat(added).OfType<string>();
    }

    /// <summary>The properties that a version would lose, because their objects are closed in it.</summary>
    public static IEnumerable<string> NotCarriedBy(ValueShape[] version, IEnumerable<ValueShape> values) =>
        from each in Missing(values, version)
        where each.Value.Type != ValueShape.Subtype && !each.Owner.IsOpen
        select RowPath.Shown(each.Value.Path);

    /// <summary>Null if each recorded member of an enum keeps its meaning.</summary>
    public static string? ProblemOfEnum(ValueShape recorded, ValueShape own)
    {
        var names = (own.Members ?? []).Select(PartsOf).ToList();
        var lost = recorded.Kind == ValueShape.NumberEnum
            ? recorded.Members!.FirstOrDefault(member => !names.Exists(parts => Agree(PartsOf(member), parts)))
            : recorded.Texts?.Except(own.Texts ?? []).FirstOrDefault();
        return lost is null ? null
            : $"the enum of {RowPath.Shown(own.Path)} has lost or renumbered the member {lost}. Keep it and add "
                + $"members at the end, or declare {RowUpgrade.ConverterOf(own.Path)}.";

        static string[] PartsOf(string member) => member.Split('=', EnumMembers.Separator);
        static bool Agree(string[] old, string[] now) => old[0] == now[0] && old[1..].Intersect(now[1..]).Any();
    }

    private static string PathOf(ValueShape value) => value.Path;

    /// <summary>The stored places that another version lacks, each with its object in that version.</summary>
    /// <remarks>The subtypes of an abstract type have its properties too, and only they have objects.</remarks>
    private static IEnumerable<(ValueShape Value, ValueShape Owner)> Missing(
        IEnumerable<ValueShape> values, ValueShape[] other) =>
        from value in values.ExceptBy(other.Select(PathOf), PathOf)
        join owner in other on RowPath.ParentOf(value.Path) equals owner.Path
        where value.IsStored && owner is { IsStored: true, Kind: ValueShape.Object or ValueShape.Subtype }
        where value.Type == ValueShape.Subtype || (!owner.IsAbstract && RowPath.NameOf(value.Path) is not null)
        select (value, owner);

    private static string? ProblemOfChange(ValueShape recorded, ValueShape own)
    {
        var name = RowPath.Shown(own.Path);
        var remedy = $"Declare {RowUpgrade.ConverterOf(own.Path)}.";
        if (!recorded.IsStored)
        {
            return $"{name} was a calculation, and rows have its outdated results. Choose another name.";
        }
        var hasSameDetail = recorded.Detail == own.Detail || (recorded.HasEnumKeys && own.HasEnumKeys);
        if (!Holds(own.Kind, recorded.Kind) || !hasSameDetail)
        {
            return $"{name} was {recorded.Describe()}, and is {own.Describe()} now. {remedy}";
        }
        if ((own.IsNeverNull && !recorded.IsNeverNull) || (own.IsAbstract && !recorded.IsAbstract)
            || (recorded.IsFlags && !own.IsFlags))
        {
            return $"{name} allows fewer values than before, such as no null. {remedy}";
        }
        return ProblemOfEnum(recorded, own);
    }

    private static bool Holds(string kind, string other) => kind == other
        || (AllowedScalars.RangeOf(kind) is { } wide && AllowedScalars.RangeOf(other) is { } narrow
            && wide.Min <= narrow.Min && wide.Max >= narrow.Max);

    private static string ProblemOfLoss(ValueShape lost, ValueShape owner)
    {
        var name = RowPath.Shown(lost.Path);
        return lost.Type == ValueShape.Subtype
            ? $"the subtype {name} is gone. Keep it, or declare {RowUpgrade.ConverterOf(owner.Path)}."
            : $"{name} is recorded, but this version does not store it. If it has a new name, declare "
                + $"RowUpgrade.Rename(\"{name}\", ...). Otherwise keep it, or discard its values with "
                + $"RowUpgrade.Remove(\"{name}\").";
    }

    private static string? ProblemOfAddition(ValueShape added, ValueShape owner, IEnumerable<ValueShape> lost)
    {
        var name = RowPath.Shown(added.Path);
        var renames = lost.Where(old => old.Kind == added.Kind)
            .Select(old => new UpgradeShape(From: RowPath.Shown(old.Path), To: name)).ToList();
        var rename = renames is [] ? "" : $"If it is renamed, declare {string.Join(" or ", renames)}. Otherwise: ";
        if (!owner.IsOpen)
        {
            return $"{name} is new in a closed value. {rename}Declare {RowUpgrade.ConverterOf(owner.Path)}. Or make "
                + $"its type a record class that derives from {nameof(OpenRecord)}, and deploy that first.";
        }
        return added.Default is not null ? null
            : $"{name} is new and has no default. {rename}Make it nullable, give its parameter a default, or add "
                + "[StoredDefault(...)].";
    }
}
