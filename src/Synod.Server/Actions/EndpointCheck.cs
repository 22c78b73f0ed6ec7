using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Hosting.Cluster;
using Synod.Server.CommandLine;

namespace Synod.Server.Actions;

/// <summary>The server at a client address.</summary>
/// <param name="Cluster">Null if it belongs to none yet.</param>
/// <param name="Member">Its id; 0 if it has none.</param>
internal sealed record EndpointIdentity(ClusterMark? Cluster, ulong Member)
{
    /// <summary>Null if the server is silent, or lacks the page, as etcd does.</summary>
    public static Task<EndpointIdentity?> ReadAsync(EtcdClient client, Uri endpoint, CancellationToken cancellation) =>
        client.ReadPageAsync(endpoint, "/identity", Read, cancellation);

    private static EndpointIdentity? Read(JsonElement page) => ulong.TryParse(
        page.GetProperty("member").GetString(), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var member)
            ? new(ClusterMark.Parse(page.GetProperty("cluster").GetString()), member)
            : null;
}

/// <summary>Keeps a command that uses the client port within <see cref="OneCluster"/>.</summary>
internal sealed class EndpointCheck(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, OneCluster? cluster = null)
{
    private readonly OneCluster _cluster = cluster ?? new();

    /// <summary>Call it before the first request.</summary>
    /// <exception cref="UserErrorException">The endpoints belong to different clusters.</exception>
    public Task CompareAsync(CancellationToken cancellation) =>
        _cluster.CompareAsync(endpoints, static each => each.Authority, each => TryAskAsync(each, cancellation));

    /// <summary>Call it before each move to an endpoint, because that one may have been down at first.</summary>
    /// <exception cref="UserErrorException">It belongs to another cluster.</exception>
    /// <exception cref="EtcdException">It does not answer.</exception>
    public async Task AdmitAsync(Uri endpoint, CancellationToken cancellation)
    {
        if (endpoints.Count > 1 || _cluster.IsShared)
        {
            Require(endpoint, await AskAsync(endpoint, cancellation).ConfigureAwait(false));
        }
    }

    /// <summary>A watch outlasts its server, so even a single address can lead to another cluster later.</summary>
    /// <exception cref="UserErrorException">It does.</exception>
    public async Task AdmitWatchAsync(Uri endpoint, CancellationToken cancellation)
    {
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        var identity = await EndpointIdentity.ReadAsync(client, endpoint, cancellation).ConfigureAwait(false);
        if (identity is null)
        {
            await AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
            return;
        }
        Require(endpoint, identity);
    }

    /// <summary>Whether another cluster answers at an address that a member has announced, such as localhost.</summary>
    public async Task<bool> IsForeignAsync(Uri announced, CancellationToken cancellation)
    {
        if (endpoints is [var only])
        {
            _cluster.Require(only.Authority, await TryAskAsync(only, cancellation).ConfigureAwait(false));
        }
        return _cluster.Excludes(await TryAskAsync(announced, cancellation).ConfigureAwait(false));
    }

    /// <summary>A node without a cluster is skipped, because it could found another one a moment later.</summary>
    private void Require(Uri endpoint, EndpointIdentity? identity)
    {
        if (identity is { Cluster: null } && _cluster.IsKnown)
        {
            throw new EtcdException(
                StatusCode.Unavailable, RequestOutcome.NotDone, $"{endpoint.Authority}: it belongs to no cluster yet");
        }
        _cluster.Require(endpoint.Authority, identity?.Cluster);
    }

    private async Task<ClusterMark?> TryAskAsync(Uri endpoint, CancellationToken cancellation)
    {
        try
        {
            return (await AskAsync(endpoint, cancellation).ConfigureAwait(false))?.Cluster;
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            return null; // The command reports this if it needs the endpoint.
        }
    }

    private async Task<EndpointIdentity?> AskAsync(Uri endpoint, CancellationToken cancellation)
    {
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        try
        {
            if (await EndpointIdentity.ReadAsync(client, endpoint, limit.Token).ConfigureAwait(false) is { } identity)
            {
                return identity;
            }
            var status = await client.StatusAsync(endpoint, limit.Token).ConfigureAwait(false);
            return status.Header is { ClusterId: not 0 } header ? new(new(header.ClusterId, 0), header.MemberId) : null;
        }
        catch (EtcdException e) when (e.Status != StatusCode.DeadlineExceeded)
        {
            return null; // A proxy may pass only the command's own request. Otherwise that fails with the reason.
        }
        catch (Exception e) when (e is EtcdException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new EtcdException(StatusCode.DeadlineExceeded, RequestOutcome.NotDone, FormattableString.Invariant(
                $"{endpoint.Authority}: no answer within {timeout.TotalSeconds:0.###} s"));
        }
    }
}
