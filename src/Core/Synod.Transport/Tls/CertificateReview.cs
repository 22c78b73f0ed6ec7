using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Primitives.Tls;

namespace Synod.Transport.Tls;

/// <summary>How sure it is that the other end refuses a certificate.</summary>
internal enum FlawWeight
{
    /// <summary>It depends on settings of the other end, which can differ from those of this node.</summary>
    Possible,

    Certain,

    /// <summary>The certificate has expired or is revoked, so any other one is at least as good.</summary>
    Final,
}

/// <summary>A reason for which the other end would refuse a certificate of this node.</summary>
/// <param name="File">The file of the certificate.</param>
/// <param name="Reason">A phrase that follows "it".</param>
/// <param name="Weight">How sure the refusal is.</param>
internal sealed record CertificateFlaw(string File, string Reason, FlawWeight Weight);

/// <summary>
/// Checks the certificates of this node as the other end of a connection would. It assumes that a member has the same
/// authorities and rules as this node.
/// </summary>
/// <param name="settings">The rules.</param>
/// <param name="isForMembers">Whether the certificates are for the links between members.</param>
internal sealed class CertificateReview(TlsSettings settings, bool isForMembers)
{
    /// <summary>Returns the hosts by which the other end calls this node.</summary>
    public Func<IEnumerable<string>> Hosts { get; set; } = static () => [];

    /// <summary>Whether the cluster has revoked a <see cref="CertificateId"/>. It must not block.</summary>
    public Predicate<ulong> IsRevoked { get; set; } = static _ => false;

    /// <summary>
    /// The certificate whose end first stops handshakes. It is in a chain of this node, or it is the last of the
    /// trusted authorities. An authority that is being replaced does not count once no certificate here needs it.
    /// </summary>
    public static X509Certificate2 FirstToEnd(TlsFiles files, DateTimeOffset now)
    {
        var links = new[] { files.Inbound, files.Outbound }
            .SelectMany(own => ChainOf(files, own, CertificateRules.ServerUsage, now).Links.Select(Renewed));
        return links.Concat(files.Authorities.OrderBy(EndOf).TakeLast(1)).MinBy(EndOf)!;

        // The file of authorities can also have this one with a later end, which a handshake then finds.
        X509Certificate2 Renewed(X509Certificate2 link) => files.Authorities
            .Where(other => other.Subject == link.Subject && other.GetPublicKeyString() == link.GetPublicKeyString())
            .Append(link).MaxBy(EndOf)!;
    }

