using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Synod.Hosting.Http.InProcess;

/// <summary>The response of an <see cref="InProcessExchange"/>. It begins with the first flush or at its end.</summary>
#pragma warning disable CA1001 // The client disposes the message.
internal sealed class InProcessResponse : HttpResponseFeature, IHttpResponseBodyFeature
#pragma warning restore CA1001
{
    private readonly Pipe _answers = new();
    private readonly FlushedWriter _writer;
    private readonly HttpResponseMessage _message;
    private readonly TaskCompletionSource<HttpResponseMessage> _begun =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _hasBegun;
    private volatile bool _hasEnded;

    /// <param name="request">The request.</param>
    /// <param name="abort">Called when the client does not read the response to its end.</param>
    public InProcessResponse(HttpRequestMessage request, Action abort)
    {
        _writer = new FlushedWriter(_answers.Writer, Begin);
        var body = new ClientStream(_answers.Reader.AsStream(), () =>
        {
            if (!_hasEnded)
            {
                abort();
            }
        });
        _message = new HttpResponseMessage(HttpStatusCode.OK)
        {
            RequestMessage = request,
            Version = HttpVersion.Version20,
            Content = new StreamContent(body),
        };
    }

    /// <summary>Completes when the headers are known.</summary>
    public Task<HttpResponseMessage> Begun => _begun.Task;

    /// <inheritdoc/>
    public override bool HasStarted => _hasBegun != 0;

    Stream IHttpResponseBodyFeature.Stream => _writer.AsStream(leaveOpen: true);

    PipeWriter IHttpResponseBodyFeature.Writer => _writer;

    /// <summary>Ends the response.</summary>
    public async Task EndAsync(IHeaderDictionary trailers, Exception? failure)
    {
        foreach (var (name, value) in trailers)
        {
            _message.TrailingHeaders.TryAddWithoutValidation(name, value.ToString());
        }
        _hasEnded = true;
        await _answers.Writer.CompleteAsync(failure).ConfigureAwait(false);
        Begin();
    }

    /// <summary>Ends the response for a client that does not wait for it any more.</summary>
    public void Abort() => _begun.TrySetException(
        new HttpRequestException(HttpRequestError.ResponseEnded, "the request was aborted"));

    void IHttpResponseBodyFeature.DisableBuffering()
    {
    }

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken)
    {
        Begin();
        return Task.CompletedTask;
    }

    Task IHttpResponseBodyFeature.SendFileAsync(
        string path, long offset, long? count, CancellationToken cancellationToken) =>
        throw new NotSupportedException("No API sends files.");

    Task IHttpResponseBodyFeature.CompleteAsync() => _writer.FlushAsync().AsTask();

    private void Begin()
    {
        if (Interlocked.Exchange(ref _hasBegun, 1) != 0)
        {
            return;
        }
        _message.StatusCode = (HttpStatusCode)StatusCode;
        foreach (var (name, value) in Headers)
        {
            if (!_message.Headers.TryAddWithoutValidation(name, value.ToString()))
            {
                _message.Content.Headers.TryAddWithoutValidation(name, value.ToString());
            }
        }
        _begun.TrySetResult(_message);
    }

    /// <summary>Reports the first flush.</summary>
    private sealed class FlushedWriter(PipeWriter inner, Action flushed) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            flushed();
            return inner.FlushAsync(cancellationToken);
        }
    }
}
