using System.Net;
using Grpc.Core;
using Synod.Client;
using Synod.Protocol.Etcd;

namespace Synod.Embedding.Tests;

/// <summary>The base of tests with one node and clients whose calls a test can hold, refuse or break.</summary>
public abstract class FaultyClientTests : IAsyncLifetime
{
    private readonly List<SynodClient> _clients = [];
    private SynodTestCluster _cluster = null!;

    /// <summary>A client without faults.</summary>
    protected SynodClient Healthy => _cluster.Client;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(1);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        await _cluster.DisposeAsync();
    }

    /// <summary>Creates a client with the servers <c>a</c> and <c>b</c>. Both lead to the node.</summary>
    protected SynodClient Connect(
        Func<InterceptedCall, Task<HttpResponseMessage>> intercept, int timeoutSeconds = 60, int secondsToLive = 600,
        string servers = "a,b")
    {
        _clients.Add(new SynodClient(new SynodClientOptions
        {
            Endpoints = servers,
            RequestTimeout = TimeSpan.FromSeconds(timeoutSeconds),
            TimeToLive = TimeSpan.FromSeconds(secondsToLive),
            Connections = new Interceptor(intercept, new InProcessConnections(_ => _cluster.Nodes[0])),
        }));
        return _clients[^1];
    }

    /// <summary>Replaces the node by an empty one with the same settings.</summary>
    protected async Task WipeAsync()
    {
        await _cluster.DisposeAsync();
        await InitializeAsync();
    }

    /// <summary>Waits until this many keys have the prefix.</summary>
    protected Task KeysAsync(string prefix, int count) => Waiting.UntilAsync(
        async () => (await Healthy.Keys.ListAsync(KeyRange.Prefix(prefix).WithLocks())).Entries.Count == count);

    /// <summary>Discards all changes so far from the history.</summary>
    protected async Task CompactAsync()
    {
        (await Healthy.Keys.PutAsync("filler", "1")).EnsureDone();
        var last = (await Healthy.Keys.PutAsync("filler", "2")).EnsureDone().Revision;
        await Healthy.Requests.ChangeAsync(
            (invoker, options) => new KV.KVClient(invoker).CompactAsync(new() { Revision = last }, options), default);
    }

    /// <summary>A call on its way to a server.</summary>
    protected sealed record InterceptedCall(
        string Server, string Method, Func<Task<HttpResponseMessage>> PassAsync, CancellationToken Ended)
    {
        /// <summary>Answers with an error in place of the server.</summary>
        public Task<HttpResponseMessage> FailAsync(StatusCode status, string message)
        {
            Ended.ThrowIfCancellationRequested();
            return Task.FromResult(new HttpResponseMessage
            {
                Version = HttpVersion.Version20,
                Headers = { { "grpc-status", $"{(int)status}" }, { "grpc-message", message } },
                Content = new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } },
            });
        }

        /// <summary>Passes the call on when a task has completed.</summary>
        public async Task<HttpResponseMessage> PassAfterAsync(Task released)
        {
            await released.WaitAsync(Ended).ConfigureAwait(false); // Some tests call it on a blocked thread.
            return await PassAsync().ConfigureAwait(false);
        }

        /// <summary>Never answers.</summary>
        public Task<HttpResponseMessage> HangAsync() => PassAfterAsync(new TaskCompletionSource().Task);
    }

    private sealed class Interceptor(
        Func<InterceptedCall, Task<HttpResponseMessage>> intercept, HttpMessageHandler node) : DelegatingHandler(node)
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) => intercept(new InterceptedCall(
                request.RequestUri!.Host, request.RequestUri.Segments[^1],
                () => base.SendAsync(request, cancellationToken), cancellationToken));
    }
}
