using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>A version of the application that the cluster has admitted.</summary>
/// <param name="State">The checksum of all its tables.</param>
/// <param name="Upgrades">The format of this table.</param>
/// <param name="Table">The checksum of the table's type.</param>
internal sealed record AdmittedVersion(uint State, int Upgrades, uint Table);

/// <summary>
/// What the cluster has recorded about a table of a <see cref="ContractState"/>. It is one row, and each format is a
/// further one. The names of the properties are stored.
/// </summary>
/// <param name="Upgrades">Those of the newest version.</param>
/// <param name="Versions">The versions that may run again, the newest one last.</param>
/// <param name="Key">See <see cref="TableShape"/>.</param>
/// <param name="FormatsChecksum">It makes this row change with its formats, because commands depend only on it.</param>
internal sealed record Catalog(
    UpgradeShape[] Upgrades, AdmittedVersion[] Versions, string? Key = null, uint FormatsChecksum = 0)
{
    /// <summary>A rollback to an older version counts as a new version.</summary>
    public const int VersionsMax = 256;

    /// <summary>
    /// For each number of upgrades, all that its rows can have, with the first default of each property. A format is
    /// empty if it had ended before the catalog began.
    /// </summary>
    [JsonIgnore]
    public ValueShape[][] Formats { get; init; } = [];

    /// <summary>
    /// The revision of the oldest version without the contract that the catalog has seen; null if there was none. The
    /// answers since then are checked like rows.
    /// </summary>
    public ulong? MovedSince { get; init; }

    public static RowKey KeyOf(string table) => new(RowKey.Catalogs, table);

    /// <summary>A catalog that knows only the upgrades and the key.</summary>
    public static Catalog Begin(TableShape table) =>
        new(table.Upgrades, [], table.Key) { Formats = [.. Enumerable.Repeat<ValueShape[]>([], table.Version + 1)] };

    public static Catalog? In(Rows rows, string table)
    {
        if (rows.Find(KeyOf(table)) is not { } head)
        {
            return null;
        }
        var catalog = ShapeJson.Read<Catalog>(head);
        var formats = Enumerable.Range(0, catalog.Upgrades.Length + 1).Select(each => rows.Find(KeyOf(table, each))!);
        return catalog with { Formats = [.. formats.Select(ShapeJson.Read<ValueShape[]>)] };
    }

    /// <summary>Whether the cluster has admitted a version with this type and these upgrades of the table.</summary>
    public static bool HasAdmitted(RowFormat format, StateJson json, Rows rows) =>
        In(rows, format.Name)?.HasTable((int)format.Version, json.PlainTypeOf(format.Type).Checksum) == true;

    /// <summary>All places of two versions of a format. A default that is recorded stays.</summary>
    public static ValueShape[] Merge(ValueShape[] recorded, ValueShape[] newer)
    {
        var defaults = recorded.ToLookup(static value => value.Path, static value => value.Default);
        var kept = newer.Select(each => each with { Default = defaults[each.Path].FirstOrDefault() ?? each.Default });
        return [.. kept.UnionBy(recorded, static value => value.Path)];
    }

    public bool HasTable(int upgrades, uint checksum) =>
        Array.Exists(Versions, version => version.Upgrades == upgrades && version.Table == checksum);

    /// <summary>Whether any object of any format has had a property with this name.</summary>
    public bool HasProperty(string name) =>
        Formats.SelectMany(static values => values).Any(value => RowPath.NameOf(value.Path) == name);

    public bool HasState(uint checksum) => Array.Exists(Versions, version => version.State == checksum);

    /// <summary>This catalog without the later upgrades, and without the versions that have them.</summary>
    public Catalog UpTo(int upgrades) => this with
    {
        Upgrades = [.. Upgrades.Take(upgrades)],
        Formats = [.. Formats.Take(upgrades + 1)],
        Versions = Array.FindAll(Versions, version => version.Upgrades <= upgrades),
    };

    public List<(RowKey Key, Row Row)> RowsFor(string table)
    {
        List<(RowKey Key, Row Row)> rows =
            [.. Formats.Select((values, version) => (KeyOf(table, version), ShapeJson.RowOf(values)))];
        var checksum = rows.Aggregate(0u, static (sum, format) => Crc32C.Of(format.Row.Json, sum));
        return [.. rows, (KeyOf(table), ShapeJson.RowOf(this with { FormatsChecksum = checksum }))];
    }

    private static RowKey KeyOf(string table, int version) =>
        new(RowKey.Layouts, FormattableString.Invariant($"{table}/{version}"));
}
