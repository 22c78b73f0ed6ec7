using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Synod.Primitives.Tls;

namespace Synod.Transport.Tls;

/// <summary>
/// Performs TLS handshakes with the current content of its files. It closes open connections whose certificate is
/// revoked, or whose authority is removed.
/// </summary>
internal sealed class TlsEndpoint : IDisposable
{
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusalLineInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<TlsConnection, bool> _open = new();
    private readonly TlsCertificates _certificates;
    private readonly LogRateLimiter _refusalLines;
    private readonly LogRateLimiter _failureLines;
    private readonly ILogger _log;
    private readonly TimeProvider _clock;
    private readonly CertificateReview _review;

    /// <summary>Null if another endpoint reloads the files.</summary>
    private readonly ITimer? _reloads;
    private long _refusals;

    /// <summary>Reads the files of a port for clients.</summary>
    /// <exception cref="TlsFileException">A file is missing or malformed.</exception>
    public TlsEndpoint(TlsSettings settings, TimeProvider clock, ILogger log)
        : this(settings, clock, log, isForMembers: false)
    {
    }

    /// <summary>Reads the files. Those for members must also be fit to call another member.</summary>
    /// <exception cref="TlsFileException">A file is missing or malformed.</exception>
    internal TlsEndpoint(TlsSettings settings, TimeProvider clock, ILogger log, bool isForMembers)
    {
        ArgumentNullException.ThrowIfNull(clock);
        (Settings, _clock, _log) = (settings, clock, log);
        _review = new CertificateReview(settings, isForMembers);
        _certificates = new TlsCertificates(settings, _review, clock.GetUtcNow(), log);
        _refusalLines = new LogRateLimiter(clock, RefusalLineInterval);
        _failureLines = new LogRateLimiter(clock, RefusalLineInterval);
        _reloads = clock.CreateTimer(_ => Reload(clock.GetUtcNow()), null, ReloadInterval, ReloadInterval);
    }

    private TlsEndpoint(TlsEndpoint mutual)
    {
        Settings = mutual.Settings with { AuthorityFile = null, RevocationFile = null };
        (_clock, _log, _review, _certificates) = (mutual._clock, mutual._log, mutual._review, mutual._certificates);
        (_refusalLines, _failureLines) = (mutual._refusalLines, mutual._failureLines);
    }

    private delegate string? Rule(X509Certificate2 certificate, TlsSettings settings);

    /// <summary>A handshake has succeeded. The handler must not block.</summary>
    internal event Action<TlsConnection>? Opened;

    /// <summary>The files and the rules.</summary>
    public TlsSettings Settings { get; }

    /// <summary>How many incoming handshakes have failed.</summary>
    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>The first end among this node's current certificates and the authorities that they need.</summary>
    public DateTimeOffset Expiry => CertificateReview.EndOf(_certificates.FirstToEnd);

    /// <summary>The subject of the certificate that has the <see cref="Expiry"/>.</summary>
    internal string FirstToEnd => _certificates.FirstToEnd.Subject;

    /// <inheritdoc cref="TlsCertificates.RefusedChange"/>
    internal string? RefusedChange => _certificates.RefusedChange;

    internal MemberHosts Members { get; } = new();

    internal TlsFiles Files => _certificates.Current;

    internal IEnumerable<TlsConnection> Connections => _open.Select(static open => open.Key);

    /// <summary>Performs the handshake with a client.</summary>
    /// <param name="transport">The encrypted bytes.</param>
    /// <param name="remote">The address of the client, for the log.</param>
    /// <param name="protocols">The application protocols in order of preference; null for no negotiation.</param>
    /// <param name="abort">Closes the transport when the client's certificate is revoked later.</param>
    /// <param name="cancellation">Ends the handshake.</param>
    /// <returns>Null if the client is refused. The reason is logged.</returns>
    /// <exception cref="IOException">The client has closed the connection.</exception>
    public Task<TlsConnection?> AcceptClientAsync(
        Stream transport, EndPoint? remote, IEnumerable<SslApplicationProtocol>? protocols, Action abort,
        CancellationToken cancellation) =>
        AcceptAsync(new(this, transport, abort), remote, protocols, CertificateRules.CheckClient, cancellation);

    /// <inheritdoc/>
    public void Dispose() => _reloads?.Dispose();

