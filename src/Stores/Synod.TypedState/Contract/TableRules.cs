using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>What one version must know to read and write a table: its <see cref="Catalog"/>, and the members.</summary>
internal sealed class TableRules
{
    /// <summary>Only tests run several versions on one replica.</summary>
    private const int VersionsMax = 8;

    /// <summary>By the first row of their catalog. Each request needs rules, and their sources rarely change.</summary>
    private static readonly ConditionalWeakTable<Row, TableRules[]> s_known = [];

    /// <summary>The functions of a <see cref="RowFormat"/> would keep all rows of an old request in memory.</summary>
    private readonly (string Table, string? Part, Type Type, uint Version) _format;
    private readonly (StateJson Json, RowTree Instances, RowTree Formats) _sources;
    private readonly Layout[] _layouts;

    /// <summary>By format, the removal of a property that only a skipped version had. It needs no stand-in.</summary>
    private readonly PropertyRemoval?[] _unusedRemovals;
    private readonly bool _hasAllProperties;

    private TableRules(Rows rows, RowFormat format, StateJson json, Catalog catalog)
    {
        _format = (format.Table, format.Part, format.Type, format.Version);
        _sources = SourcesOf(rows, json);
        _layouts = Array.ConvertAll(catalog.Formats, static values => new Layout(values));
        _unusedRemovals = [.. catalog.Upgrades.Zip(catalog.Formats, UnusedRemovalOf)];
        Own = json.PlainTypeOf(format.Type);
        _hasAllProperties = catalog.Formats[format.Version].Count(static value => value.IsStored) == Own.Values.Length;
        Written = format.WrittenVersionIn(rows);
        var others = InstanceShape.AllIn(rows).SelectMany(static each => each.Shape.Admitted ?? [])
            .Where(other => other.Name == format.Name && other.HasContract)
            .Where(other => other.Upgrades.Zip(catalog.Upgrades).All(static pair => pair.First.IsSameAs(pair.Second)))
            .Where(other => other.Version >= Written && other.Version <= format.Version)
            .ExceptBy([((int)format.Version, Own.Checksum)], static other => (other.Version, other.Checksum));
        OtherReaders = [.. others.Select(static other => (other.Version, new Layout(other.Values)))];
    }

    public PlainType Own { get; }

    /// <summary>The newest format that all members have.</summary>
    public uint Written { get; }

    /// <summary>The versions of the members. One with further upgrades must read all that this one writes.</summary>
    public (int Version, Layout Layout)[] OtherReaders { get; }

    /// <summary>The own format with the properties of all versions.</summary>
    public Layout Recorded => _layouts[_format.Version];

    /// <exception cref="StateFormatException">The cluster has not recorded this version of the table.</exception>
    public static TableRules Of(Rows rows, RowFormat format, StateJson json)
    {
        var head = rows.Find(Catalog.KeyOf(format.Name)) ?? throw NotRecorded(format);
        var known = s_known.GetValue(head, static _ => []);
        var sources = SourcesOf(rows, json);
        foreach (var each in known)
        {
            if (each._sources == sources && each.AreFor(format))
            {
                return each;
            }
        }
        var catalog = Catalog.In(rows, format.Name)!;
        if (!catalog.HasTable((int)format.Version, json.PlainTypeOf(format.Type).Checksum))
        {
            throw NotRecorded(format);
        }
        var rules = new TableRules(rows, format, json, catalog);
        s_known.AddOrUpdate(head, [rules, .. known.Take(VersionsMax - 1)]);
        return rules;
    }

    public bool AreFor(RowFormat format) => _format == (format.Table, format.Part, format.Type, format.Version);

    /// <summary>Whether JSON has exactly the own properties, and no version has more. That is the usual case.</summary>
    public bool IsComplete(byte[] json) =>
        _hasAllProperties && Own.Layout.FirstMismatchIn(json, allowsUnknown: false) is null;

    /// <summary>Each upgrade gets a whole value of its format, however old the row is.</summary>
    /// <param name="value">It may be changed.</param>
    /// <param name="from">Its format.</param>
    /// <param name="upgrades">Those up to the wanted format.</param>
    /// <param name="newSince">The first conversion to check. By default, it is the first pending one.</param>
    public JsonNode? Upgrade(JsonNode? value, uint from, Func<JsonNode, JsonNode>[] upgrades, uint? newSince = null)
    {
        for (var version = from; version < upgrades.Length; version++)
        {
            _layouts[version].Complete(value);
            value = RowUpgrade.ShapeOf(upgrades[version]).IsFunction
                ? Convert(value!, upgrades[version], version, mustReverse: version >= (newSince ?? Written))
                : upgrades[version](value!);
        }
        _layouts[upgrades.Length].Complete(value);
        if (Written < upgrades.Length)
        {
            DropRemoved(Own.Layout.ObjectsIn(value).Where(static each => !each.Layout.Shape.IsOpen));
        }
        return value;
    }

    /// <summary>As an INSERT in SQL does, it adds the defaults of the properties that the writer lacks.</summary>
    public JsonNode? Downgrade(JsonNode? value, RowFormat format, uint to)
    {
        Recorded.Complete(value);
        for (var version = format.Version; version > to; version--)
        {
            var downgrade = _unusedRemovals[version - 1] is { } removal
                ? removal.Downgrade
                : RowUpgrade.DowngradeOf(format.Upgrades[version - 1])!;
            value = RowText.Reparsed(downgrade(value!));
            _layouts[version - 1].Complete(value);
        }
        DropRemoved(_layouts[to].ObjectsIn(value)); // An object can come from a table with other upgrades.
        return value;
    }

    /// <summary>A division of integers would otherwise destroy amounts, and a rollback would not help.</summary>
    private JsonNode? Convert(JsonNode value, Func<JsonNode, JsonNode> upgrade, uint version, bool mustReverse)
    {
        if (!mustReverse || upgrade.Target is not TwoWayUpgrade { IsLossy: false } conversion)
        {
            return RowText.Reparsed(upgrade(value));
        }
        var converted = RowText.Reparsed(upgrade(value.DeepClone()))!;
        _layouts[version + 1].Complete(converted);
        var back = RowText.Reparsed(conversion.Downgrade(converted.DeepClone()));
        _layouts[version].Complete(back);
        return LostValue.Between(value, back) is not { } loss ? converted : throw new StateFormatException(
            $"{conversion.Shape} loses data: {loss}. Correct it, or wrap it in RowUpgrade.Lossy if you mean that.");
    }

    private static PropertyRemoval? UnusedRemovalOf(UpgradeShape upgrade, ValueShape[] before) =>
        upgrade.Removed is { } path && before.Any(value => IsOwner(value, upgrade))
        && !before.Any(value => upgrade.Covers(value.Path))
            ? new(path, null)
            : null;

    private static bool IsOwner(ValueShape value, UpgradeShape upgrade) =>
        RowPath.Match(value.Path, RowPath.ParentOf(upgrade.Pattern)) == value.Path;

    private static void DropRemoved(IEnumerable<LaidObject> objects)
    {
        foreach (var each in objects)
        {
            foreach (var name in each.UnknownNames.Where(PropertyRemoval.IsHidden))
            {
                each.Members.Remove(name);
            }
        }
    }

    private static (StateJson, RowTree, RowTree) SourcesOf(Rows rows, StateJson json) =>
        (json, rows.Of(RowKey.Instances), rows.Of(RowKey.Formats));

    private static StateFormatException NotRecorded(RowFormat format) => new(
        "The cluster has not admitted this version of the state. The health check and the log say why. If the "
        + $"instance is healthy, declare {format.Name} as a property of the state.");
}
