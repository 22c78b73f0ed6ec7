using Synod.Contracts.Typed;
using Synod.TypedState.Indexes;

namespace Synod.TypedState.Replication;

/// <summary>The rows of one table with its indexes. It is immutable.</summary>
/// <param name="Rows">The rows.</param>
/// <param name="RowsBytes">Their memory.</param>
/// <param name="Indexes">Each has one entry for each row.</param>
internal sealed record StoredTable(RowTree Rows, long RowsBytes, StoredIndex[] Indexes)
{
    /// <summary>A place in a tree and the header of its key, in a process with 64 bits.</summary>
    private const int EntryBytes = 24 + 26;

    /// <summary>A <see cref="Row"/> and the header of its array.</summary>
    private const int ValueBytes = 40 + 28;

    public static StoredTable Empty { get; } = new(RowTree.Empty, 0, []);

    public bool IsEmpty => Rows.Count == 0 && Indexes.Length == 0;

    public long Bytes => RowsBytes + Indexes.Sum(static index => index.Bytes);

    public static long BytesOf(string key) => EntryBytes + (sizeof(char) * key.Length);

    public static long BytesOf(string key, Row? row) => row is null ? 0 : BytesOf(key) + ValueBytes + row.Json.Length;

    /// <param name="sorted">Rows with ascending keys.</param>
    public static StoredTable Of(List<(string Key, Row Row)> sorted) =>
        new(RowTree.Of(sorted), sorted.Sum(static entry => BytesOf(entry.Key, entry.Row)), []);

    public StoredIndex? IndexOf(string name) => Array.Find(Indexes, index => index.Definition.Name == name);

    public StoredTable With(string key, Row? row)
    {
        var old = Rows.Find(key);
        return new(
            Rows.With(key, row), RowsBytes + BytesOf(key, row) - BytesOf(key, old),
            Indexes.Length == 0 ? Indexes : Array.ConvertAll(Indexes, index => index.With(key, old, row)));
    }

    public StoredTable WithIndex(IndexDefinition definition, bool exists, PreparedIndexes? prepared = null)
    {
        var others = Indexes.Where(index => index.Definition.Name != definition.Name);
        return this with
        {
            Indexes = exists
                ? [.. others, prepared?.Build(definition, Rows) ?? StoredIndex.Of(definition, Rows)]
                : [.. others],
        };
    }

    public UniqueIndexException? ViolationBy(string key) =>
        Array.Exists(Indexes, static index => index.Definition.Kind == IndexKind.Unique) && Rows.Find(key) is { } row
            ? Indexes.Select(index => index.FindViolation((key, row))).FirstOrDefault(static found => found is not null)
            : null;
}

/// <summary>An index, as every replica derives it from the rows. It is in no snapshot and no checksum.</summary>
/// <param name="Definition">What it orders the rows by.</param>
/// <param name="Entries">Each row under its indexed values, followed by its key.</param>
/// <param name="Bytes">The memory of the entries.</param>
internal sealed record StoredIndex(IndexDefinition Definition, RowTree Entries, long Bytes)
{
    public static StoredIndex Of(IndexDefinition definition, RowTree rows)
    {
        List<(string Key, Row Row)> entries =
            [.. rows.Between(null, null).Select(entry => (definition.EntryOf(entry.Key, entry.Row), entry.Row))];
        entries.Sort(static (one, other) => string.CompareOrdinal(one.Key, other.Key));
        return new(definition, RowTree.Of(entries), entries.Sum(static entry => StoredTable.BytesOf(entry.Key)));
    }

    public StoredIndex With(string key, Row? old, Row? row)
    {
        var (entries, bytes) = (Entries, Bytes);
        var after = row is null ? null : Definition.EntryOf(key, row);
        if (old is not null && Definition.EntryOf(key, old) is var before)
        {
            entries = before == after ? entries : entries.With(before, null);
            bytes -= StoredTable.BytesOf(before);
        }
        return after is null
            ? new(Definition, entries, bytes)
            : new(Definition, entries.With(after, row), bytes + StoredTable.BytesOf(after));
    }

    /// <summary>Two rows with equal values in a unique index. As in SQL, a null equals nothing.</summary>
    /// <param name="written">One of the two; null to search the whole index.</param>
    public UniqueIndexException? FindViolation((string Key, Row Row)? written)
    {
        if (Definition.Kind != IndexKind.Unique)
        {
            return null;
        }
        var prefix = written is null ? "" : Definition.ValuesOf(written.Value.Row);
        var last = (Values: "", Key: "");
        foreach (var (entry, _) in IndexValue.HasNull(prefix) ? [] : Entries.Between(prefix, RowSpan.After(prefix)))
        {
            var key = Definition.KeyOf(entry);
            var values = entry[..^key.Length];
            if (values == last.Values && !IndexValue.HasNull(values))
            {
                var (own, holder) = last.Key == written?.Key ? (last.Key, key) : (key, last.Key);
                return new UniqueIndexException(Definition.Table, own, holder, Definition.Properties);
            }
            last = (values, key);
        }
        return null;
    }
}
