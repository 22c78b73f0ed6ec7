using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>
/// Decides whether a version of a <see cref="ContractState"/> may run, and what the cluster records for it. A refused
/// version records nothing, so the one before it can always return.
/// </summary>
/// <param name="tables">The tables of the version.</param>
/// <param name="rows">The present state.</param>
/// <param name="members">The members.</param>
internal sealed class Admission(TableShape[] tables, Rows rows, UpkeepMembers members)
{
    private readonly uint _checksum = ChecksumOf(tables);

    private readonly List<(string Member, InstanceShape Shape)> _others =
        [.. InstanceShape.AllIn(rows).Where(each => each.Member != members.Self && !members.HasLeft(each.Member))];

    private readonly InstanceShape? _before = InstanceShape.Of(members.Self, rows);
    private readonly SharedConversions _conversions = new();

    public List<string> Problems { get; } = [];

    /// <summary>The catalogs, and the upgrades that all members have now.</summary>
    public List<(RowKey Key, Row Row)> Records { get; } = [];

    /// <summary>Whether the cluster has not admitted this version before.</summary>
    public bool IsNew => !IsRecorded(tables, rows);

    /// <summary>Whether it takes over tables from a version without the contract.</summary>
    public bool IsMove { get; private set; }

    /// <summary>Whether this member was admitted with this version. Nothing takes it out of service then.</summary>
    public bool IsRunning => _before is { IsRefused: false } && ChecksumOf(_before.Tables) == _checksum && !IsNew;

    private IEnumerable<InstanceShape> Running =>
        _others.Select(static each => each.Shape).Where(static shape => !shape.IsRefused);

    public static bool IsRecorded(TableShape[] tables, Rows rows)
    {
        var checksum = ChecksumOf(tables);
        return Array.TrueForAll(tables, table => Catalog.In(rows, table.Name)?.HasState(checksum) == true);
    }

    /// <summary>What stops the rolling deployment of a version beside a released one, apart from their rows.</summary>
    public static List<string> ProblemsBeside(TableShape[] tables, TableShape[] released)
    {
        var alone = new UpkeepMembers("released", ["released"], [], static _ => false);
        var first = new Admission(Array.FindAll(released, static table => table.HasContract), Rows.Empty, alone);
        first.Decide();
        first.Records.AddRange(released.Select(static table => FormatRow(table.Name, table.Version)));
        var instance = new InstanceShape(released, [], 0);
        first.Records.Add((new(RowKey.Instances, alone.Self), ShapeJson.RowOf(instance)));
        // A version without the contract does not run beside its successor.
        var second = new Admission(tables, first.Result(), instance.HasContract ? alone with { Self = "next" } : alone);
        second.Decide();
        return second.Problems;
    }

    /// <summary>The state with the records.</summary>
    public Rows Result() => Records.Aggregate(rows, static (state, each) => state.With(each.Key, each.Row));

    public void Decide()
    {
        var isRunning = IsRunning;
        var isNew = IsNew;
        if (!isRunning && !Running.All(static shape => shape.HasContract))
        {
            Problems.Add(
                $"another member has last run a version without {nameof(ContractState)}. Stop all members that "
                + "still run it, and start each one with this version, or remove it. If all have started, wait for "
                + "the next check. An application that may not stop moves to the contract on Synod 0.5.0 first.");
            return;
        }
        foreach (var table in tables)
        {
            var agreed = AgreedWith(table, isRunning);
            if (agreed > 0)
            {
                Records.Add(FormatRow(table.Name, agreed));
            }
            if (!isRunning)
            {
                Problems.AddRange(Record(table, agreed, isNew).Distinct().Select(text => $"{table.Name}: {text}"));
            }
        }
        if (isNew)
        {
            RequireStoredTables();
            Problems.AddRange(_conversions.Problems);
        }
    }

    private static uint ChecksumOf(TableShape[] tables) => Crc32C.Of(ShapeJson.RowOf(tables).Json);

    private static (RowKey, Row) FormatRow(string table, int version) =>
        (new(RowKey.Formats, table), ShapeJson.RowOfNumber(version));

