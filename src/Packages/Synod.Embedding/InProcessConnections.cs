using System.Runtime.CompilerServices;
using Synod.Engine.Requests;
using Synod.Hosting;
using Synod.KeyValue.Access;

namespace Synod;

/// <summary>Sends the requests of a client to nodes in this process.</summary>
/// <param name="find">Finds the node of a host name; null if it does not run.</param>
internal sealed class InProcessConnections(Func<string, SynodNode?> find) : HttpMessageHandler
{
    /// <summary>The application owns the files of its node, so a login would protect nothing.</summary>
    public static Caller Owner { get; } = new(AccessState.Root);

    private readonly ConditionalWeakTable<NodeHost, HttpMessageInvoker> _invokers = [];

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var host = find(request.RequestUri!.Host)?.Host ?? throw new HttpRequestException(
            HttpRequestError.ConnectionError, "the node is not running");
        return _invokers.GetValue(host, static host => new HttpMessageInvoker(host.CreateInProcessHandler(Owner)))
            .SendAsync(request, cancellationToken);
    }
}
