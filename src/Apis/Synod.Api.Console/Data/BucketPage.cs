using Microsoft.AspNetCore.Http;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.Console.Data;

/// <summary>A bucket, or a key in one. A key without a current version has neither a time nor a size.</summary>
internal sealed record BucketRow(string Name, DateTimeOffset? Time, long? Bytes = null, int? Versions = null);

/// <summary>The buckets of the object store or the keys of one, and the name at which the next page begins.</summary>
internal sealed record BucketPage(IReadOnlyList<BucketRow> Rows, string? Next)
{
    private const int RowsMax = 25;

    public static async Task ServeAsync(HttpContext http, BlobNode? node)
    {
        var (prefix, from) = (http.Request.Query["prefix"].ToString(), http.Request.Query["from"].ToString());
        try
        {
            if (node is null)
            {
                await Answers.Error(http, StatusCodes.Status404NotFound, "This node has no object store.")
                    .ConfigureAwait(false);
            }
            else if ((string?)http.Request.Query["key"] is { } key)
            {
                await ObjectContent.ServeAsync(http, node, key).ConfigureAwait(false);
            }
            else
            {
                var rows = await ListAsync(node.Catalog, prefix, from).ConfigureAwait(false);
                await Answers.Json(http, Of(rows)).ConfigureAwait(false);
            }
        }
        catch (BlobException e)
        {
            await Answers.Error(http, StatusCodes.Status503ServiceUnavailable, e.Message).ConfigureAwait(false);
        }
    }

    private static BucketPage Of(List<BucketRow> rows) =>
        new([.. rows.Take(RowsMax)], rows.ElementAtOrDefault(RowsMax)?.Name);

    private static async Task<List<BucketRow>> ListAsync(Catalog catalog, string prefix, string from)
    {
        if (prefix.Split('/', 2) is not [var name, var keyPrefix])
        {
            return await catalog.EnumerateBucketsAsync()
                .Where(each => each.Name.StartsWith(prefix, StringComparison.Ordinal))
                .Where(each => string.CompareOrdinal(each.Name, from) >= 0).Take(RowsMax + 1)
                .Select(static each => new BucketRow(each.Name, each.Created)).ToListAsync().ConfigureAwait(false);
        }
        // Every record is a row, also a deleted one. Otherwise one page could read a whole bucket of delete markers.
        return await catalog.ReadBucketAsync(name).ConfigureAwait(false) is not { } bucket
            ? []
            : await catalog.ListAsync(bucket, keyPrefix, "", from, static _ => true).Take(RowsMax + 1)
                .Select(static each => RowOf(each.Name, each.Record!)).ToListAsync().ConfigureAwait(false);
    }

    private static BucketRow RowOf(string name, ObjectRecord record) =>
        new(name, record.Current?.Modified, record.Current?.Size, record.Versions.Count);
}
