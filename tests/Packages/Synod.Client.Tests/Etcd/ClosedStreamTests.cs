using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>A stream that HTTP has already closed is a failure of the server, and not a disposal of the client.</summary>
public sealed class ClosedStreamTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly EtcdClient _client = new([new Uri("http://server:2379")], Patience, new ClosingHandler());

    public void Dispose() => _client.Dispose();

    /// <summary>After any other exception, the lease would not be renewed again.</summary>
    [Fact]
    public Task A_renewal_fails_so_that_it_is_repeated() =>
        Assert.ThrowsAsync<EtcdException>(() => _client.KeepAliveAsync(1, Patience, CancellationToken.None));

    [Fact]
    public Task A_watch_fails_so_that_it_is_repeated() => Assert.ThrowsAsync<EtcdException>(
        async () => await _client.WatchAsync(new WatchCreateRequest(), CancellationToken.None).FirstAsync());

    private sealed class ClosingHandler : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var closed = new MemoryStream();
            await closed.DisposeAsync();
            await request.Content!.CopyToAsync(closed, cancellationToken);
            throw new HttpRequestException("The server has closed the stream.");
        }
    }
}
