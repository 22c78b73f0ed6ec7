using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// The checksums of the parts of an open upload, for <c>ListParts</c>. A part has only a fingerprint of its checksum.
/// So a header of the draft lists the checksums, and a part finds its own by that fingerprint.
/// </summary>
internal static class PartChecksums
{
    /// <summary>Returns the checksums by their fingerprints.</summary>
    public static Dictionary<ulong, Field> Of(ObjectVersion draft) =>
        (StoredChecksums.Find(draft, StoredChecksums.PartsHeader) ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(static entry => RequestTarget.Split(entry, ':'))
            .Select(static entry => new Field(Checksum.Prefix + entry.Before, entry.After))
            .ToDictionary(MultipartChecksums.FingerprintOf);

    /// <summary>Adds the checksum of a new part, and drops those of replaced parts.</summary>
    public static Multipart With(Multipart upload, Field checksum)
    {
        var known = Of(upload.Draft);
        known[MultipartChecksums.FingerprintOf(checksum)] = checksum;
        var entries = upload.Parts.Select(static part => part.ChecksumFingerprint).Distinct().Where(known.ContainsKey)
            .Take(StoredChecksums.PartsMax)
            .Select(fingerprint => $"{known[fingerprint].Name[Checksum.Prefix.Length..]}:{known[fingerprint].Value}");
        Field[] headers =
        [
            .. upload.Draft.Headers.Where(static header => header.Name != StoredChecksums.PartsHeader),
            new(StoredChecksums.PartsHeader, string.Join(',', entries)),
        ];
        return upload with { Draft = upload.Draft with { Headers = headers } };
    }
}
