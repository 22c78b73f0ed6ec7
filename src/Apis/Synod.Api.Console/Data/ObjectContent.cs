using Microsoft.AspNetCore.Http;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.Console.Data;

/// <summary>The current version of an S3 object. <see cref="Start"/> is its first chunk of up to 2 MiB.</summary>
internal sealed record ObjectContent(
    ReadOnlyMemory<byte> Start, long Bytes, DateTimeOffset Time, string ETag, string? ContentType)
{
    /// <summary>Answers a request for <c>BUCKET/KEY</c>.</summary>
    /// <exception cref="BlobException">The object cannot be read now.</exception>
    public static async Task ServeAsync(HttpContext http, BlobNode node, string path)
    {
        var content = await ReadAsync(node, path).ConfigureAwait(false);
        await (content is null
            ? Answers.Error(http, StatusCodes.Status404NotFound, $"There is no object {path}.")
            : Answers.Json(http, content)).ConfigureAwait(false);
    }

    private static async Task<ObjectContent?> ReadAsync(BlobNode node, string path)
    {
        if (path.Split('/', 2) is not [var bucketName, { Length: > 0 } name]
            || await node.Catalog.ReadBucketAsync(bucketName).ConfigureAwait(false) is not { } bucket)
        {
            return null;
        }
        var key = bucket.KeyOf(name);
        if (await node.Catalog.ReadAsync(key).ConfigureAwait(false) is not { Current: { } version })
        {
            return null;
        }
        var start = version.Inline;
        if (version.Extents.FirstOrDefault(static extent => extent.Size > 0) is { Size: > 0 } first)
        {
            var chunks = await node.ChunksOfAsync(key, first.Blob).ConfigureAwait(false);
            start = await node.ReadAsync(chunks[0]).ConfigureAwait(false);
        }
        var type = version.Headers
            .FirstOrDefault(static header => header.Name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase));
        return new ObjectContent(start, version.Size, version.Modified, version.ETag, type.Value);
    }
}
