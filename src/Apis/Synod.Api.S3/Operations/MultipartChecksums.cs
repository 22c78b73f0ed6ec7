using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// Verifies the checksums in the completion of a multipart upload: those of the listed parts, and that of the object.
/// A part is read again only if its upload has not verified the listed checksum.
/// </summary>
internal sealed class MultipartChecksums(S3Call call, ObjectKey key, XElement request, ObjectVersion? draft)
{
    private readonly string? _header =
        call.Http.Request.Headers.Keys.FirstOrDefault(Checksum.IsHeader)?.ToLowerInvariant() ?? ChosenFor(draft);

    public bool AreNeeded => _header is not null || request.All("Part").SelectMany(ListedIn).Any();

    /// <summary>The headers with which a new upload chooses the checksum of its object.</summary>
    public static List<Field> ReadChoice(S3Call call)
    {
        using var checksum = Checksum.Requested(call);
        var algorithm = new Field(
            StoredChecksums.AlgorithmHeader, call.Header(StoredChecksums.AlgorithmHeader)?.ToUpperInvariant() ?? "");
        return (checksum, call.Header(StoredChecksums.TypeHeader)) switch
        {
            (null, null or "") => [],
            (not null, null or "") => [algorithm],
            (not null, StoredChecksums.Composite) when checksum.Crc == Crc.Crc64Nvme => throw NoComposite(),
            ({ Crc: not null }, StoredChecksums.Full) or (not null, StoredChecksums.Composite) =>
                [algorithm, new(StoredChecksums.TypeHeader, call.Header(StoredChecksums.TypeHeader)!)],
            _ => throw S3Exception.Request("The type of a checksum is COMPOSITE, or FULL_OBJECT for a CRC."),
        };
    }

    /// <summary>The header of the checksum that an upload has chosen, or null.</summary>
    public static string? ChosenFor(ObjectVersion? draft) =>
        StoredChecksums.Find(draft, StoredChecksums.AlgorithmHeader) is { } algorithm
            ? Checksum.Prefix + algorithm.ToLowerInvariant()
            : null;

    /// <summary>The type of the checksum that an upload has chosen, or null.</summary>
    public static string? TypeFor(ObjectVersion draft) => ChosenFor(draft) is not { } header ? null
        : StoredChecksums.Find(draft, StoredChecksums.TypeHeader)
            ?? (header == Checksum.Prefix + "crc64nvme" ? StoredChecksums.Full : StoredChecksums.Composite);

    public static XElement[] Describe(ObjectVersion draft) =>
        ChosenFor(draft) is { } header ? Xml.ChecksumKind(header, TypeFor(draft)!) : [];

    /// <summary>Stands for a checksum in the metadata, which has no room for 10,000 whole ones.</summary>
    public static ulong FingerprintOf(Field checksum) => BinaryPrimitives.ReadUInt64LittleEndian(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{checksum.Name}:{checksum.Value}")));

    /// <summary>Returns the checksums of the object and its parts as headers, if the client wants them.</summary>
    /// <param name="parts">The parts that the request lists, in its order.</param>
    public async Task<IReadOnlyList<Field>> VerifyAsync(IReadOnlyList<Part> parts)
    {
        using var composite = _header is null ? null : new Checksum(_header);
        var whole = 0UL;
        List<string> ofParts = [];
        foreach (var (part, element) in parts.Zip(request.All("Part")))
        {
            var listed = ListedIn(element).ToList();
            if (listed.Count > 1)
            {
                throw S3Exception.Request("A part can have only one checksum.");
            }
            if (listed is [var checksum] && part.ChecksumFingerprint != FingerprintOf(checksum)
                && checksum.Value != await CalculateAsync(checksum.Name, part))
            {
                throw new S3Exception(400, "InvalidPart", $"Part {part.Number} does not match its listed checksum.");
            }
            if (composite is not null)
            {
                var bytes = Convert.FromBase64String(listed is [var same] && same.Name == composite.Header
                    ? same.Value
                    : await CalculateAsync(composite.Header, part));
                composite.Append(bytes);
                ofParts.Add(Convert.ToBase64String(bytes));
                whole = composite.Crc?.Combine(whole, bytes, part.Extent.Size) ?? 0;
            }
        }
        return composite is null ? [] :
        [
            new Field(composite.Header, Choose(composite, whole, parts.Count)),
            .. StoredChecksums.ToHeaders(ofParts),
        ];
    }

    private static S3Exception NoComposite() =>
        S3Exception.Request("The checksum CRC64NVME has only the type FULL_OBJECT.");

    private static IEnumerable<Field> ListedIn(XElement part) => part.Elements()
        .Where(static element => element.Value.Length > 0
            && element.Name.LocalName.StartsWith(Checksum.ElementPrefix, StringComparison.Ordinal))
        .Select(static element => new Field(
            Checksum.Prefix + element.Name.LocalName[Checksum.ElementPrefix.Length..].ToLowerInvariant(),
            element.Value.Trim()));

    /// <summary>
    /// A composite checksum is that of the parts' checksums. Only a CRC can cover the content itself.
    /// </summary>
    private string Choose(Checksum composite, ulong whole, int count)
    {
        var stated = call.Header(composite.Header);
        var type = call.Header(StoredChecksums.TypeHeader) ?? StoredChecksums.Find(draft, StoredChecksums.TypeHeader)
            ?? (stated is not null || composite.Crc == Crc.Crc64Nvme ? null : StoredChecksums.Composite);
        if (type == StoredChecksums.Composite && composite.Crc == Crc.Crc64Nvme
            && StoredChecksums.Find(draft, StoredChecksums.TypeHeader) != type)
        {
            throw NoComposite();
        }
        if (type is null or StoredChecksums.Full && composite.Crc is { } crc
            && Convert.ToBase64String(crc.ToBytes(whole)) is var full && (stated ?? full) == full)
        {
            return full;
        }
        var ofParts = string.Create(CultureInfo.InvariantCulture, $"{composite.ToBase64()}-{count}");
        return type is null or StoredChecksums.Composite
            && ((stated ?? ofParts) == ofParts || stated == composite.ToBase64())
            ? ofParts
            : throw new S3Exception(400, "BadDigest", "The object does not match its checksum. Only a CRC can have the "
                + "type FULL_OBJECT; a COMPOSITE checksum is that of the checksums of the parts.");
    }

    private async Task<string> CalculateAsync(string header, Part part)
    {
        var version = new ObjectVersion(ObjectVersion.NullId, part.Modified) { Extents = [part.Extent] };
        using var content = new StoredContent(call, key, version, new ByteRange(0, part.Extent.Size));
        return (await content.CalculateAsync(header)).Value;
    }
}