    private List<string> Record(TableShape table, int agreed, bool isNew)
    {
        var written = WrittenVersionOf(table);
        if (table.Version < written)
        {
            return [$"a newer version of the application has changed its format. {RowFormat.NoWayBack}"];
        }
        var catalog = Catalog.In(rows, table.Name);
        var earlier = EarlierShapesOf(table);
        var shapes = earlier.ConvertAll(static each => each.Shape);
        var move = new ContractMove(table, shapes, catalog is null && HasUndescribedRows(table));
        var isMove = earlier.Count > 0 || (catalog is null && RowsOf(table).Any());
        IsMove |= isMove;
        var movedSince = catalog?.MovedSince ?? earlier.Min(static each => (ulong?)each.Stamp);
        catalog = isMove ? move.Into(catalog, written) with { MovedSince = movedSince } : catalog;
        catalog ??= Catalog.Begin(table).UpTo(agreed);
        List<TableShape> running = [.. Running.Select(shape => shape.Find(table.Name)).OfType<TableShape>()];
        var change = new CatalogChange(isMove ? move.WithCertainDefaults() : table, running, agreed);
        if (isNew || !catalog.HasState(_checksum))
        {
            // A rollback has withdrawn the upgrades that neither rows nor members have.
            var kept = running.Select(static other => other.Version).Append(written).Max();
            catalog = catalog.UpTo(kept);
            _conversions.Add(table, catalog);
            catalog = change.Extend(catalog, new(_checksum, table.Version, table.Checksum));
        }
        else
        {
            change.Return(catalog);
        }
        Records.AddRange(catalog.RowsFor(table.Name));
        return [.. move.Problems, .. change.Problems];
    }

    /// <summary>The newest format that rows can have.</summary>
    private int WrittenVersionOf(TableShape table) => Math.Max(
        rows.Find(new(RowKey.Formats, table.Name)) is { } agreed ? (int)ShapeJson.ReadNumber(agreed) : 0,
        table.CellName is null ? rows.Of(table.Name).UpgradesMax : RowsOf(table).Sum(static r => (int)r.Upgrades));

    /// <summary>A member without a row can have any version, and one that is refused will get another.</summary>
    private int AgreedWith(TableShape table, bool isRunning)
    {
        var isUnused = !table.IsOfAnswers && !RowsOf(table).Any() && rows.Find(Catalog.KeyOf(table.Name)) is null;
        if ((isUnused || rows.Tables.IsEmpty) && !Running.Any(shape => shape.Find(table.Name) is not null))
        {
            return Math.Max(WrittenVersionOf(table), table.Version);
        }
        // A member that was refused with this version counts only if this one now passes the same checks.
        var known = _others.FindAll(
            each => !each.Shape.IsRefused || (!isRunning && ChecksumOf(each.Shape.Tables) == _checksum));
        if (members.All.Except(known.Select(static each => each.Member)).Any(member => member != members.Self))
        {
            return WrittenVersionOf(table);
        }
        // A version that does not declare the upgrades of an answer still reads it.
        var versions = known.Select(each => each.Shape.Find(table.Name)?.Version ?? (table.IsOfAnswers ? 0 : null));
        return Math.Max(WrittenVersionOf(table), versions.Append(table.Version).Min()!.Value);
    }

    /// <summary>The shapes without the contract that the catalog may lack, the oldest one first.</summary>
    private List<(TableShape Shape, ulong Stamp)> EarlierShapesOf(TableShape table)
    {
        var since = rows.StampOf(Catalog.KeyOf(table.Name));
        var stored = TableShape.StampedIn(rows, table.Name).Where(each => each.Stamp > since)
            .OrderBy(static each => (each.Shape.HasRoles, each.Stamp));
        var announced =
            from member in _others.Select(static each => each.Member).Prepend(members.Self)
            from shape in InstanceShape.Of(member, rows)?.Admitted ?? []
            where shape.Name == table.Name && !shape.HasContract
            select (shape, rows.StampOf(new(RowKey.Instances, member)));
        return [.. stored, .. announced];
    }

    private bool HasUndescribedRows(TableShape table)
    {
        var first = TableShape.StampedIn(rows, table.Name).Min(static each => (ulong?)each.Stamp) ?? ulong.MaxValue;
        return RowsOf(table).Any(row => row.Stamp < first);
    }

    private IEnumerable<Row> RowsOf(TableShape table) => table.CellName is { } cell
        ? new[] { rows.Find(new(RowKey.Cells, cell)) }.OfType<Row>()
        : rows.Of(table.Name).Between(null, null).Select(static entry => entry.Row);

    /// <summary>Otherwise a renamed table would be empty, and a renamed counter would begin again.</summary>
    private void RequireStoredTables()
    {
        var stored = rows.Tables.Where(static each => each.Key[0] != RowKey.Reserved && each.Value.Rows.Count > 0)
            .Select(static each => each.Key)
            .Concat(rows.Of(RowKey.Cells).Keys.Select(static cell => $"{RowKey.Cells}/{cell}"));
        Problems.AddRange(stored.Except(tables.Select(static table => table.Name)).Select(static name =>
            $"{name}: it has data, but no property of the state declares it. Keep it until a command has removed its "
            + "rows, or has called Reset on the cell."));
    }
}
