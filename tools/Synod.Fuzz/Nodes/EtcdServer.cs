using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Http;
using Synod.Hosting.Security;

namespace Synod.Fuzz.Nodes;

/// <summary>The etcd API in front of a cluster of one node.</summary>
internal sealed class EtcdServer : IDisposable
{
    /// <summary>It never starts, and only gives the API a clock. Creating one takes longer than most inputs.</summary>
    private static readonly HttpHost Host = new(new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance);

    public EtcdServer()
    {
        var options = new AuthenticationOptions { BcryptCost = AuthenticationOptions.BcryptCostMin };
        var authenticator = new Authenticator(Node.Store, options, Host.Time, Log);
        Services = new ApiServices(Node.Store, authenticator, Options, Host, Log);
    }

    public LogNode Node { get; } = new();

    public BugLog Log { get; } = new();

    public EtcdApiOptions Options { get; } = new();

    public ApiServices Services { get; }

    public void Dispose() => Services.Dispose();
}
