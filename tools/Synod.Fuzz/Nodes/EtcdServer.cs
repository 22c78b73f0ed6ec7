using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Http;
using Synod.Hosting.Security;

namespace Synod.Fuzz.Nodes;

/// <summary>The etcd API in front of a cluster of one node.</summary>
internal sealed class EtcdServer : IDisposable
{
    private readonly HttpHost _host;

    public EtcdServer()
    {
        var options = new AuthenticationOptions { BcryptCost = AuthenticationOptions.BcryptCostMin };
        _host = new HttpHost(new HttpHostOptions { ListenUrls = [] }, Log);
        var authenticator = new Authenticator(Node.Store, options, _host.Time, Log);
        Services = new ApiServices(Node.Store, authenticator, Options, _host, Log);
    }

    public LogNode Node { get; } = new();

    public BugLog Log { get; } = new();

    public EtcdApiOptions Options { get; } = new();

    public ApiServices Services { get; }

    public void Dispose()
    {
        Services.Dispose();
        _host.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }
}
