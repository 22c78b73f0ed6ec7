using System.Text;
using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>Extends the <see cref="Catalog"/> of a table by a version, and finds what the contract forbids.</summary>
/// <param name="own">The table in that version.</param>
/// <param name="running">The table in the admitted versions of the other members.</param>
/// <param name="agreed">The upgrades that all members have with it. The further ones are pending.</param>
internal sealed class CatalogChange(TableShape own, IReadOnlyList<TableShape> running, int agreed)
{
    private const string OrStopAll = "Or stop all members, and start them with this version.";

    public List<string> Problems { get; } = [];

    /// <summary>Checks a version that the catalog has, as in a rollback.</summary>
    public void Return(Catalog catalog) => Problems.AddRange(
        FormatRules.NotCarriedBy(own.Values, catalog.Formats[own.Version])
            .Select(static name => $"a later version has added {name} to an object that is closed in this one."));

    /// <param name="catalog">It has only the upgrades that rows or members have.</param>
    /// <param name="admitted">The new version.</param>
    public Catalog Extend(Catalog catalog, AdmittedVersion admitted)
    {
        if (catalog.Upgrades.Where((each, i) => i >= own.Version || !each.IsSameAs(own.Upgrades[i])).Any())
        {
            Problems.Add($"its upgrades must begin with: {string.Join(", ", catalog.Upgrades.AsEnumerable())}.");
            return catalog;
        }
        if ((catalog.Key ?? nameof(String)) != own.KeyKind)
        {
            Problems.Add("the type of its keys has changed. Add a new table, and move the rows with a command.");
        }
        var formats = catalog.Formats.ToList();
        List<string> converted = [];
        for (var version = catalog.Upgrades.Length; version < own.Version; version++)
        {
            var upgrade = own.Upgrades[version];
            CheckUpgrade(version, formats[version]);
            formats.Add(Forward(upgrade, formats[version]));
            converted.RemoveAll(path => upgrade.Removed is not null && upgrade.Covers(path));
            converted = converted.ConvertAll(upgrade.PathAfter);
            converted.AddRange(formats[version].Select(static value => value.Path)
                .Where(path => upgrade.IsFunction && upgrade.Covers(path)));
        }
        Problems.AddRange(FormatRules.ProblemsOf(formats[^1], own.Values, converted.Contains));
        formats[^1] = Catalog.Merge(formats[^1], own.Values);
        // Until the upgrades are agreed, the new properties are written in an older format.
        for (var version = own.Version - 1; version >= agreed; version--)
        {
            formats[version] = Catalog.Merge(formats[version], own.Upgrades[version].Backward(formats[version + 1]));
            CheckPending(version, formats[version], formats[version + 1]);
        }
        CheckRunning(catalog, formats);
        AdmittedVersion[] versions = [.. catalog.Versions.TakeLast(Catalog.VersionsMax - 1), admitted];
        return catalog with { Upgrades = own.Upgrades, Versions = versions, Key = own.Key, Formats = [.. formats] };
    }

    private static ValueShape[] Forward(UpgradeShape upgrade, ValueShape[] before) =>
        [.. upgrade.Forward(before).DistinctBy(static value => value.Path)];

    private void CheckUpgrade(int version, ValueShape[] before)
    {
        var upgrade = own.Upgrades[version];
        var covered = Array.FindAll(before, value => upgrade.Covers(value.Path));
        if (upgrade.To is { } to && Array.Exists(before, value => RowPath.Match(value.Path, RowPath.Of(to)) != null))
        {
            Problems.Add($"{upgrade} needs a free name, but {to} is recorded. The old name is the first argument.");
        }
        if (before.Select(static value => value.SameAs).OfType<string>().FirstOrDefault(
            outer => !upgrade.Covers(outer) && Array.Exists(covered, each => each.IsWithin(outer))) is { } tree)
        {
            Problems.Add(
                $"{upgrade} would reach only the first level of a type that contains itself. Declare "
                + $"{RowUpgrade.ConverterOf(tree)} instead.");
        }
        // A function for a whole object rarely knows that an enum in it has changed too.
        var enums = covered.Where(value => upgrade.IsFunction && !value.Path.Contains('(', StringComparison.Ordinal)
            && RowUpgrade.ConverterOf(value.Path) != RowUpgrade.ConverterOf(upgrade.Pattern));
        Problems.AddRange(
            from recorded in Moved(enums, version + 1, own.Version)
            join now in own.Values on (recorded.Path, recorded.Kind) equals (now.Path, now.Kind)
            let problem = FormatRules.ProblemOfEnum(recorded, now)
            where problem is not null
            select problem);
    }