    /// <summary>Sets the hosts that a new certificate must name, if the one in use does.</summary>
    internal void ExpectHosts(Func<IEnumerable<string>> hosts) => _review.Hosts = hosts;

    /// <summary>Adds the revocations of the cluster to those of the files.</summary>
    internal void Obey(Predicate<ulong> isRevoked) => _review.IsRevoked = isRevoked;

    /// <summary>Closes the connection if the cluster has revoked its certificate.</summary>
    /// <returns>Whether it is revoked. Another thread can still be closing it.</returns>
    internal bool CloseIfRevoked(TlsConnection connection)
    {
        var isRevoked = Array.Exists(connection.Ids, _review.IsRevoked);
        if (isRevoked)
        {
            Close(connection);
        }
        return isRevoked;
    }

    /// <summary>Reads the files now, and says why the other end would refuse those in use.</summary>
    /// <returns>Null if no reason is known.</returns>
    internal string? Review()
    {
        var now = _clock.GetUtcNow();
        _certificates.Reload(now);
        return _review.RefusalOf(_certificates.Current, now);
    }

    /// <summary>An endpoint that asks for no certificate, and always has the same files as this one.</summary>
    internal TlsEndpoint WithoutAuthority() => new(this);

    /// <summary>A peer that is no member passes, so that it can get a reason. See its standing.</summary>
    internal Task<TlsConnection?> AcceptMemberAsync(
        Stream transport, EndPoint? remote, Action abort, CancellationToken cancellation)
    {
        var connection = new TlsConnection(this, transport, abort);
        return AcceptAsync(connection, remote, null, CheckCaller, cancellation);

        string? CheckCaller(X509Certificate2 certificate, TlsSettings settings)
        {
            connection.Standing = Members.StandingOf(certificate, _certificates.Current, settings);
            connection.Objection = connection.Standing == PeerStanding.Member
                ? null
                : MemberHosts.RefusalOf(certificate, settings);
            return CertificateRules.CheckMember(certificate, settings);
        }
    }

    /// <exception cref="AuthenticationException">The handshake failed; the message has the reason.</exception>
    internal Task<TlsConnection> ConnectAsync(
        Stream transport, string host, Action abort, CancellationToken cancellation)
    {
        var files = _certificates.Current;
        var connection = new TlsConnection(this, transport, abort);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = files.Outbound.Context,
            CertificateChainPolicy = files.PolicyFor(CertificateRules.ServerUsage),
            RemoteCertificateValidationCallback = Validation(connection, files, CheckCalled),
            EnabledSslProtocols = Settings.Versions,
            CipherSuitesPolicy = Settings.CipherSuites,
            AllowRenegotiation = false,
            AllowTlsResume = false,
        };
        return OpenAsync(connection, connection.Stream.AuthenticateAsClientAsync(options, cancellation));

