using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>The user of a connection. It logs in with its certificate, or with the scheme <c>digest</c>.</summary>
internal sealed class ConnectionUser(ClientLogin login, Authenticator users)
{
    /// <summary>The password of the user comes first, and those for ACLs after it.</summary>
    private const int UncheckedMax = 4;

    private static readonly ConditionalWeakTable<Rights, TreeScope> s_scopes = [];

    /// <summary>A client sends a password once for a connection, so it is kept while authentication is off.</summary>
    private readonly Queue<(string Name, string Password)> _unchecked = new();

    /// <summary>Further passwords are then only for ACLs, and must not count as failed logins.</summary>
    private bool _hasLoggedIn;

    /// <summary>A user's password before authentication is on. Events cannot wait for its check afterwards.</summary>
    private (string Name, string Password)? _early;

    public bool IsRequired => login.IsRequired;

    /// <summary>It is empty without a login.</summary>
    public string Name => login.Caller.Name;

    public AuditClient Client => login.Audit;

    /// <summary>Whether <see cref="TryLogInAsync"/> must precede the next request.</summary>
    public bool MustLogIn => _early is not null || (_unchecked.Count > 0 && IsRequired);

    public TreeAccess Access => login.IsRequired && login.Rights.IsRoot ? TreeAccess.Root : Scope.Access;

    public TreeScope Scope => s_scopes.GetValue(login.Rights, ScopeOf);

    public static ClientIdentities IdentitiesOf(ConnectionContext connection)
    {
        var address = (connection.RemoteEndPoint as IPEndPoint)?.Address;
        var certificate = connection.Features.Get<TlsConnection>() is { CommonName: not null } tls
            ? tls.Stream.RemoteCertificate as X509Certificate2
            : null;
        return new ClientIdentities(
            (address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.ToString(),
            certificate is null ? null : SubjectOf(certificate.SubjectName));
    }

    /// <summary>Returns false if this member cannot know the present users.</summary>
    public async ValueTask<bool> TryCatchUpAsync() => await login.CatchUpAsync().ConfigureAwait(false) is null;

    /// <summary>Records a denied request, or a change of an ACL.</summary>
    public void Audit(in Request request, AuditResult result) =>
        Client.Record(request.Op.ToString(), RequestSubject.Of(request), result);

    /// <summary>Looks at an auth request, and keeps its password for <see cref="TryLogInAsync"/>.</summary>
    public void TakePassword(ReadOnlySpan<byte> body)
    {
        var credentials = ClientIdentities.ReadCredentials(body, out var scheme);
        if (scheme.SequenceEqual(Acls.Digest) && credentials.Length <= ClientIdentities.BytesMax
            && Encoding.UTF8.GetString(credentials).Split(':', 2) is [var name, var password]
            && (IsRequired || _unchecked.Count < UncheckedMax) && !_unchecked.Contains((name, password)))
        {
            _unchecked.Enqueue((name, password));
            _early = !IsRequired && !_hasLoggedIn && users.Access.Users.ContainsKey(name) ? (name, password) : null;
        }
    }

    /// <summary>Checks the kept passwords in their order. Returns false if that is not possible now.</summary>
    public async Task<bool> TryLogInAsync(CancellationToken cancellation)
    {
        if (_early is var (name, password))
        {
            _early = null; // After a failure, the password is still in the queue.
            var early = await login.LogInConnectionAsync(name, password, cancellation).ConfigureAwait(false);
            _hasLoggedIn = !early.Caller.IsAnonymous;
        }
        while (IsRequired && _unchecked.TryDequeue(out var next))
        {
            if (_hasLoggedIn && Access != TreeAccess.None)
            {
                continue;
            }
            var result = await login.LogInAsync(next.Name, next.Password, cancellation).ConfigureAwait(false);
            _hasLoggedIn |= result.Failure is null;
            // Wrong credentials are no error, because they can be meant only for ACLs.
            if (result.Failure is not (null or Failure.BadCredentials))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>The name as in RFC 2253, which ZooKeeper uses in ACLs; null if a value is no text.</summary>
    internal static string? SubjectOf(X500DistinguishedName name)
    {
        var parts = SubjectNames.PartsOf(name.RawData);
        parts.Reverse();
        return parts.Count == 0 || parts.Exists(static part => part.Exists(static each => each.Text is null))
            ? null
            : string.Join(',', parts.Select(static part => string.Join('+', part.Select(TextOf))));
    }

    private static string TextOf(NameAttribute attribute)
    {
        var type = attribute.Type switch
        {
            "2.5.4.3" => "CN",
            "2.5.4.6" => "C",
            "2.5.4.7" => "L",
            "2.5.4.8" => "ST",
            "2.5.4.9" => "STREET",
            "2.5.4.10" => "O",
            "2.5.4.11" => "OU",
            "0.9.2342.19200300.100.1.1" => "UID",
            "0.9.2342.19200300.100.1.25" => "DC",
            var number => number,
        };
        var escaped = attribute.Text!.Select(static c => ",=+<>#;\"\\".Contains(c) ? $"\\{c}" : $"{c}");
        return $"{type}={string.Concat(escaped)}";
    }

    private static TreeScope ScopeOf(Rights rights) => rights.IsRoot ? TreeScope.Whole : new(
        from subtree in rights.Subtrees where subtree.Mode != AccessMode.Write select subtree.Path,
        from subtree in rights.Subtrees where subtree.Mode != AccessMode.Read select subtree.Path);
}