    public static DateTimeOffset EndOf(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime();

    /// <summary>
    /// Why new files must not replace those in use; null if they may. A flaw that both have does not count, because the
    /// other end evidently has other settings, or refuses this node already.
    /// </summary>
    public string? Objection(TlsFiles next, TlsFiles inUse, DateTimeOffset now)
    {
        var known = FlawsOf(inUse, now);
        if (known.Exists(static flaw => flaw.Weight == FlawWeight.Final))
        {
            return null;
        }
        if (FlawsOf(next, now).Except(known).FirstOrDefault() is { } flaw)
        {
            return Describe(flaw);
        }
        if (HasLostItsIssuer(next, inUse, now))
        {
            return Describe(new(next.Inbound.File, "lacks its intermediate authority", FlawWeight.Certain));
        }
        // Only the library knows which keys are too weak, and which fit the cipher suites.
        return TrialHandshake.FailureOf(next, settings, isForMembers) is { } failure
            ? Describe(new(next.Inbound.File, $"fails in a handshake: {failure}", FlawWeight.Certain))
            : null;
    }

    /// <summary>Why the other end certainly refuses these files; null if no such reason is known.</summary>
    public string? RefusalOf(TlsFiles files, DateTimeOffset now) =>
        FlawsOf(files, now).Find(static flaw => flaw.Weight != FlawWeight.Possible) is { } flaw ? Describe(flaw) : null;

    private static (X509Certificate2[] Links, X509ChainStatusFlags Status, bool IsTrusted) ChainOf(
        TlsFiles files, TlsIdentity own, string usage, DateTimeOffset now)
    {
        using var chain = new X509Chain { ChainPolicy = files.PolicyFor(usage) };
        chain.ChainPolicy.VerificationTime = now.LocalDateTime;
        chain.ChainPolicy.ExtraStore.AddRange(own.Chain);
        chain.Build(own.Chain[0]);
        var errors =
            TrustedAuthorities.RemainingErrors(files.Authorities, chain, SslPolicyErrors.RemoteCertificateChainErrors);
        return (
            [.. chain.ChainElements.Select(static link => link.Certificate)],
            chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, each) => all | each.Status),
            errors == SslPolicyErrors.None);
    }

    /// <summary>Without the root, the library cannot tell this from a chain that is complete for the clients.</summary>
    private static bool HasLostItsIssuer(TlsFiles next, TlsFiles inUse, DateTimeOffset now) =>
        ChainOf(next, next.Inbound, CertificateRules.ServerUsage, now).Links is [var alone]
        && inUse.Inbound.Chain.Skip(1).Any(sent => sent.Subject == alone.Issuer && sent.Subject != sent.Issuer);

    private string Describe(CertificateFlaw flaw) =>
        $"{flaw.File} cannot be used for TLS: {(isForMembers ? "members" : "clients")} would refuse its certificate, "
        + $"because it {flaw.Reason}";

    private List<CertificateFlaw> FlawsOf(TlsFiles files, DateTimeOffset now)
    {
        List<CertificateFlaw> flaws = [];
        var own = files.Inbound;
        try
        {
            flaws.AddRange(OfChain(files, own, CertificateRules.ServerUsage, now));
            flaws.AddRange(
                settings.ClusterNames is { } names ? OfMember(own).Concat(OfNames(own, names)) : OfHosts(own));
            if (isForMembers)
            {
                own = files.Outbound;
                flaws.AddRange(OfChain(files, own, CertificateRules.ClientUsage, now));
                flaws.AddRange(OfMember(own));
                flaws.AddRange(settings is { ClusterNames: null, NamesAllowed: false } ? OfHosts(own) : []);
            }
        }
        catch (CryptographicException e)
        {
            // The library parses an extension only when it is used.
            flaws.Add(new(own.File, $"is malformed: {e.Message}", FlawWeight.Certain));
        }
        return flaws;
    }

    private IEnumerable<CertificateFlaw> OfChain(TlsFiles files, TlsIdentity own, string usage, DateTimeOffset now)
    {
        var (links, status, isTrusted) = ChainOf(files, own, usage, now);
        // The library does not judge the dates of the last link in a chain that lacks its root.
        if (status.HasFlag(X509ChainStatusFlags.NotTimeValid)
            || EndOf(links[^1]) < now || now < links[^1].NotBefore.ToUniversalTime())
        {
            yield return new(own.File, "or an authority in its chain is outside its dates", FlawWeight.Final);
        }
        else if (status.HasFlag(X509ChainStatusFlags.NotValidForUsage))
        {
            var name = usage == CertificateRules.ServerUsage ? "serverAuth" : "clientAuth";
            yield return new(own.File, $"lacks the extended key usage {name}", FlawWeight.Certain);
        }
        else if (!isTrusted && settings.AuthorityFile is not null)
        {
            yield return new(
                own.File, $"is not from an authority in {settings.AuthorityFile}, or lacks an intermediate one",
                isForMembers ? FlawWeight.Certain : FlawWeight.Possible);
        }
        if (links.Any(link => files.Revoked.Contains((link.IssuerName.Name, link.SerialNumber))
            || IsRevoked(CertificateId.Of(link))))
        {
            yield return new(own.File, "is on the list of revoked certificates", FlawWeight.Final);
        }
    }

    /// <summary>A client can use other names than those that this node knows.</summary>
    private IEnumerable<CertificateFlaw> OfHosts(TlsIdentity own) =>
        from host in Hosts()
        where Uri.CheckHostName(host) != UriHostNameType.Unknown
            && !(isForMembers ? CertificateRules.NamesHost(own.Chain[0], host) : own.Chain[0].MatchesHostname(host))
        select new CertificateFlaw(
            own.File, $"does not name the host {host}", isForMembers ? FlawWeight.Certain : FlawWeight.Possible);

    /// <summary>Members that share a certificate accept it with any names, so the flaw is only possible.</summary>
    private IEnumerable<CertificateFlaw> OfNames(TlsIdentity own, IReadOnlyList<string> names) =>
        settings.NamesAllowed || names.Count == 0
        || names.Concat(Hosts()).Any(name => CertificateRules.NamesHost(own.Chain[0], name))
            ? []
            : [new(own.File, $"does not name {names[0]}", FlawWeight.Possible)];

    /// <summary>A member's list of allowed names need not have its own name.</summary>
    private IEnumerable<CertificateFlaw> OfMember(TlsIdentity own)
    {
        return CertificateRules.CheckMember(own.Chain[0], settings) is { } reason
            ? [new(own.File, reason, settings.NamesAllowed ? FlawWeight.Possible : FlawWeight.Certain)]
            : [];
    }
}
