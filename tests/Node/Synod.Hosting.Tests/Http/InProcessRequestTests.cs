using System.Net;
using Synod.Hosting.Http.InProcess;

namespace Synod.Hosting.Tests.Http;

public sealed class InProcessRequestTests
{
    [Fact]
    public async Task A_write_after_the_end_of_a_request_fails_as_on_a_socket()
    {
        var content = new EndedContent();
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://node/watch") { Content = content };
        using var exchange = new InProcessExchange(request, CancellationToken.None);
        using var response = await exchange.RunAsync(Task.CompletedTask);
        await Assert.ThrowsAsync<IOException>(() => content.Stream!.WriteAsync(new byte[1]).AsTask());
    }

    [Fact]
    public async Task A_cancelled_read_of_a_closed_response_reports_its_cancellation()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://node/watch");
        using var exchange = new InProcessExchange(request, CancellationToken.None);
        var response = await exchange.RunAsync(Task.CompletedTask);
        var body = await response.Content.ReadAsStreamAsync();
        response.Dispose();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => body.ReadAsync(new byte[1], new CancellationToken(canceled: true)).AsTask());
    }

    /// <summary>Like the content of a cancelled gRPC call: it has ended, but a writer still has its stream.</summary>
    private sealed class EndedContent : HttpContent
    {
        public Stream? Stream { get; private set; }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            Stream = stream;
            return Task.FromException(new OperationCanceledException());
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
