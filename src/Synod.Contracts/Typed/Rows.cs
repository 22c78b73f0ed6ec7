using System.Collections.Immutable;
using System.Text;
using Synod.Contracts.Messages;

namespace Synod.Contracts.Typed;

/// <summary>The place of one value.</summary>
internal readonly record struct RowKey(string Table, string Key) : IComparable<RowKey>
{
    public const char Reserved = '$';
    public const string Cells = "$cells";

    /// <summary>The answers of commands with a request id.</summary>
    public const string Answers = "$answers";

    /// <summary>Begins the names of the tables of <see cref="EnumNames"/>.</summary>
    public const string Enums = "$enums/";

    /// <summary>It throws at half a surrogate pair. Otherwise two keys could have the same bytes.</summary>
    private static readonly UTF8Encoding s_text = new(false, throwOnInvalidBytes: true);

    public int Bytes => (2 * sizeof(uint)) + s_text.GetByteCount(Table) + s_text.GetByteCount(Key);

    public uint Checksum => Crc32C.Of(s_text.GetBytes(Key), Crc32C.Of(s_text.GetBytes(Table)) + 1);

    public static RowKey Read(ref ByteReader reader) =>
        new(Encoding.UTF8.GetString(reader.Bytes().Span), Encoding.UTF8.GetString(reader.Bytes().Span));

    public void Write(ByteWriter into)
    {
        into.Bytes(s_text.GetBytes(Table));
        into.Bytes(s_text.GetBytes(Key));
    }

    public int CompareTo(RowKey other) =>
        Table == other.Table ? string.CompareOrdinal(Key, other.Key) : string.CompareOrdinal(Table, other.Table);

    public override string ToString() => Table == Cells ? Key : $"{Table}[{Key}]";
}

/// <summary>One stored value.</summary>
/// <param name="Json">The value. The array never changes.</param>
/// <param name="Upgrades">
/// The number of upgrades that its writer had: the version of its format. A kept answer has the
/// checksum of its enums here, or 0 if the release 0.2.0 has written it.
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
/// <param name="Tables">The tables that have rows.</param>
/// <param name="Revision">The number of transactions that have written.</param>
internal sealed record Rows(
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, Row>> Tables, ulong Revision)
{
    private static readonly ImmutableSortedDictionary<string, Row> s_noRows =
        ImmutableSortedDictionary.Create<string, Row>(StringComparer.Ordinal);

    public static Rows Empty { get; } = new(
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<string, Row>>(StringComparer.Ordinal), 0);

    public ImmutableSortedDictionary<string, Row> Of(string table) => Tables.GetValueOrDefault(table, s_noRows);

    public Row? Find(RowKey key) => Of(key.Table).GetValueOrDefault(key.Key);

    public ulong StampOf(RowKey key) => Find(key)?.Stamp ?? 0;

    /// <summary>Sets a row, or removes it if it is null.</summary>
    public Rows With(RowKey key, Row? row)
    {
        var table = row is null ? Of(key.Table).Remove(key.Key) : Of(key.Table).SetItem(key.Key, row);
        return this with { Tables = table.IsEmpty ? Tables.Remove(key.Table) : Tables.SetItem(key.Table, table) };
    }

    public IEnumerable<(RowKey Key, Row Row)> All() =>
        Tables.SelectMany(static table => table.Value.Select(row => (new RowKey(table.Key, row.Key), row.Value)));
}
