using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Synod.Paxos;

namespace Synod.Contracts.Typed;

/// <summary>A part of a <see cref="RowRange{T}"/>.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Rows">The rows with their keys.</param>
/// <param name="Next">The cursor of the next page, which fits into a URL; null after the last page.</param>
public sealed record RangePage<T>(IReadOnlyList<KeyValuePair<string, T>> Rows, string? Next);

/// <summary>A cursor has the last entry of its page, after a checksum that also covers the order of the rows.</summary>
/// <param name="order">Names the table, the index and the direction.</param>
internal readonly struct PageCursors(string order)
{
    public string After(string entry)
    {
        byte[] bytes = [0, 0, 0, 0, .. Encoding.UTF8.GetBytes(entry)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Of(Encoding.UTF8.GetBytes($"{order}\0{entry}")));
        return Base64Url.EncodeToString(bytes);
    }

    /// <exception cref="ArgumentException">The cursor is damaged, or belongs to another order.</exception>
    public string EntryOf(string cursor) => Base64Url.IsValid(cursor, out var length) && length >= sizeof(uint)
        && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor).AsSpan(sizeof(uint))) is var entry
        && After(entry) == cursor
            ? entry
            : throw new ArgumentException(
                "The cursor is not the Next of a page with this table, index and direction.", nameof(cursor));
}
