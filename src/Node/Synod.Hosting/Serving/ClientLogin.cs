using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Security;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;

namespace Synod.Hosting.Serving;

/// <summary>
/// The caller of one connection or HTTP request, by one rule for all APIs. A password or token counts before the
/// certificate. A failed login changes nothing. Rights always follow the present users of the node.
/// </summary>
internal sealed class ClientLogin
{
    private const string Bearer = "Bearer ";

    private readonly Authenticator? _users;
    private readonly Caller _ofCertificate;
    private readonly ulong _certificate;
    private readonly IPAddress? _address;
    private readonly string _api;

    /// <summary>The login that the client has sent while authentication was off.</summary>
    private volatile Credentials? _early;

    internal ClientLogin(Authenticator? users, string api, IFeatureCollection connection, IPAddress? address)
    {
        (_users, _api, _address, Caller) = (users, api, address, _ofCertificate = CallerOf(connection));
        _certificate = connection.Get<TlsConnection>() is { Ids: [var own, ..] } ? own : 0;
    }

    /// <summary>The caller now.</summary>
    public Caller Caller { get; private set; }

    /// <summary>What the caller may do now.</summary>
    public Rights Rights => Access.RightsOf(Caller);

    /// <summary>Whether the cluster serves only its users.</summary>
    public bool IsRequired => Access.IsEnabled;

    /// <summary>
    /// Whether the users of this node may be outdated, for example after its start. A store other than the keys must
    /// then not be served until <see cref="CatchUpAsync"/> succeeds.
    /// </summary>
    public bool MustCatchUp => _users is { HasCaughtUp: false };

    /// <summary>
    /// Whether authentication was turned on after <see cref="LogInConnectionAsync"/>. The API must then call
    /// <see cref="CheckEarlyPasswordAsync"/> before the next request.
    /// </summary>
    public bool HasEarlyPassword => _early is not null && IsRequired;

    /// <summary>The id of the certificate, if the caller has shown nothing else; otherwise 0.</summary>
    internal ulong Certificate => ReferenceEquals(Caller, _ofCertificate) ? _certificate : 0;

    /// <summary>Records the actions of the present caller.</summary>
    internal AuditClient Audit => new(_users?.Audit, _api, _address, Caller.Name);

    private AccessState Access => _users?.Access ?? AccessState.Initial;

    /// <summary>The caller before a login: the user of the certificate, or the anonymous one.</summary>
    public static Caller CallerOf(IFeatureCollection connection) => connection.Get<Caller>() ?? Caller.Anonymous;

    /// <summary>The token in the value of an <c>Authorization</c> header, which can lack the scheme.</summary>
    public static string TokenIn(string header) =>
        header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..] : header;

    /// <summary>Waits for the end of <see cref="MustCatchUp"/>. Returns null, or why it cannot end now.</summary>
    public ValueTask<Failure?> CatchUpAsync() => MustCatchUp ? new(_users!.CatchUpAsync()) : default;

    /// <summary>Checks a password. While the cluster has no authentication, the result is anonymous.</summary>
    public async Task<Login> LogInAsync(string name, string password, CancellationToken cancellationToken)
    {
        var login = _users is null
            ? new Login(Caller.Anonymous)
            : await _users.LogInAsync(name, password, Audit, cancellationToken).ConfigureAwait(false);
        Caller = login.Caller.IsAnonymous ? Caller : login.Caller;
        return login;
    }

    /// <summary>
    /// Checks the password of a connection that logs in only once, so that it stays logged in when authentication is
    /// turned on. Until then, a wrong password gives an anonymous result without a failure.
    /// </summary>
    public async Task<Login> LogInConnectionAsync(string name, string password, CancellationToken cancellationToken)
    {
        var login = await LogInAsync(name, password, cancellationToken).ConfigureAwait(false);
        if (_users is null || login.Failure is not null)
        {
            return login;
        }
        if (!login.Caller.IsAnonymous)
        {
            _early = null;
            return login;
        }
        var early = new Credentials(name, password);
        if (Access.Users.ContainsKey(name))
        {
            login = await VerifyAsync(early, cancellationToken).ConfigureAwait(false);
        }
        // The user can get this password later. But a wrong password does not replace a right one.
        _early = login.Caller.IsAnonymous && Caller.PasswordStamp != 0 ? _early : early;
        return login.Failure == Failure.BadCredentials ? new Login(Caller.Anonymous) : login;
    }

    /// <summary>Ends <see cref="HasEarlyPassword"/>, unless too many logins wait.</summary>
    public async Task CheckEarlyPasswordAsync(CancellationToken cancellationToken)
    {
        if (_early is { } early
            && (await VerifyAsync(early, cancellationToken).ConfigureAwait(false)).Failure != Failure.TooManyRequests)
        {
            _early = null;
        }
    }

    /// <summary>Checks a token. Returns null, or why it is refused.</summary>
    public async ValueTask<Failure?> LogInAsync(string token)
    {
        var login = _users is null ? new Login(Caller) : await _users.IdentifyAsync(token).ConfigureAwait(false);
        Caller = login.Failure is null ? login.Caller : Caller;
        return login.Failure;
    }

    /// <summary>Forgets the password or token.</summary>
    public void LogOut() => (Caller, _early) = (_ofCertificate, null);

    private async Task<Login> VerifyAsync(Credentials given, CancellationToken cancellation)
    {
        var login = await _users!.VerifyAsync(given.Name, given.Password, Audit, cancellation).ConfigureAwait(false);
        Caller = login.Caller.IsAnonymous ? Caller : login.Caller;
        return login;
    }

    private sealed record Credentials(string Name, string Password);
}
