using Synod.TypedState.Catalogs;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;
using static System.FormattableString;

namespace Synod.TypedState.Exports;

/// <summary>
/// Exports rows without the code of the application, for one thread. Each row keeps its format. The catalogs and shapes
/// give it its defaults, and show which of its values are only results of calculations.
/// </summary>
internal sealed class StoredExport(Rows rows)
{
    private readonly SortedDictionary<RowKey, Format> _formats = [];

    public ExportedRow Of(RowKey key, Row row)
    {
        var format = FormatOf(key, row.Upgrades);
        if (row.Stamp < format.DescribedSince)
        {
            return format.Blank with { Key = key, Json = row.Json, Calculated = null }; // Each value can be data.
        }
        var value = RowText.Parse(row.Json);
        format.Layout.Complete(value);
        var unknown = from each in format.Layout.ObjectsIn(value)
                      from member in each.Members
                      let path = $"{each.Layout.Shape.Path}.{member.Key}"
                      where member.Key != each.Discriminator
                      where !each.Layout.Has(member.Key) || format.Lacked.Contains(path)
                      select path;
        return format.Blank with { Key = key, Json = RowText.BytesOf(value), Unknown = ExportedRow.ListOf(unknown) };
    }

    /// <summary>The paths that versions have calculated, and that none has stored.</summary>
    public string[] CalculationsOf(RowKey key, uint version) => FormatOf(key, version).Blank.Calculated ?? [];

    /// <summary>The names in <see cref="RowKey.Enums"/>.</summary>
    public IEnumerable<ValueShape> EnumsOf(string name, uint version)
    {
        var root = Invariant($"{version}{RowPath.Root}");
        return from entry in rows.Of(RowKey.Enums + name).Between(root, RowSpan.After(root))
               let members = RowText.Parse(entry.Row.Json)!.AsObject().Select(static m => $"{m.Key}={m.Value}")
               select new ValueShape(
                   entry.Key[(root.Length - 1)..], ValueShape.NumberEnum, false, [.. members], PropertyRole.Stored);
    }

    /// <summary>One list for the shapes without the contract, with the names that a format has.</summary>
    private static ValueShape[] Joined(List<TableShape> shapes, int version)
    {
        UpgradeShape[] upgrades = [.. shapes.MaxBy(static each => each.Version)?.Upgrades.Take(version) ?? []];
        return
        [
            .. from shape in shapes.OrderBy(each => (!each.HasRoles, Math.Abs(each.Version - version)))
               from value in shape.WithNamesOf(upgrades).Values
               // A function ends the data of the earlier formats, but can pass their results on.
               where value.IsCalculated || !upgrades.Skip(shape.Version).Any(static each => each.IsFunction)
               group value by value.Path into same
               let isResult = same.All(static each => each is { IsCalculated: true, IsRequired: false })
               select same.First() with
               {
                   Role = isResult ? PropertyRole.Calculated : PropertyRole.Stored,
                   IsDerived = false,
                   SameAs = OuterPathOf(same.First()),
               },
        ];
    }

    /// <summary>Those shapes name a type inside itself by its depth.</summary>
    private static string? OuterPathOf(ValueShape value)
    {
        var steps = RowPath.StepsOf(value.Path);
        return Enumerable.Range(0, steps.Count).Where(depth => value.Detail == TypeShapes.DetailOfRecursion(depth))
            .Select(depth => RowPath.Root + string.Concat(steps.Take(depth))).FirstOrDefault();
    }

    private static bool Lacks(TableShape running, string path, int version)
    {
        foreach (var upgrade in running.Upgrades.Skip(version))
        {
            path = upgrade.PathAfter(path);
        }
        return running.Find(path) is null;
    }

    /// <summary>A rollback can still withdraw the upgrades of the newer versions.</summary>
    private TableShape[]? OldestVersionWith(string name) => InstanceShape.AllIn(rows)
        .Select(static each => each.Shape.Admitted ?? [])
        .Where(tables => Array.Exists(tables, table => table.Name == name && table.HasContract))
        .MinBy(static tables => tables.Sum(static table => table.Version));

    private Format FormatOf(RowKey key, uint version)
    {
        var name = key.Table == RowKey.Cells ? $"{key.Table}/{key.Key}" : key.Table;
        var place = new RowKey(name, Invariant($"{version}"));
        if (!_formats.TryGetValue(place, out var format))
        {
            format = Describe(name, (int)version);
            _formats.Add(place, format);
        }
        return format;
    }

    private Format Describe(string name, int version)
    {
        var recorded = Catalog.In(rows, name)?.Formats.ElementAtOrDefault(version) ?? [];
        var shapes = TableShape.StampedIn(rows, name).ToList();
        var values = recorded is [] ? Joined(shapes.ConvertAll(static each => each.Shape), version) : recorded;
        var lacked = from instance in InstanceShape.AllIn(rows)
                     let running = instance.Shape.Find(name)
                     where running is not null && !instance.Shape.IsRefused
                     from value in values
                     where Lacks(running, value.Path, version)
                     select value.Path;
        var blank = new ExportedRow(default, [], (uint)version)
        {
            Enums = ExportedRow.EnumsIn([.. EnumsOf(name, (uint)version), .. recorded]),
            Calculated = ExportedRow.CalculationsIn(values),
            Upgrades = ExportedRow.UpgradesIn(OldestVersionWith(name)),
        };
        var since = recorded is [] ? shapes.Min(static each => (ulong?)each.Stamp) ?? ulong.MaxValue : 0;
        return new(new Layout(values), [.. lacked], blank, since);
    }

    /// <param name="Layout">All that the rows can have.</param>
    /// <param name="Lacked">The paths that a running version lacks.</param>
    /// <param name="Blank">What all its exported rows share.</param>
    /// <param name="DescribedSince">The layout says nothing about rows before this revision.</param>
    private sealed record Format(Layout Layout, string[] Lacked, ExportedRow Blank, ulong DescribedSince);
}