    private void CheckPending(int version, ValueShape[] before, ValueShape[] after)
    {
        var upgrade = own.Upgrades[version];
        if (!upgrade.IsTwoWay)
        {
            Problems.Add($"its upgrade {version + 1} has no way back. Declare RowUpgrade.TwoWay. {OrStopAll}");
        }
        var names = after.Select(static value => value.Path).Concat(NewNamesFrom(version + 1));
        if (names.FirstOrDefault(upgrade.Vacates) is { } reused)
        {
            Problems.Add(
                $"the type has {RowPath.Shown(reused)} after {upgrade}. The name is free only when all members "
                + "have that upgrade.");
        }
        var indexed = (own.Indexed ?? []).Select(path => EarlierPath(path, own.Version, version + 1));
        if (indexed.FirstOrDefault(path => ChangesValueAt(path, version, before)) is { } changed)
        {
            Problems.Add(
                $"{upgrade} changes the indexed value {RowPath.Shown(changed)}. Add that index in the next "
                + $"deployment. {OrStopAll}");
        }
        if (upgrade.Removed is not null)
        {
            CheckRemoval(version, before, after);
        }
    }

    /// <summary>A function for whole rows leaves most values alone. It must set those that break the rules.</summary>
    private bool ChangesValueAt(string path, int version, ValueShape[] before)
    {
        var upgrade = own.Upgrades[version];
        if (upgrade.Pattern != RowPath.Root)
        {
            return upgrade.MayChangeValueAt(path);
        }
        var after = own.Values.Select(each => each with { Path = EarlierPath(each.Path, own.Version, version + 1) })
            .Where(value => RowPath.Match(path, value.Path) is not null).ToArray();
        // An object around the value can change without it, for example when it gets subtypes.
        var recorded = from old in before
                       join now in after on old.Path equals now.Path
                       select old.Path == path ? old : now;
        return FormatRules.ProblemsOf([.. recorded], after, static _ => false).Any();
    }

    /// <summary>The older members still read and write the property.</summary>
    private void CheckRemoval(int version, ValueShape[] before, ValueShape[] after)
    {
        var upgrade = own.Upgrades[version];
        var users = from other in running
                    where other.Version <= version
                    from value in Moved(other.Values.Where(static each => each.IsData), other.Version, version)
                    where RowPath.Match(value.Path, upgrade.Pattern) == value.Path
                    join recorded in before on value.Path equals recorded.Path
                    let path = EarlierPath(value.Path, version, other.Version)
                    select (recorded, IsUnique: other.Unique?.Any(each => RowPath.Match(each, path) != null) == true);
        foreach (var (removed, isUnique) in users)
        {
            var owner = RowPath.ParentOf(removed.Path);
            var standIn = upgrade.StandIn ?? removed.Default;
            if (Array.Exists(after, value => value.Path == owner && value is { IsOpen: false, IsAbstract: false }))
            {
                Problems.Add($"{upgrade} changes a closed value. Declare {RowUpgrade.ConverterOf(owner)} instead.");
            }
            else if (standIn is null
                || new Layout(before, removed.Path).FirstMismatchIn(Encoding.UTF8.GetBytes(standIn)) is not null)
            {
                Problems.Add(
                    $"{upgrade} needs a second argument: the {removed.Kind} that older instances read in new rows.");
            }
            else if (isUnique && standIn != "null")
            {
                Problems.Add($"{upgrade} would break a unique index of the older instances. Drop the index first.");
            }
        }
    }

    /// <summary>A member can be several versions behind the catalog.</summary>
    private void CheckRunning(Catalog before, List<ValueShape[]> formats)
    {
        foreach (var other in running.Where(each => each.Version <= before.Upgrades.Length && Problems.Count == 0))
        {
            var recorded = before.Formats[other.Version];
            var known = recorded.Select(static value => value.Path);
            var added = formats[other.Version].ExceptBy(known, static value => value.Path);
            Problems.AddRange(FormatRules.NotCarriedBy(other.Values, added).Select(static name =>
                $"{name} is new, but a running version lacks {nameof(OpenRecord)}. Finish a deployment with that "
                + "first."));
        }
    }

    /// <summary>The names that the renames after a format give, as paths of that format.</summary>
    private IEnumerable<string> NewNamesFrom(int version) =>
        from each in own.Upgrades.Index().Skip(version)
        where each.Item.To is not null
        select EarlierPath(RowPath.Of(each.Item.To!), each.Index, version);

    private string EarlierPath(string path, int version, int earlier) =>
        own.Upgrades[earlier..version].Reverse().Aggregate(path, static (later, upgrade) => upgrade.PathBefore(later));

    private IEnumerable<ValueShape> Moved(IEnumerable<ValueShape> values, int from, int to) =>
        own.Upgrades[from..to].Aggregate(values, static (all, upgrade) => upgrade.Forward(all));
}
