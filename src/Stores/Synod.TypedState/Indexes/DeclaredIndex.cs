using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Indexes;

/// <summary>
/// An index of this version of the application. The replicas index the stored JSON, but an upgrade or a changed type
/// can read another value from it. Such a row is a misfit. The index answers nothing while its table has one.
/// </summary>
internal sealed class DeclaredIndex
{
    private readonly StateJson _json;
    private readonly string[] _names;

    /// <summary>Any thread may replace it, also with that of an earlier state.</summary>
    private volatile Checked? _checked;

    /// <exception cref="StateFormatException">A property cannot be indexed.</exception>
    public DeclaredIndex(RowFormat format, IndexKind kind, string[] properties, StateJson json)
    {
        (Format, _names, _json) = (format, properties, json);
        Properties = Array.ConvertAll(properties, name => new IndexedProperty(format, name, json));
        Definition = new(format.Table, kind, Array.ConvertAll(Properties, static property => property.Column));
        CanChangeInPlace = Array.Exists(Properties, static property => property.CanChangeInPlace);
        if (kind == IndexKind.Expiry && (Properties[0].Type != typeof(DateTimeOffset)
            || Definition.Columns[0].Absent != IndexValue.Null))
        {
            throw new StateFormatException(
                $"{format.Type.Name}.{properties[0]} must be a DateTimeOffset for an ExpiryIndex. It must be "
                + "nullable or a parameter without a default, because otherwise a row that lacks it would expire "
                + "at once.");
        }
    }

    public RowFormat Format { get; }

    public IndexedProperty[] Properties { get; }

    public IndexDefinition Definition { get; }

    /// <inheritdoc cref="IndexedProperty.CanChangeInPlace"/>
    public bool CanChangeInPlace { get; }

    public string Title => $"the index of {Format.Name} on {Definition.Properties}";

    public bool Is(string table, IndexKind kind, string[] properties) =>
        table == Format.Table && kind == Definition.Kind && properties.AsSpan().SequenceEqual(_names);

    public bool ExistsIn(Rows rows) => rows.TableOf(Format.Table).IndexOf(Definition.Name) is not null;

    /// <summary>The entries, if they give the right answers.</summary>
    /// <exception cref="StateFormatException">They do not, or the index does not exist.</exception>
    public RowTree EntriesIn(Rows rows)
    {
        var index = rows.TableOf(Format.Table).IndexOf(Definition.Name) ?? throw new StateFormatException(
            rows.Of(Format.Table).UpgradesMax > Format.Version
                ? $"A newer version of the application has written {Format.Name}, and has dropped {Title}. "
                    + RowFormat.NoWayBack
                : $"The cluster has not built {Title} yet. The health check and the log have the reason.");
        return MisfitsIn(rows).FirstOrDefault() is { } misfit ? throw Refusal(misfit) : index.Entries;
    }

    /// <exception cref="StateFormatException">The row is a misfit.</exception>
    public string EntryOf(string key, Row row, Rows present) =>
        row.Upgrades == Format.Version || Fits(key, row, present)
            ? Definition.EntryOf(key, row)
            : throw Refusal(key);

    /// <summary>The keys of the misfits. Before the index exists, the rows of the own format are checked too.</summary>
    /// <exception cref="StateFormatException">A row cannot be read.</exception>
    public IEnumerable<string> MisfitsIn(Rows rows)
    {
        var table = rows.Of(Format.Table);
        if (!MayHaveMisfitsIn(rows))
        {
            _checked = null; // It would keep old rows in memory.
            return [];
        }
        var (known, misfits) = _checked ?? new(RowTree.Empty, RowTree.Empty);
        var trustsOwnFormat = ExistsIn(rows);
        var doubtful = table.Except(known).Where(entry => !trustsOwnFormat || entry.Row.Upgrades != Format.Version);
        foreach (var (key, row) in doubtful.Where(entry => !Fits(entry.Key, entry.Row, rows)))
        {
            misfits = misfits.With(key, row);
        }
        foreach (var (key, _) in misfits.Between(null, null).TakeWhile(entry => !IsPresent(entry)))
        {
            misfits = misfits.With(key, null);
        }
        _checked = new(table, misfits);
        return misfits.Between(null, null).Where(IsPresent).Select(static entry => entry.Key);

        bool IsPresent((string Key, Row Row) entry) => ReferenceEquals(table.Find(entry.Key), entry.Row);
    }

    /// <summary>Whether <see cref="MisfitsIn"/> must read rows.</summary>
    public bool MayHaveMisfitsIn(Rows rows) => !ExistsIn(rows) || rows.Of(Format.Table).UpgradesMax > Format.Version
        || !IsUnchangedSince(rows.Of(Format.Table).UpgradesMin);

    /// <summary>Takes the result of a caller that has read all rows of the table anyway.</summary>
    public void KeepMisfits(RowTree table, RowTree misfits) => _checked = new(table, misfits);

    /// <summary>Whether a misfit fits after this version has written it again.</summary>
    public bool CanRewriteIn(Rows rows) => IsUnchangedSince((int)Format.WrittenVersionIn(rows));

    /// <summary>Whether a member can write a misfit now. This version can, while it writes an older format.</summary>
    public bool MayGetMisfits(Rows rows) => !IsUnchangedSince((int)Format.WrittenVersionIn(rows))
        || InstanceShape.AllIn(rows).Any(each => each.Shape.Find(Format.Name) is { } shape && MayMisfit(shape));

    private bool Fits(string key, Row row, Rows rows)
    {
        var value = new RowCodec(rows, _json).ValueOf(new(Format.Table, key), row, Format);
        return Definition.ValuesOf(row) == Definition.ValuesOf(new(_json.Write(value, Format.Type), Format.Version));
    }

    private bool MayMisfit(TableShape other) => other.Version > Format.Version || !IsUnchangedSince(other.Version);

    private bool IsUnchangedSince(int version) =>
        Array.TrueForAll(Properties, property => property.IsUnchangedSince(version));

    private StateFormatException Refusal(string misfit) => new(
        $"{Format.Name}[{misfit}] is stored with another {Definition.Properties} than this version reads, so its "
        + "index cannot be used. The row is converted when all members of the cluster run this version.");

    /// <param name="Table">Rows that were checked.</param>
    /// <param name="Misfits">Their misfits, and some earlier ones.</param>
    private sealed record Checked(RowTree Table, RowTree Misfits);
}
