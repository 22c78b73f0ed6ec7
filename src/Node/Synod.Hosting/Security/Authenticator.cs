using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;
using Synod.Node.Logging;
using Synod.Paxos;

namespace Synod.Hosting.Security;

/// <summary>The result of checking a password or a token.</summary>
/// <param name="Caller">The caller. It is anonymous after a failure, and if the cluster needs no authentication.</param>
/// <param name="Failure">Why the client is refused, or null.</param>
internal readonly record struct Login(Caller Caller, Failure? Failure = null);

/// <summary>
/// Finds the caller behind a password or a token, for all APIs of a node. <see cref="Rights"/> decides what the caller
/// may do.
/// </summary>
internal sealed class Authenticator(INode node, AuthenticationOptions options, TimeProvider time, ILogger log)
{
    /// <summary>Longer names and passwords are refused at once, so that waiting logins use little memory.</summary>
    private const int CredentialCharactersMax = 1024;

    /// <summary>The longest time for which a revoked permission still works on a member that is behind.</summary>
    private static readonly TimeSpan UsersAgeMax = TimeSpan.FromSeconds(5);

    /// <summary>Users that are in use are confirmed so often. The rest of their time outlasts an election.</summary>
    private static readonly TimeSpan ConfirmEvery = TimeSpan.FromSeconds(1);

    /// <summary>A new cluster opens its gate within a few writes, unless a founder has stopped.</summary>
    private static readonly TimeSpan GateWaitMax = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan GateTick = TimeSpan.FromMilliseconds(10);

    private readonly Tokens _tokens = new(options.TokenTimeToLive, time);
    private readonly JwtTokens? _jwt = options.Jwt is { } key ? new(key, options.TokenTimeToLive, time) : null;
    private readonly LoginThrottle _throttle = new(time);
    private volatile bool _hasCaughtUp;
    private long _confirmedAt;
    private int _isConfirming;
    private long _failedLogins;
    private AuthenticationStart? _start;

    /// <summary>Hashes new passwords.</summary>
    public PasswordHasher Passwords { get; } = new(options.BcryptCost);

    /// <summary>The users and roles that this node has applied.</summary>
    public AccessState Access => node.Access;

    /// <summary>
    /// Whether <see cref="CatchUpAsync"/> has succeeded since the start; if this node or a peer demands a login, in the
    /// last five seconds. Otherwise <see cref="Access"/> can be of any age. So data outside the key-value store must
    /// not be served.
    /// </summary>
    public bool HasCaughtUp => _hasCaughtUp && (!(Access.IsEnabled || node.PeerNeedsLogin) || AreUsersRecent());

    /// <summary>A host replaces it with one that has its own category.</summary>
    internal AuditTrail Audit { get; init; } = new(log, time);

    /// <summary>Whether this node's revocation list names a certificate. Other authorities revoke only there.</summary>
    internal Func<ulong, bool> IsInRevocationFile { get; init; } = static _ => false;

    /// <inheritdoc cref="AuthenticationOptions.IsRequired"/>
    internal bool IsRequired => options.IsRequired;

    /// <inheritdoc cref="AuthenticationOptions.AdmitsCertificates"/>
    internal bool AdmitsCertificates => options.AdmitsCertificates;

    /// <summary>Runs in place of the start of authentication, if the first leader shows that it is off.</summary>
    internal Action? StopIfOpen { get; set; }

    internal long FailedLogins => Interlocked.Read(ref _failedLogins);

    /// <summary>Waits until this node has all acknowledged changes of users and roles.</summary>
    /// <returns>Null, or why that is not possible now.</returns>
    public async Task<Failure?> CatchUpAsync()
    {
        var began = time.GetTimestamp();
        var failure = await node.AuthorizeAsync(Caller.Anonymous, linearizable: true, static (_, _) => true)
            .ConfigureAwait(false);
        if (failure is null && Access.IsProvisional)
        {
            if (!_hasCaughtUp && StopIfOpen is { } stop)
            {
                stop();
                return Failure.NoLeader;
            }
            var start = LazyInitializer.EnsureInitialized(ref _start, () => new(node, this, options.RootPassword));
            failure = await start.RunAsync().ConfigureAwait(false);
        }
        if (failure is null)
        {
            Volatile.Write(ref _confirmedAt, Math.Max(began, Volatile.Read(ref _confirmedAt)));
            _hasCaughtUp = true;
        }
        return failure;
    }

