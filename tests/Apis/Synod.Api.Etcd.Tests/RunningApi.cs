using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.KeyValue.Watches;

namespace Synod.Api.Etcd.Tests;

/// <summary>The real API on a free port, in front of a test double of the node.</summary>
public sealed class RunningApi : IAsyncDisposable
{
    private RunningApi(SingleNode node, HttpHost host, EtcdApi api)
    {
        Node = node;
        Api = api;
        Host = host;
        Client = new GrpcClient(Address);
    }

    internal SingleNode Node { get; }

    internal HttpHost Host { get; }

    internal EtcdApi Api { get; }

    public GrpcClient Client { get; }

    public string Address => Host.Addresses[0];

    internal static async Task<RunningApi> OpenAsync(
        Func<EtcdApiOptions>? options = null, WatchLimits? watchLimits = null, TimeProvider? time = null,
        HttpHostOptions? http = null, ILoggerFactory? loggers = null)
    {
        var node = new SingleNode(watchLimits);
        var host = new HttpHost(
            http ?? new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"] }, loggers ?? NullLoggerFactory.Instance,
            time);
        var api = new EtcdApi(node, options?.Invoke() ?? new EtcdApiOptions(), host);
        host.Add(api);
        try
        {
            await host.StartAsync();
        }
        catch (NodeStartException)
        {
            await host.DisposeAsync();
            node.Dispose();
            throw;
        }
        node.Members = [node.Members[0] with { ClientUrls = [host.Addresses[0]] }];
        return new RunningApi(node, host, api);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Host.DisposeAsync();
        Node.Dispose();
    }
}
