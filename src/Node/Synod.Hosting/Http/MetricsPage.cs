using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Synod.Hosting.Load;
using Synod.Hosting.Metrics;
using Synod.Hosting.Serving;

namespace Synod.Hosting.Http;

/// <summary><c>/metrics</c>, in the text format of Prometheus.</summary>
internal sealed class MetricsPage(
    MetricsCollector collector, ApiRequests requests, NodeLoad load, IReadOnlyList<IHttpApi> apis, PageBuilder builder)
    : PlainPage
{
    private const string Gzip = "gzip";

    /// <inheritdoc/>
    public override bool IsForMonitoring => true;

    /// <inheritdoc cref="HttpHost.BeforeScrape"/>
    public required Func<Task> BeforeScrape { get; init; }

    /// <summary>Whether a request gets the metrics that name users.</summary>
    public required Func<HttpContext, ValueTask<bool>> MaySeeUsers { get; init; }

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        var withUsers = await MaySeeUsers(http).ConfigureAwait(false);
        var bytes = await builder.BuildOrRefuseAsync(http, BeforeScrape, () => Build(withUsers)).ConfigureAwait(false);
        if (bytes is null)
        {
            return;
        }
        http.Response.Headers.Vary = HeaderNames.AcceptEncoding;
        if (AcceptsGzip(http.Request))
        {
            http.Response.Headers.ContentEncoding = Gzip;
            bytes = Compress(bytes);
        }
        await Write(http, StatusCodes.Status200OK, PrometheusText.ContentType, bytes).ConfigureAwait(false);
    }

    private byte[] Build(bool withUsers)
    {
        var text = new StringBuilder();
        collector.WriteTo(text);
        requests.Durations.WriteTo(text);
        if (withUsers)
        {
            load.WriteMetrics(text);
        }
        foreach (var api in apis)
        {
            api.WriteMetrics(text);
        }
        ProcessMetrics.WriteTo(text);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static bool AcceptsGzip(HttpRequest request) =>
        StringWithQualityHeaderValue.TryParseList(request.Headers.AcceptEncoding, out var codings) && codings.Any(
            static coding => coding.Value.Equals(Gzip, StringComparison.OrdinalIgnoreCase) && coding.Quality != 0);

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(bytes);
        }
        return compressed.ToArray();
    }
}
