using System.Globalization;
using System.Text;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>The state of a grain, or a reminder, as it was read.</summary>
/// <remarks>
/// The value of its key is <c>v1 </c>, a random id of the write in 32 hexadecimal digits, a line feed, and the content.
/// A value that ends after the id is a placeholder, which counts as no record.
/// </remarks>
internal sealed record StoredRecord(string ETag, ReadOnlyMemory<byte> Content)
{
    private const int HeaderBytes = 3 + 32;

    private static ReadOnlySpan<byte> Version => "v1 "u8;

    public static byte[] NewPlaceholder() => [.. Version, .. Encoding.ASCII.GetBytes($"{Guid.NewGuid():N}")];

    public static byte[] NewValue(ReadOnlySpan<byte> content) => [.. NewPlaceholder(), (byte)'\n', .. content];

    public static string ETagOf(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    /// <summary>Null for a text that is no ETag of a record.</summary>
    public static long? RevisionOf(string etag) =>
        long.TryParse(etag, CultureInfo.InvariantCulture, out var revision) && revision > 0 ? revision : null;

    /// <summary>Null for a missing key or a placeholder.</summary>
    /// <exception cref="OrleansException">The value has another format.</exception>
    public static StoredRecord? Of(KeyEntry? entry)
    {
        if (entry is null)
        {
            return null;
        }
        var value = entry.Value.Bytes;
        if (value.Length < HeaderBytes || !value.Span.StartsWith(Version))
        {
            throw new OrleansException(
                $"The key {entry.Key} has an unknown format. Another program or a later release has written it.");
        }
        return value.Length == HeaderBytes ? null : new(ETagOf(entry.Revision), value[(HeaderBytes + 1)..]);
    }
}
