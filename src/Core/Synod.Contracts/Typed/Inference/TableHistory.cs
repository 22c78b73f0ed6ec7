using System.Runtime.CompilerServices;

namespace Synod.Contracts.Typed;

/// <summary>The shapes in which a table was written, as one version sees them. It is immutable.</summary>
internal sealed class TableHistory
{
    /// <summary>Tables whose names a method calculates can be very many.</summary>
    private const int KnownPerTypeMax = 16;

    /// <summary>The latest ones by the own shape. Each read needs one, and the stored shapes rarely change.</summary>
    private static readonly ConditionalWeakTable<ValueShape[], TableHistory[]> s_known = [];

    private readonly RowTree _source;
    private readonly string _name;
    private readonly UpgradeShape[] _upgrades;
    private readonly Entry[] _entries;

    private TableHistory(Rows rows, RowFormat format, ValueShape[] own)
    {
        _source = rows.Of(RowKey.Shapes);
        _name = format.Name;
        _upgrades = Array.ConvertAll(format.Upgrades, RowUpgrade.ShapeOf);
        _entries =
        [
            .. TableShape.StampedIn(rows, _name)
                .Select(each => new Entry(each.Shape, each.Shape.WithNamesOf(_upgrades), each.Stamp)),
        ];
        Own = own;
        OutdatedResults = new(new(_name, _upgrades, own), _entries.Select(static each => each.Renamed), format, rows);
        DescribedSince = _entries.Where(static each => each.Stored.HasRoles).Min(static each => (ulong?)each.Stamp);
        List<(ValueShape Stored, ValueShape Own)> pairs =
        [
            .. from stored in _entries.SelectMany(static each => each.Renamed.Values)
               join same in own on stored.Path equals same.Path
               select (stored, same),
        ];
        HasOmissions = pairs.Exists(static pair => pair.Stored.IsOmitted);
        HasDroppedSetters = pairs.Exists(static pair => pair.Stored.IsData && !pair.Own.IsData);
        IsAmbiguous = pairs.Exists(
            static pair => pair.Stored.OmitsOtherZeroThan(pair.Own) || pair.Stored.HasOtherEnumThan(pair.Own));
    }

    public ValueShape[] Own { get; }

    public OutdatedResults OutdatedResults { get; }

    /// <summary>Each shape with its own names, and with those that this version has after its renames.</summary>
    public IEnumerable<TableShape> Shapes => _entries.SelectMany(static each => new[] { each.Stored, each.Renamed });

    /// <summary>The revision of the first shape that has roles; null if none has.</summary>
    public ulong? DescribedSince { get; }

    public bool HasOmissions { get; }

    /// <summary>Whether another version stores a property that this one calculates.</summary>
    public bool HasDroppedSetters { get; }

    /// <inheritdoc cref="IWriters.AreAmbiguous"/>
    public bool IsAmbiguous { get; }

    public static TableHistory Of(Rows rows, RowFormat format, StateJson json)
    {
        var own = json.Shapes.Of(format.Type);
        var known = s_known.GetValue(own, static _ => []);
        foreach (var each in known)
        {
            if (each._name == format.Name && each._source == rows.Of(RowKey.Shapes)
                && each._upgrades.SequenceEqual(format.Upgrades.Select(RowUpgrade.ShapeOf)))
            {
                return each;
            }
        }
        var history = new TableHistory(rows, format, own);
        s_known.AddOrUpdate(own, [history, .. known.Take(KnownPerTypeMax - 1)]);
        return history;
    }

    /// <summary>What the versions that can have written a row have at a path.</summary>
    public IEnumerable<ValueShape> At(string path, Row row)
    {
        // A function ends what the earlier formats had. A rename or a removal does not.
        var first = row.Upgrades;
        while (first > 0 && !_upgrades[first - 1].IsFunction)
        {
            first--;
        }
        // A shape is stored before its rows, except those of earlier releases and of the running transaction.
        var last = row.Stamp > 0 && row.Stamp >= DescribedSince ? row.Stamp : ulong.MaxValue;
        return _entries.Where(each => each.Stored.Upgrades.Length >= first)
            .Where(each => each.Stamp <= last || !each.Stored.HasRoles)
            .Select(each => each.Renamed.Find(path)).OfType<ValueShape>();
    }

    /// <summary>Whether the value at a path can come from a version that has not said if it calculates it.</summary>
    public bool LacksRole(string path, Row row) =>
        (row.Stamp > 0 && Array.TrueForAll(_entries, each => each.Stamp > row.Stamp))
        || At(path, row).Any(static value => value.Role == PropertyRole.Unknown);

    /// <summary>What the versions that the members run have at a path.</summary>
    public IEnumerable<ValueShape> InMembers(string path, Rows rows) => InstanceShape.AllIn(rows)
        .Select(each => each.Shape.Find(_name)?.WithNamesOf(_upgrades).Find(path)).OfType<ValueShape>();

    /// <summary>Whether the version after the last one with a property has had neither it nor another one.</summary>
    public bool WasDeletedBefore(string deleted, string added)
    {
        var last = _entries.Where(each => each.Renamed.Find(deleted) is not null).Max(static e => (ulong?)e.Stamp);
        return _entries.Where(each => each.Stamp > last).MinBy(static each => each.Stamp) is { Renamed: var next }
            && next.Find(added) is null && next.Find(RowPath.ParentOf(added)) is not null;
    }

    /// <summary>Whether a newer version declares the removal of a path.</summary>
    public bool IsRemovedLater(string path) => _entries.SelectMany(each => each.Stored.Upgrades.Skip(_upgrades.Length))
        .Any(upgrade => upgrade.Removed is not null && upgrade.Covers(path));

    private sealed record Entry(TableShape Stored, TableShape Renamed, ulong Stamp);
}