        string? CheckCalled(X509Certificate2 certificate, TlsSettings settings)
        {
            var namesHost = CertificateRules.NamesHost(certificate, host);
            if (settings.ClusterNames is null)
            {
                return namesHost ? null : $"does not name the host {host} of the member's peer URL";
            }
            var isMember = namesHost || Members.StandingOf(certificate, files, settings) == PeerStanding.Member;
            return CertificateRules.CheckMember(certificate, settings)
                ?? (isMember ? null : MemberHosts.RefusalOf(certificate, settings));
        }
    }

    /// <summary>Counts and logs the refusal of an incoming connection.</summary>
    internal void ReportRefusal(EndPoint? remote, string reason, bool isOfCertificate)
    {
        Interlocked.Increment(ref _refusals);
        // With one limit, a probe without TLS would hide why a certificate is refused.
        if ((isOfCertificate ? _refusalLines : _failureLines).MayWrite(out var suppressed))
        {
            _log.RefusedTls(remote, reason, suppressed);
        }
    }

    internal void Forget(TlsConnection connection) => _open.TryRemove(connection, out _);

    private async Task<TlsConnection?> AcceptAsync(
        TlsConnection connection, EndPoint? remote, IEnumerable<SslApplicationProtocol>? protocols, Rule rule,
        CancellationToken cancellation)
    {
        var files = _certificates.Current;
        var isMutual = Settings.AuthorityFile is not null;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = files.Inbound.Context,
            ClientCertificateRequired = isMutual,
            CertificateChainPolicy = files.PolicyFor(CertificateRules.ClientUsage),
            RemoteCertificateValidationCallback = isMutual ? Validation(connection, files, rule) : null,
            ApplicationProtocols = protocols?.ToList(),
            EnabledSslProtocols = Settings.Versions,
            CipherSuitesPolicy = Settings.CipherSuites,
            // A resumed session does not show the client's intermediate certificates again. Without resumption, the
            // runtime builds a context of OpenSSL for each connection.
            AllowTlsResume = !isMutual,
        };
        try
        {
            return await OpenAsync(connection, connection.Stream.AuthenticateAsServerAsync(options, cancellation))
                .ConfigureAwait(false);
        }
        catch (AuthenticationException refusal)
        {
            ReportRefusal(remote, refusal.Message, isOfCertificate: connection.Refusal is not null);
            return null;
        }
    }

    private async Task<TlsConnection> OpenAsync(TlsConnection connection, Task handshake)
    {
        try
        {
            await handshake.ConfigureAwait(false);
            _open[connection] = true;
            Opened?.Invoke(connection);
            return connection;
        }
        catch (Exception e)
        {
            connection.Dispose();
            if (e is IOException or OperationCanceledException or ObjectDisposedException)
            {
                throw;
            }
            // A stranger chooses the bytes that are parsed here. No exception from them may stop the node.
            var reason = e.GetBaseException().Message.TrimEnd('.');
            throw new AuthenticationException(
                connection.Refusal ?? $"the TLS handshake failed: {reason}{AdviceFor(reason)}", e);
        }
    }

    /// <summary>A caller that refuses this node's certificate sends an alert, and never shows its own.</summary>
    private string AdviceFor(string reason) =>
        reason.Contains("frame size", StringComparison.Ordinal) ? "; the other end probably does not use TLS"
        : !reason.Contains("alert", StringComparison.Ordinal) ? ""
        : Settings.FilesOfSecret is null ? "; if the other end has refused this node's certificate, its log says why"
        : $"; the other end has probably refused this node's secret; {SecretCertificates.SameSecret}";

    private RemoteCertificateValidationCallback Validation(TlsConnection connection, TlsFiles files, Rule rule) =>
        (_, presented, chain, errors) =>
        {
            if (presented is not X509Certificate2 certificate || chain is null)
            {
                connection.Refusal = "it has no certificate";
                return false;
            }
            // The rule compares the host. The library would also accept it as a common name.
            var remaining = TrustedAuthorities.RemainingErrors(files.Authorities, chain, errors)
                & ~SslPolicyErrors.RemoteCertificateNameMismatch;
            connection.CommonName = SubjectNames.CommonNameOf(certificate.SubjectName);
            connection.End = CertificateReview.EndOf(certificate);
            connection.Chain = [.. chain.ChainElements.Select(
                static link => (link.Certificate.IssuerName.Name, link.Certificate.SerialNumber))];
            connection.Keys = [.. chain.ChainElements.Select(static link => link.Certificate.GetPublicKeyString())];
            connection.Ids = Array.ConvertAll(connection.Chain, CertificateId.Of);
            var problem = CertificateRules.CheckChain(chain, remaining)
                ?? (IsRevoked(connection, files) ? "is revoked" : rule(certificate, Settings));
            connection.Refusal = problem is null
                ? null
                : SecretCertificates.MismatchOf(certificate, Settings) ?? $"its certificate {problem}";
            return problem is null;
        };

    private void Reload(DateTimeOffset now)
    {
        _certificates.Reload(now);
        if (Settings.AuthorityFile is null)
        {
            return;
        }
        var files = _certificates.Current;
        Predicate<string> isTrusted = files.AuthorityKeys.Contains;
        foreach (var (connection, _) in _open)
        {
            if (IsRevoked(connection, files) || !Array.Exists(connection.Keys, isTrusted))
            {
                Close(connection);
            }
        }
    }

    private bool IsRevoked(TlsConnection connection, TlsFiles files) =>
        Array.Exists(connection.Chain, files.Revoked.Contains) || Array.Exists(connection.Ids, _review.IsRevoked);

    private void Close(TlsConnection connection)
    {
        if (_open.TryRemove(connection, out _))
        {
            connection.Abort();
            _log.Revoked(connection.CommonName);
        }
    }
}
