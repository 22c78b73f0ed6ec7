using System.Collections.Immutable;
using System.Text;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Replication;

/// <summary>The place of one value.</summary>
internal readonly record struct RowKey(string Table, string Key) : IComparable<RowKey>
{
    public const char Reserved = '$';
    public const string Cells = "$cells";

    /// <summary>The answers of commands with a request id.</summary>
    public const string Answers = "$answers";

    /// <summary>
    /// Begins the names of the tables in which versions without the contract have stored the members of enums. A key
    /// is a number of upgrades and a path, and a row looks like <c>{"0":"New","1":"Paid|Settled"}</c>.
    /// </summary>
    public const string Enums = "$enums/";

    /// <summary>The <see cref="IndexDefinition"/> of each index that the replicas keep.</summary>
    public const string Indexes = "$indexes";

    /// <summary>Each <see cref="TableShape"/> in which a version without the contract has written.</summary>
    public const string Shapes = "$shapes";

    /// <summary>The <see cref="Catalog"/> of each table of a <see cref="ContractState"/>.</summary>
    public const string Catalogs = "$catalogs";

    /// <summary>The <see cref="Catalog.Formats"/>.</summary>
    public const string Layouts = "$layouts";

    /// <summary>The <see cref="InstanceShape"/> of each member.</summary>
    public const string Instances = "$instances";

    /// <summary>For each <see cref="RowFormat"/>, the number of upgrades that all members have had.</summary>
    public const string Formats = "$formats";

    /// <summary>The time that each voter has reported for the expiry of rows.</summary>
    public const string Clocks = "$clocks";

    /// <summary>The <see cref="IdClock"/>.</summary>
    public const string Ticks = "$ticks";

    /// <summary>The rows of the <see cref="Fence"/>.</summary>
    public const string Fences = "$fences";

    /// <summary>Names the <see cref="IdTable"/> in snapshots and metrics. It has no rows.</summary>
    public const string Ids = "$ids";

    /// <summary>It throws at half a surrogate pair. Otherwise two keys could have the same bytes.</summary>
    private static readonly UTF8Encoding s_text = new(false, throwOnInvalidBytes: true);

    public int Bytes => (2 * sizeof(uint)) + s_text.GetByteCount(Table) + s_text.GetByteCount(Key);

    public uint Checksum => Crc32C.Of(s_text.GetBytes(Key), Crc32C.Of(s_text.GetBytes(Table)) + 1);

    /// <summary>False for the rows in which Synod keeps what it knows about the state.</summary>
    public bool IsOfApplication => Table is Cells or not [Reserved, ..];

    public static RowKey Read(ref ByteReader reader) =>
        new(Encoding.UTF8.GetString(reader.Bytes().Span), Encoding.UTF8.GetString(reader.Bytes().Span));

    public void Write(ByteWriter into)
    {
        foreach (var text in (ReadOnlySpan<string>)[Table, Key])
        {
            var length = s_text.GetByteCount(text);
            into.U32((uint)length);
            s_text.GetBytes(text, into.Take(length));
        }
    }

    public int CompareTo(RowKey other) =>
        Table == other.Table ? string.CompareOrdinal(Key, other.Key) : string.CompareOrdinal(Table, other.Table);

    public override string ToString() => Table == Cells ? Key : $"{Table}[{Key}]";
}

/// <summary>One stored value.</summary>
/// <param name="Json">The value. The array never changes.</param>
/// <param name="Upgrades">
/// The number of upgrades that its writer had: the version of its format. A kept answer has the
/// checksum of its enums here, or 0 if it needs none or is of format 5.
/// </param>
/// <param name="Stamp">The revision that wrote it; 0 until it is committed.</param>
internal sealed record Row(byte[] Json, uint Upgrades, ulong Stamp = 0)
{
    public int Bytes => (2 * sizeof(uint)) + Json.Length;

    public static Row Read(ref ByteReader reader) => new(reader.Bytes().ToArray(), reader.U32());

    public void Write(ByteWriter into)
    {
        into.Bytes(Json);
        into.U32(Upgrades);
    }
}

/// <summary>All values of a typed state. It is immutable, so snapshots, reads and commands need no copy.</summary>
/// <param name="Tables">The tables that have rows or indexes.</param>
/// <param name="Revision">The number of transactions that have written.</param>
/// <param name="Bytes">The memory of the application's tables and cells, with their indexes.</param>
internal sealed record Rows(ImmutableSortedDictionary<string, StoredTable> Tables, ulong Revision, long Bytes)
{
    public static Rows Empty { get; } =
        new(ImmutableSortedDictionary.Create<string, StoredTable>(StringComparer.Ordinal), 0, 0);

    /// <summary>Null until the first id of format 9. It is the only part that later transactions change.</summary>
    public IdTable? Ids { get; init; }

    public bool HasIndexes => Tables.ContainsKey(RowKey.Indexes);

    public StoredTable TableOf(string table) => Tables.GetValueOrDefault(table, StoredTable.Empty);

    public RowTree Of(string table) => TableOf(table).Rows;

    /// <summary>The tree that has a span; null if its index does not exist.</summary>
    public RowTree? Of(RowSpan span) =>
        span.Index is null ? Of(span.Table) : TableOf(span.Table).IndexOf(span.Index)?.Entries;

    public Row? Find(RowKey key) => Of(key.Table).Find(key.Key);

    public ulong StampOf(RowKey key) => Find(key)?.Stamp ?? 0;

    public RangeSummary? SummaryOf(RowSpan span) => Of(span)?.SummaryOf(span.From, span.To);

    /// <summary>Sets a row, or removes it if it is null. The indexes follow, whatever the writer knows.</summary>
    public Rows With(RowKey key, Row? row, PreparedIndexes? prepared = null)
    {
        var rows = With(key.Table, TableOf(key.Table).With(key.Key, row));
        return key.Table == RowKey.Indexes ? rows.WithIndex(Find(key), false).WithIndex(row, true, prepared) : rows;
    }

    public Rows With(string name, StoredTable table) => this with
    {
        Tables = table.IsEmpty ? Tables.Remove(name) : Tables.SetItem(name, table),
        Bytes = new RowKey(name, "").IsOfApplication ? Bytes + table.Bytes - TableOf(name).Bytes : Bytes,
    };

    /// <summary>Builds or drops the index that a row of <see cref="RowKey.Indexes"/> defines.</summary>
    public Rows WithIndex(Row? definition, bool exists, PreparedIndexes? prepared = null) => definition is not null
        && ShapeJson.Read<IndexDefinition>(definition) is var index
            ? With(index.Table, TableOf(index.Table).WithIndex(index, exists, prepared))
            : this;

    /// <summary>The unique index that a written row or a new index violates; null if there is none.</summary>
    public UniqueIndexException? ViolationBy(RowKey written)
    {
        if (written.Table != RowKey.Indexes)
        {
            return TableOf(written.Table).ViolationBy(written.Key);
        }
        return Find(written) is { } row && ShapeJson.Read<IndexDefinition>(row) is var index
            ? TableOf(index.Table).IndexOf(index.Name)!.FindViolation(null)
            : null;
    }

    public IEnumerable<(RowKey Key, Row Row)> All() => Tables.SelectMany(static table =>
        table.Value.Rows.Between(null, null).Select(entry => (new RowKey(table.Key, entry.Key), entry.Row)));
}
