using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Tables;
using Synod.Hosting.Http;

namespace Synod.RowAccess;

/// <summary>Reads and writes the bodies of requests for rows.</summary>
internal static class RowBodies
{
    private const int FlushBytes = 64 << 10;

    /// <summary>A stalled export would keep the rows of its moment in memory.</summary>
    private static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    public static async Task<EditRequest> ReadEditAsync(HttpContext http)
    {
        // A form of another site cannot send this type, and a script needs a preflight that the node does not grant.
        if (!http.Request.HasJsonContentType())
        {
            throw new RowRequestException(StatusCodes.Status415UnsupportedMediaType, "Send application/json.");
        }
        if (http.Request.ContentLength is not <= EditRequest.BytesMax)
        {
            throw new RowRequestException(
                StatusCodes.Status413PayloadTooLarge, $"An edit needs a Content-Length up to {EditRequest.BytesMax}.");
        }
        using var stall = new CancellationTokenSource(StallMax);
        using var abort = stall.Token.Register(http.Abort);
        try
        {
            var request = await JsonSerializer.DeserializeAsync(http.Request.Body, RowJson.Default.EditRequest)
                .ConfigureAwait(false);
            return request is { Rows: [{ } first, ..] and { Count: <= EditRequest.RowsMax } }
                && Enum.IsDefined(request.Kind)
                && request.Rows.All(line => line?.State == first.State && line.Table == first.Table)
                    ? request
                    : throw new JsonException($"An edit has a kind, and 1 to {EditRequest.RowsMax} rows of one table.");
        }
        catch (JsonException e)
        {
            throw new RowRequestException(StatusCodes.Status400BadRequest, e.Message);
        }
    }

    public static Task WriteAsync<T>(HttpContext http, T value, JsonTypeInfo<T> type) => PlainPage.Write(
        http, StatusCodes.Status200OK, PlainPage.Json, JsonSerializer.SerializeToUtf8Bytes(value, type));

    /// <exception cref="OperationCanceledException">The client is gone or stalls.</exception>
    public static async Task WriteLinesAsync(HttpContext http, IEnumerable<RowLine> lines)
    {
        http.Response.ContentType = "application/jsonl";
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var text = new StringBuilder();
        foreach (var line in lines)
        {
            if (text.Append(RowJson.TextOf(line)).Append('\n').Length >= FlushBytes)
            {
                await FlushAsync().ConfigureAwait(false);
            }
        }
        await FlushAsync().ConfigureAwait(false);

        async Task FlushAsync()
        {
            stall.CancelAfter(StallMax);
            await http.Response.WriteAsync(text.ToString(), stall.Token).ConfigureAwait(false);
            stall.Token.ThrowIfCancellationRequested();
            text.Clear();
        }
    }
}
