using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Synod.Hosting.Http.InProcess;

/// <summary>One request of an <see cref="InProcessHandler"/>, with a pipe for each direction.</summary>
internal sealed class InProcessExchange : IHttpRequestLifetimeFeature, IRequestBodyPipeFeature,
    IHttpResponseTrailersFeature, IDisposable
{
    private const string Http2 = "HTTP/2";

    private readonly HttpRequestMessage _request;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenSource _aborted = new();
    private readonly Pipe _requests = new();
    private readonly InProcessResponse _response;

    /// <param name="request">The request.</param>
    /// <param name="cancellation">Ends the request, until the response has begun.</param>
    public InProcessExchange(HttpRequestMessage request, CancellationToken cancellation)
    {
        _request = request;
        _cancellation = cancellation;
        _response = new InProcessResponse(request, Abort);
        RequestAborted = _aborted.Token;
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = request.Method.Method,
            Path = request.RequestUri!.AbsolutePath,
            Protocol = Http2,
            Scheme = "http",
            Headers = HeadersOf(request),
        });
        features.Set<IHttpResponseFeature>(_response);
        features.Set<IHttpResponseBodyFeature>(_response);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IHttpResponseTrailersFeature>(this);
        Exchange = new HttpExchange();
        Exchange.Http.Initialize(features);
    }

    /// <summary>The request as the APIs see it.</summary>
    public HttpExchange Exchange { get; }

    /// <inheritdoc/>
    public CancellationToken RequestAborted { get; set; }

    /// <inheritdoc/>
    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    PipeReader IRequestBodyPipeFeature.Reader => _requests.Reader;

    /// <summary>Waits until the response has begun. The request continues until the response ends.</summary>
    /// <param name="serving">Completes when the API has served the request.</param>
    public async Task<HttpResponseMessage> RunAsync(Task serving)
    {
        _ = SendRequestAsync();
        _ = FinishAsync(serving);
        await using var cancelled = _cancellation.UnsafeRegister(
            static exchange => ((InProcessExchange)exchange!).Abort(), this).ConfigureAwait(false);
        var response = await _response.Begun.ConfigureAwait(false);
        _cancellation.ThrowIfCancellationRequested();
        return response;
    }

    /// <inheritdoc/>
    public void Abort()
    {
        _aborted.Cancel();
        _response.Abort();
    }

    /// <inheritdoc/>
    public void Dispose() => _aborted.Dispose();

    private static HeaderDictionary HeadersOf(HttpRequestMessage request)
    {
        var headers = new HeaderDictionary();
        foreach (var (name, values) in request.Headers.NonValidated)
        {
            headers[name] = values.ToString();
        }
        foreach (var (name, values) in request.Content?.Headers.NonValidated ?? default)
        {
            headers[name] = values.ToString();
        }
        return headers;
    }

    private async Task SendRequestAsync()
    {
        Exception? failure = null;
        try
        {
            if (_request.Content is { } content)
            {
                await content.CopyToAsync(new RequestStream(_requests.Writer), RequestAborted).ConfigureAwait(false);
            }
        }
#pragma warning disable CA1031 // The API gets the exception when it reads the request.
        catch (Exception e)
#pragma warning restore CA1031
        {
            failure = new IOException("the client ended the request", e);
        }
        await _requests.Writer.CompleteAsync(failure).ConfigureAwait(false);
    }

    private async Task FinishAsync(Task serving)
    {
        Exception? failure = null;
        try
        {
            await serving.ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The client gets the exception when it reads the response.
        catch (Exception e)
#pragma warning restore CA1031
        {
            failure = e;
        }
        await _requests.Reader.CompleteAsync().ConfigureAwait(false);
        await _response.EndAsync(Trailers, failure).ConfigureAwait(false);
    }
}
