using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// A gRPC call without a connection. The gateway writes the request frames and reads the response frames. For the
/// method it looks like a call over HTTP/2.
/// </summary>
internal sealed class InProcessCall : IHttpResponseBodyFeature, IHttpRequestLifetimeFeature, IRequestBodyPipeFeature,
    IHttpResponseTrailersFeature, IDisposable
{
    private const string MetadataPrefix = "Grpc-Metadata-";

    private readonly CancellationTokenSource _aborted;
    private readonly Pipe _requests;
    private readonly Pipe _answers;

    /// <summary>Creates a call.</summary>
    /// <param name="outer">The HTTP request of the client.</param>
    /// <param name="path">The method's path.</param>
    /// <param name="waitingBytesMax">The maximum number of unread request bytes. A whole request must fit, because the
    /// first one is written before the method starts to read.</param>
    /// <param name="isStream">Whether responses are read while the method runs, not only after its end.</param>
    /// <param name="aborted">Aborts the call. The call is also aborted when the outer request is.</param>
    public InProcessCall(
        HttpContext outer, string path, int waitingBytesMax, bool isStream, CancellationToken aborted = default)
    {
        _requests = new Pipe(new PipeOptions(
            pauseWriterThreshold: waitingBytesMax + GrpcFrame.PrefixBytes + 1,
            resumeWriterThreshold: waitingBytesMax / 2));
        _answers = isStream ? new Pipe() : new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(outer.RequestAborted, aborted);
        RequestAborted = _aborted.Token;
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = HttpMethods.Post,
            Path = path,
            Protocol = HttpProtocol.Http2,
            Scheme = "http",
            Body = Stream.Null,
            Headers = HeadersOf(outer.Request),
        });
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IHttpResponseTrailersFeature>(this);
        features.Set(outer.Features.Get<IHttpConnectionFeature>());
        Http = new DefaultHttpContext(features);
    }

    /// <summary>The context for the method.</summary>
    public HttpContext Http { get; }

    /// <summary>Receives the request frames.</summary>
    public PipeWriter Requests => _requests.Writer;

    /// <summary>The response frames.</summary>
    public PipeReader Answers => _answers.Reader;

    /// <inheritdoc/>
    public CancellationToken RequestAborted { get; set; }

    /// <inheritdoc/>
    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    PipeReader IRequestBodyPipeFeature.Reader => _requests.Reader;

    Stream IHttpResponseBodyFeature.Stream => _answers.Writer.AsStream();

    PipeWriter IHttpResponseBodyFeature.Writer => _answers.Writer;

    /// <summary>Completes both streams after the method has ended.</summary>
    public async ValueTask CompleteAsync()
    {
        await _answers.Writer.CompleteAsync().ConfigureAwait(false);
        await _requests.Reader.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Aborts the call as if the client had disconnected.</summary>
    public void Abort() => _aborted.Cancel();

    /// <inheritdoc/>
    public void Dispose() => _aborted.Dispose();

    void IHttpResponseBodyFeature.DisableBuffering()
    {
    }

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHttpResponseBodyFeature.SendFileAsync(
        string path, long offset, long? count, CancellationToken cancellationToken) =>
        throw new NotSupportedException("No call sends files.");

    Task IHttpResponseBodyFeature.CompleteAsync() => _answers.Writer.CompleteAsync().AsTask();

    /// <summary>
    /// Converts the HTTP headers that have a meaning in gRPC: the need for a leader, and metadata with a prefix.
    /// </summary>
    private static HeaderDictionary HeadersOf(HttpRequest request)
    {
        var headers = new HeaderDictionary { ["content-type"] = "application/grpc" };
        foreach (var (name, value) in request.Headers)
        {
            if (name.StartsWith(MetadataPrefix, StringComparison.OrdinalIgnoreCase))
            {
                headers[name[MetadataPrefix.Length..]] = value;
            }
            else if (string.Equals(name, LeaderRequirement.Header, StringComparison.OrdinalIgnoreCase))
            {
                headers[name] = value;
            }
        }
        return headers;
    }
}
