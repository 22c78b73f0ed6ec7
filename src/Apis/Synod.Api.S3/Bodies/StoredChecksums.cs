using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Bodies;

/// <summary>The checksums among the stored headers of a version.</summary>
internal static class StoredChecksums
{
    public const string AlgorithmHeader = Checksum.Prefix + "algorithm";
    public const string TypeHeader = Checksum.Prefix + "type";
    public const string Composite = "COMPOSITE";
    public const string Full = "FULL_OBJECT";

    /// <summary>All versions of a key share one register, so the checksums of more parts are not kept.</summary>
    public const int PartsMax = 256;

    public const string PartsHeader = Checksum.Prefix + "parts";

    public static bool IsAbout(Field header) => header.Name.StartsWith(Checksum.Prefix, StringComparison.Ordinal);

    public static Field? Of(ObjectVersion version) => version.Headers
        .Where(static header => Checksum.IsHeader(header.Name) && header.Name != PartsHeader)
        .Select(static header => (Field?)header).FirstOrDefault();

    /// <summary>A composite checksum ends with the number of parts, after a hyphen.</summary>
    public static string TypeOf(Field checksum) =>
        checksum.Value.Contains('-', StringComparison.Ordinal) ? Composite : Full;

    /// <summary>One for each part, or none.</summary>
    public static Field[] OfParts(ObjectVersion version) =>
        Of(version) is { } whole && Find(version, PartsHeader) is { } list
            ? [.. list.Split(',').Select(value => new Field(whole.Name, value))]
            : [];

    /// <summary>The checksum of the whole content, if it is stored or follows from the CRCs of the parts.</summary>
    public static Field? OfContent(ObjectVersion version)
    {
        if (Of(version) is not { } stored || TypeOf(stored) == Full)
        {
            return Of(version);
        }
        using var checksum = new Checksum(stored.Name);
        var parts = OfParts(version);
        if (checksum.Crc is not { } crc || parts.Length != version.Extents.Count)
        {
            return null;
        }
        var whole = 0UL;
        foreach (var (part, extent) in parts.Zip(version.Extents))
        {
            whole = crc.Combine(whole, Convert.FromBase64String(part.Value), extent.Size);
        }
        return stored with { Value = Convert.ToBase64String(crc.ToBytes(whole)) };
    }

    public static Field[] ToHeaders(IReadOnlyList<string> ofParts) =>
        ofParts.Count <= PartsMax ? [new(PartsHeader, string.Join(',', ofParts))] : [];

    public static string? Find(ObjectVersion? version, string name) =>
        version?.Headers.FirstOrDefault(header => header.Name == name).Value;
}
