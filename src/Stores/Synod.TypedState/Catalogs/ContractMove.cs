using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>Brings what versions without the contract have recorded into a <see cref="Catalog"/>.</summary>
/// <param name="own">The table in the version with the contract.</param>
/// <param name="earlier">Its shapes without the contract, the oldest one first.</param>
/// <param name="hasUndescribedRows">Whether rows are older than all shapes, so that any value can be data.</param>
internal sealed class ContractMove(TableShape own, IReadOnlyList<TableShape> earlier, bool hasUndescribedRows)
{
    public List<string> Problems { get; } = [];

    /// <param name="catalog">Null at the first move. A state can also return from a rollback of its move.</param>
    /// <param name="version">The newest format that rows can have. The own version has it.</param>
    public Catalog Into(Catalog? catalog, int version)
    {
        var described = earlier.LastOrDefault(shape => shape.Version >= version);
        var common = (catalog?.Upgrades ?? []).Zip(described?.Upgrades ?? [])
            .TakeWhile(static pair => pair.First.IsSameAs(pair.Second)).Count();
        if (described is not null && common < version)
        {
            catalog = catalog?.UpTo(common); // The rollback has withdrawn its further upgrades.
        }
        if (catalog is null || catalog.Upgrades.Length < version)
        {
            var begun = Catalog.Begin(described ?? own).UpTo(version);
            var known = catalog?.Formats ?? [];
            catalog = begun with { Formats = [.. known, .. begun.Formats.Skip(known.Length)] };
        }
        var values = ValuesIn(catalog.Upgrades[..version]);
        var formats = catalog.Formats.ToArray();
        for (var next = version; next < formats.Length; next++)
        {
            formats[next] = [.. formats[next].UnionBy(values, static value => value.Path)];
            values = catalog.Upgrades.ElementAtOrDefault(next)?.Forward(values) ?? [];
        }
        return catalog with { Formats = formats };
    }

    /// <summary>
    /// The own table without the defaults that nothing declares, unless the earlier version has read the same. It has
    /// run the initializer of an absent property. The check of the rows names the first row that needs a default.
    /// </summary>
    public TableShape WithCertainDefaults()
    {
        var initialized = earlier.SelectMany(shape => shape.Values
            .Where(static value => value.Absent != Absence.Zero)
            .Select(value => OwnPathOf(value.Path, shape.Version))).ToList();
        return own with
        {
            Values = Array.ConvertAll(own.Values, value => value.MayHaveInitializer
                && (earlier is not [.., { HasRoles: true }] || initialized.Contains(value.Path))
                    ? value with { Default = null }
                    : value),
        };
    }

    private string OwnPathOf(string path, int version) =>
        own.Upgrades.Skip(version).Aggregate(path, static (before, upgrade) => upgrade.PathAfter(before));

    private ValueShape[] ValuesIn(UpgradeShape[] upgrades)
    {
        var places = earlier.SelectMany(shape => Translated(shape, upgrades)).GroupBy(static value => value.Path);
        return [.. places.Select(versions => Joined([.. versions], upgrades.Length))];
    }

    /// <summary>After a function, only the names of calculations still say something.</summary>
    private static ValueShape[] Translated(TableShape shape, UpgradeShape[] upgrades)
    {
        var values = shape.Values;
        foreach (var upgrade in upgrades.Skip(shape.Version))
        {
            values = [.. upgrade.Forward(values), .. CalculationsThrough(upgrade, values)];
        }
        foreach (var upgrade in shape.Upgrades.Skip(upgrades.Length).Reverse())
        {
            values = [.. upgrade.Backward(values), .. CalculationsThrough(upgrade, values)];
        }
        return values;
    }

    private static IEnumerable<ValueShape> CalculationsThrough(UpgradeShape upgrade, ValueShape[] values) =>
        values.Where(value => value.IsCalculated && upgrade.IsFunction && upgrade.Covers(value.Path));

    /// <summary>Those shapes do not say what is nullable or abstract. The check of the rows covers that.</summary>
    private ValueShape Joined(List<ValueShape> versions, int version)
    {
        var data = versions.FindAll(static each => !each.IsCalculated);
        var last = data.FindLast(static each => each.Role != PropertyRole.Unknown) ?? versions[^1];
        var now = own.Find(OwnPathOf(last.Path, version));
        var readsNull = last is { CanBeNull: true, Absent: Absence.Zero, IsRequired: false };
        var isOmitted = data.Exists(static each => each.IsOmitted);
        if (isOmitted && now is not null && !IsEmptyValue(now, last))
        {
            Problems.Add(
                $"rows omit {RowPath.Shown(now.Path)} when it is null or 0. Declare that as its [StoredDefault(...)].");
        }
        return new(last.Path, last.Type)
        {
            Role = data.Count > 0 || hasUndescribedRows ? PropertyRole.Stored : PropertyRole.Calculated,
            Members = last.Members is null ? null
                : [.. data.SelectMany(static each => each.Members ?? []).DistinctBy(static each => each.Split('=')[0])],
            Detail = last.Role == PropertyRole.Stored ? last.Detail : now?.Detail,
            SameAs = now?.SameAs,
            IsNeverNull = now?.IsNeverNull == true && last.Type == last.Kind,
            IsAbstract = now?.IsAbstract == true,
            IsOpen = true,
            Default = now is null && readsNull ? "null" : null,
        };
    }

    private static bool IsEmptyValue(ValueShape own, ValueShape omitted) => omitted.CanBeNull
        ? own.Default == "null"
        : own.Default is not (null or "null") && (own.IsDefaultZero || omitted.Absent != Absence.Zero);
}
