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

    public static Field[] ToHeaders(IReadOnlyList<string> ofParts) =>
        ofParts.Count <= PartsMax ? [new(PartsHeader, string.Join(',', ofParts))] : [];

    public static string? Find(ObjectVersion? version, string name) =>
        version?.Headers.FirstOrDefault(header => header.Name == name).Value;
}
