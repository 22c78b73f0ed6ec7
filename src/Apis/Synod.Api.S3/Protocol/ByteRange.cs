namespace Synod.Api.S3.Protocol;

internal readonly record struct ByteRange(long Start, long Length)
{
    private const string Unit = "bytes=";

    public long End => Start + Length;

    /// <summary>Returns null for a header that is not one range. HTTP then sends the whole content.</summary>
    public static ByteRange? Parse(string? header, long size)
    {
        var range = Bounds(header) switch
        {
            (null, { } suffix) => new ByteRange(Math.Max(0, size - suffix), Math.Min(size, suffix)),
            ({ } first, var last) when !(last < first) => new(first, Math.Min(last ?? size, size - 1) - first + 1),
            _ => default(ByteRange?),
        };
        return range is { Length: <= 0 } ? throw Outside(header, size) : range;
    }

    /// <summary>The range of a copy needs both ends, inside the source.</summary>
    public static ByteRange ParseExact(string header, long size) =>
        Bounds(header) is not ({ } first, { } last) || last < first
            ? throw S3Exception.Argument("The range of a copy has the form bytes=first-last.")
            : last < size ? new(first, last - first + 1) : throw Outside(header, size);

    /// <summary>Clients that begin every download with a range recognize an empty object by this size.</summary>
    private static S3Exception Outside(string? header, long size) =>
        new(416, "InvalidRange", $"The object has only {size} bytes.")
        {
            Details = [new("RangeRequested", header), new("ActualObjectSize", size)],
            ContentRange = $"bytes */{size}",
        };

    private static (long? First, long? Last) Bounds(string? header) =>
        header?.StartsWith(Unit, StringComparison.Ordinal) == true && header[Unit.Length..].Split('-') is [var a, var b]
        && (a + b).All(char.IsAsciiDigit)
            ? (S3Call.Number(a), S3Call.Number(b))
            : default;
}
