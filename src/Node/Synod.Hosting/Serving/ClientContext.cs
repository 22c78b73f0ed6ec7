using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.Hosting.Limits;
using Synod.Hosting.Security;
using Synod.Node.Limits;

namespace Synod.Hosting.Serving;

/// <summary>
/// What one API needs for its clients: logins, memory and request metrics. Get it from
/// <see cref="HostedNode.ContextOf"/>. See also <see cref="StallRule"/> and <see cref="NodeCalls"/>.
/// </summary>
/// <param name="api">The name of the API in metrics and memory shares, such as <c>redis</c>.</param>
internal sealed class ClientContext(string api)
{
    /// <summary>The users of the cluster; null allows everything to every client.</summary>
    public Authenticator? Authenticator { get; init; }

    /// <summary>The memory of the node. By default, every claim gets what it wants.</summary>
    public MemoryLedger Ledger { get; init; } = new();

    /// <summary>For <see cref="ByteBudget.Spill"/>; null if the node has no disk.</summary>
    public SpillFile? Spill { get; init; }

    /// <summary>Where the API counts its requests.</summary>
    public RequestMetrics Requests { get; } = new();

    /// <summary>Claims the memory for a <see cref="ByteBudget"/>. See <see cref="MemoryLedger.Claim"/>.</summary>
    public MemoryShare Claim(string purpose, long wantedBytes, long leastBytes) =>
        Ledger.Claim(api, purpose, wantedBytes, leastBytes);

    /// <summary>Creates the login of a connection.</summary>
    public ClientLogin LoginOf(ConnectionContext connection) =>
        new(Authenticator, api, connection.Features, (connection.RemoteEndPoint as IPEndPoint)?.Address);

    /// <summary>Creates the login of an HTTP request.</summary>
    public ClientLogin LoginOf(HttpContext http) =>
        new(Authenticator, api, http.Features, http.Connection.RemoteIpAddress);

    /// <summary>The caller of a page that must work without a quorum: by its token, or by its certificate.</summary>
    internal async ValueTask<Caller> CallerOfPageAsync(HttpContext http) =>
        Authenticator is { Access.IsEnabled: true } users
        && (string?)http.Request.Headers.Authorization is { Length: > 0 } header
            ? await users.IdentifyEvenWithoutLeaderAsync(ClientLogin.TokenIn(header)).ConfigureAwait(false)
            : ClientLogin.CallerOf(http.Features);
}
