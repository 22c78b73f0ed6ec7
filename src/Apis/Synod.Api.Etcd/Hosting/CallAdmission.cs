using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Which callers may call a method while authentication is on.</summary>
internal enum Audience
{
    /// <summary>Callers with the role root, according to the leader.</summary>
    Root,

    /// <summary>Callers with the role root, according to this member. Such calls work without a quorum.</summary>
    LocalRoot,

    /// <summary>All users. The store then checks the keys and leases of each request.</summary>
    Users,

    /// <summary>All clients. Their tokens are ignored, because a client logs in again with its expired token.</summary>
    Everyone,
}

/// <summary>Identifies the caller of each gRPC and JSON call, and checks that it may call the method.</summary>
internal sealed class CallAdmission(INode node, Authenticator authenticator)
{
    private const string Api = "etcd";
    private const string Bearer = "Bearer";

    private readonly ClientContext _clients = new(Api) { Authenticator = authenticator };

    /// <summary>A method that is not listed needs the role root.</summary>
    public static Audience AudienceOf(string service, string method) => (service, method) switch
    {
        ("grpc.health.v1.Health", _) or ("etcdserverpb.Auth", "Authenticate" or "AuthStatus") => Audience.Everyone,
        ("etcdserverpb.KV" or "etcdserverpb.Watch" or "etcdserverpb.Lease", _)
            or ("v3lockpb.Lock" or "v3electionpb.Election", _)
            or ("etcdserverpb.Auth", "UserGet" or "RoleGet")
            or ("etcdserverpb.Cluster", "MemberList")
            or ("etcdserverpb.Maintenance", "Status" or "Alarm") => Audience.Users,
        ("etcdserverpb.Maintenance", _) => Audience.LocalRoot,
        _ => Audience.Root,
    };

    public ValueTask<Login> AdmitAsync(Audience audience, HttpContext http, bool isGateway)
    {
        if (audience == Audience.Everyone)
        {
            return new(new Login(Caller.Anonymous));
        }
        var token = TokenOf(http.Request.Headers, isGateway);
        var caller = ClientLogin.CallerOf(http.Features);
        return token is null && audience != Audience.Root && node.Access.RightsOf(caller).IsRoot
            ? new(new Login(caller))
            : AdmitAsync(audience, token, _clients.LoginOf(http));
    }

    public AuditClient AuditOf(Caller caller, IPAddress? address) =>
        new(authenticator.Audit, Api, address, caller.Name);

    /// <summary>Identifies the caller of a method for <see cref="Audience.Users"/>, without waiting.</summary>
    /// <param name="token">The token of the request, or null.</param>
    /// <param name="ofCertificate">The caller of requests without a token.</param>
    /// <returns>Null if the caller is no user, or if only the leader can tell.</returns>
    public Caller? TryAdmitUser(string? token, Caller ofCertificate)
    {
        var caller = token is null ? ofCertificate : authenticator.CallerOf(ClientLogin.TokenIn(token));
        return caller is not null && node.Access.RightsOf(caller).IsUser ? caller : null;
    }

    /// <summary>The first token counts, as in etcd. Python's etcd3 sends its token twice.</summary>
    public static string? TokenOf(IHeaderDictionary headers, bool isGateway)
    {
        var token = FirstOf(headers[isGateway ? "Grpc-Metadata-Token" : "token"]) ?? FirstOf(headers.Authorization);
        if (token is null && isGateway
            && headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol") is [Bearer, var ofBrowser, ..])
        {
            return ofBrowser;
        }
        return string.IsNullOrEmpty(token) ? null : ClientLogin.TokenIn(token);
    }

    private static string? FirstOf(StringValues values) => values.Count > 0 ? values[0] : null;

    private async ValueTask<Login> AdmitAsync(Audience audience, string? token, ClientLogin login)
    {
        var failure = token is null ? null : await login.LogInAsync(token).ConfigureAwait(false);
        failure ??= audience == Audience.Root ? await authenticator.CatchUpAsync().ConfigureAwait(false) : null;
        var rights = login.Rights;
        var isAllowed = rights.IsRoot || (rights.IsUser && audience == Audience.Users);
        return new Login(login.Caller, failure ?? (isAllowed ? null : rights.Refusal));
    }
}
