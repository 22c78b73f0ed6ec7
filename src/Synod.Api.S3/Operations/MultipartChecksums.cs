using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// Verifies the checksums in the completion of a multipart upload: those of the listed parts, and that of the object.
/// A part is read again only if its upload has not verified the listed checksum.
/// </summary>
internal sealed class MultipartChecksums(S3Call call, ObjectKey key, XElement request)
{
    private readonly string? _header = call.Http.Request.Headers.Keys.FirstOrDefault(Checksum.IsHeader);

    public bool AreStated => _header is not null || request.All("Part").SelectMany(ListedIn).Any();

    /// <summary>Stands for a checksum in the metadata, which has no room for 10,000 whole ones.</summary>
    public static ulong FingerprintOf(Field checksum) => BinaryPrimitives.ReadUInt64LittleEndian(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{checksum.Name}:{checksum.Value}")));

    /// <summary>Returns the checksum of the whole content as a header, if the client has stated one.</summary>
    /// <param name="parts">The parts that the request lists, in its order.</param>
    public async Task<IReadOnlyList<Field>> VerifyAsync(IReadOnlyList<Part> parts)
    {
        using var composite = _header is null ? null : new Checksum(_header);
        var whole = 0UL;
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
                whole = composite.Crc?.Combine(whole, bytes, part.Extent.Size) ?? 0;
            }
        }
        return composite is null ? [] : Compare(composite, whole, parts.Count);
    }

    private static IEnumerable<Field> ListedIn(XElement part) => part.Elements()
        .Where(static element => element.Value.Length > 0
            && element.Name.LocalName.StartsWith(Checksum.ElementPrefix, StringComparison.Ordinal))
        .Select(static element => new Field(
            Checksum.Prefix + element.Name.LocalName[Checksum.ElementPrefix.Length..].ToLowerInvariant(),
            element.Value));

    /// <summary>
    /// A composite checksum is that of the parts' checksums. Only a CRC can cover the content itself.
    /// </summary>
    private Field[] Compare(Checksum composite, ulong whole, int count)
    {
        var (stated, type) = (call.Header(composite.Header), call.Header(Checksum.Prefix + "type"));
        if (type is null or "FULL_OBJECT" && composite.Crc is { } crc
            && stated == Convert.ToBase64String(crc.ToBytes(whole)))
        {
            return [new Field(composite.Header, stated)];
        }
        var ofParts = composite.ToBase64();
        return type is null or "COMPOSITE"
            && (stated == ofParts || stated == string.Create(CultureInfo.InvariantCulture, $"{ofParts}-{count}"))
            ? []
            : throw new S3Exception(400, "BadDigest", "The object does not match its checksum. Only a CRC can have the "
                + "type FULL_OBJECT; a COMPOSITE checksum is that of the checksums of the parts.");
    }

    private async Task<string> CalculateAsync(string header, Part part)
    {
        using var checksum = new Checksum(header);
        await call.ReserveAsync(part.Extent.Size);
        var version = new ObjectVersion(ObjectVersion.NullId, part.Modified) { Extents = [part.Extent] };
        using var content = new StoredContent(call.Store, key, version, new ByteRange(0, part.Extent.Size));
        while (await content.NextAsync(ChunkId.ContentBytesMax) is { IsEmpty: false } piece)
        {
            call.Http.RequestAborted.ThrowIfCancellationRequested();
            checksum.Append(piece.Span);
        }
        return checksum.ToBase64();
    }
}
