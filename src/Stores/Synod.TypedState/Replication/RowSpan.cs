using Synod.Contracts.Messages;
using Synod.TypedState.Indexes;

namespace Synod.TypedState.Replication;

/// <summary>A range of keys in a table, or of entries in one of its indexes.</summary>
/// <param name="Table">The table.</param>
/// <param name="Index">The <see cref="IndexDefinition.Name"/>, or null.</param>
/// <param name="From">The first key; null for no bound.</param>
/// <param name="To">The key after the last one; null for no bound.</param>
internal readonly record struct RowSpan(string Table, string? Index = null, string? From = null, string? To = null)
{
    public int Bytes => (4 * sizeof(uint))
        + (sizeof(char) * (Table.Length + (Index?.Length ?? 0) + (From?.Length ?? 0) + (To?.Length ?? 0)));

    /// <summary>The first text after all that have the prefix; null if there is none.</summary>
    public static string? After(string prefix) =>
        prefix.TrimEnd(char.MaxValue) is [.. var start, var last] ? start + (char)(last + 1) : null;

    public static RowSpan Read(ref ByteReader reader) =>
        new(ReadText(ref reader) ?? "", ReadText(ref reader), ReadText(ref reader), ReadText(ref reader));

    public bool Contains(string key) =>
        string.CompareOrdinal(key, From) >= 0 && (To is null || string.CompareOrdinal(key, To) < 0);

    /// <summary>The part that an enumeration reaches after a key. A key outside the span does not widen it.</summary>
    public RowSpan Beyond(string key, bool isDescending)
    {
        if (isDescending)
        {
            return To is null || string.CompareOrdinal(key, To) < 0 ? this with { To = key } : this;
        }
        return string.CompareOrdinal(key, From) >= 0 ? this with { From = key + '\0' } : this;
    }

    /// <summary>The texts are UTF-16, because a bound can end with half a surrogate pair.</summary>
    public void Write(ByteWriter into)
    {
        foreach (var text in (ReadOnlySpan<string?>)[Table, Index, From, To])
        {
            into.U32(text is null ? 0 : (uint)text.Length + 1);
            foreach (var unit in text ?? "")
            {
                into.U8(unchecked((byte)unit));
                into.U8((byte)(unit >> 8));
            }
        }
    }

    private static string? ReadText(ref ByteReader reader)
    {
        var length = reader.U32();
        List<char> units = [];
        while (units.Count + 1 < length && !reader.IsBad)
        {
            units.Add((char)(reader.U8() | (reader.U8() << 8)));
        }
        return length == 0 ? null : new string([.. units]);
    }
}