    /// <summary>Waits a short time for <see cref="AccessState.IsBehindGate"/>.</summary>
    internal async Task WaitForGateAsync()
    {
        var began = time.GetTimestamp();
        while (!Access.IsBehindGate && time.GetElapsedTime(began) < GateWaitMax)
        {
            await Task.Delay(GateTick, time).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the applied log or this node's list revokes a certificate.</summary>
    internal bool IsRevoked(ulong certificate) =>
        RevokedCertificates.Contains(Access, certificate) || IsInRevocationFile(certificate);

    /// <summary>Checks a password. A wrong one is answered after a delay that grows.</summary>
    /// <param name="name">The name of the user.</param>
    /// <param name="password">The password.</param>
    /// <param name="address">The address of the client; null if it has none.</param>
    /// <param name="cancellation">Ends the wait for earlier logins.</param>
    public Task<Login> LogInAsync(string name, string password, IPAddress? address, CancellationToken cancellation) =>
        LogInAsync(name, password, new AuditClient(Audit, "", address, ""), cancellation);

    internal async Task<Login> LogInAsync(
        string name, string password, AuditClient client, CancellationToken cancellation)
    {
        if (name is not { Length: <= CredentialCharactersMax } || password is not { Length: <= CredentialCharactersMax })
        {
            client.Denied(AuditTrail.LoginAction);
            return new Login(Caller.Anonymous, Failure.BadCredentials);
        }
        // Without a leader the local users count, so that an operator can save a snapshot of the last member.
        var failure = node.Status.Leader == NodeId.None && Access is { IsEnabled: true, IsProvisional: false }
            ? null
            : await CatchUpAsync().ConfigureAwait(false);
        if (failure is not null || !Access.IsEnabled)
        {
            return new Login(Caller.Anonymous, failure);
        }
        return await VerifyAsync(name, password, client, cancellation).ConfigureAwait(false);
    }

    /// <summary>Checks a password against the users that this node has applied, also without authentication.</summary>
    internal async Task<Login> VerifyAsync(
        string name, string password, AuditClient client, CancellationToken cancellation)
    {
        var user = Access.Users.GetValueOrDefault(name);
        var isRight = await _throttle
            .AttemptAsync(client.Address, name, () => Passwords.VerifyAsync(user, password, cancellation), cancellation)
            .ConfigureAwait(false);
        if (isRight is null)
        {
            return new Login(Caller.Anonymous, Failure.TooManyRequests);
        }
        if (isRight.Value)
        {
            return new Login(new Caller(name) { PasswordStamp = user!.PasswordStamp });
        }
        RecordFailedLogin(name, client);
        return new Login(Caller.Anonymous, Failure.BadCredentials);
    }

    /// <summary>Counts and logs a wrong name, password or signature.</summary>
    internal void RecordFailedLogin(string name, AuditClient client)
    {
        Interlocked.Increment(ref _failedLogins);
        var known = Access.Users.ContainsKey(name) ? name : null; // An unknown name can be a password.
        if (client.Denied(AuditTrail.LoginAction, AuditObject.Of("user", known)))
        {
            log.LoginFailed(known is null ? "an unknown user" : LogText.Of(known), client.Address);
        }
    }

    /// <summary>Creates a token that every member accepts.</summary>
    /// <param name="caller">A caller that has logged in.</param>
    /// <returns>The token is empty if this node can only verify JSON Web Tokens.</returns>
    public async Task<(string Token, Failure? Failure)> CreateTokenAsync(Caller caller)
    {
        if (_jwt is not null)
        {
            return (_jwt.CanSign ? _jwt.Sign(caller, Access.Revision) : "", null);
        }
        return await RequireKeyAsync().ConfigureAwait(false) is { } failure
            ? ("", failure)
            : (_tokens.Sign(caller, Access.TokenKey), null);
    }

    /// <summary>Creates the key of the cluster, which signs tokens and derives secrets, unless it exists.</summary>
    internal async Task<Failure?> RequireKeyAsync()
    {
        if (!Access.TokenKey.IsEmpty)
        {
            return null;
        }
        var secret = RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes);
        var proposal = new KeyProposal(secret) { Caller = new Caller(AccessState.Root) };
        node.Submit(proposal);
        return await proposal.Ended.Task.ConfigureAwait(false);
    }

    /// <summary>
    /// The creation of the key raises the revision of the users, and so ends the JSON Web Tokens of other issuers. Call
    /// this when authentication is switched on, before an issuer reads the revision.
    /// </summary>
    internal Task<Failure?> SettleRevisionAsync() =>
        _jwt is not null && Access.IsEnabled ? RequireKeyAsync() : Task.FromResult<Failure?>(null);

    /// <summary>Finds the caller of a token. It completes at once for a valid one.</summary>
    public async ValueTask<Login> IdentifyAsync(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        var caller = CallerOf(token);
        Failure? failure = null;
        if (caller is null && (_jwt?.IsSigned(token) ?? Tokens.LooksLikeOne(token)))
        {
            // The token can come from a member that is ahead of this one.
            failure = await CatchUpAsync().ConfigureAwait(false);
            caller = CallerOf(token);
        }
        return caller is not null
            ? new Login(caller)
            : new Login(Caller.Anonymous, Access.IsEnabled ? failure ?? Failure.BadCredentials : null);
    }

    /// <summary>
    /// Finds the caller of a token for a page that must work without a quorum. It does not wait for a leader. The
    /// caller is anonymous if the token is not valid.
    /// </summary>
    public async ValueTask<Caller> IdentifyEvenWithoutLeaderAsync(string token) => node.Status.Leader == NodeId.None
        ? CallerOf(token) ?? Caller.Anonymous
        : (await IdentifyAsync(token).ConfigureAwait(false)).Caller;

    /// <summary>Returns the caller of a token; null if it is not valid for the users that this node has applied.</summary>
    public Caller? CallerOf(string token)
    {
        var access = Access;
        var caller = _jwt is null ? _tokens.Verify(token, access.TokenKey) : _jwt.Verify(token, access);
        return caller is not null && access.RightsOf(caller).IsUser ? caller : null;
    }

    private bool AreUsersRecent()
    {
        var age = time.GetElapsedTime(Volatile.Read(ref _confirmedAt));
        if (age >= ConfirmEvery && Interlocked.Exchange(ref _isConfirming, 1) == 0)
        {
            _ = ConfirmAsync();
        }
        return age < UsersAgeMax;
    }

    /// <summary>After a failure the users age, and the next request tries again.</summary>
    private async Task ConfirmAsync()
    {
        await CatchUpAsync().ConfigureAwait(false);
        Volatile.Write(ref _isConfirming, 0);
    }

    private sealed class KeyProposal(byte[] key)
        : WriteRequest(new AccessChange(AccessAction.SetTokenKey) { Secret = key }.ToCommand())
    {
        public TaskCompletionSource<Failure?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Applied(Outcome outcome, OrderedStore store) => Ended.SetResult(null);

        public override void Fail(Failure failure) => Ended.SetResult(failure);
    }
}
