using System.Net;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Primitives;

namespace Synod.Transport.Tls;

/// <summary>
/// A small authority for one cluster, in one directory: <c>ca.crt</c>, <c>ca.key</c>, the revocation list
/// <c>ca.crl</c>, and <c>NAME.crt</c> with <c>NAME.key</c> for each member and user. All keys are ECDSA P-256.
/// </summary>
/// <param name="directory">The directory.</param>
internal sealed class CertificateAuthority(string directory)
{
    private const string OwnName = "ca";
    private const string ListLabel = "X509 CRL";
    private const int SerialBytes = 16;
    private const int NameCharactersMax = 64;

    /// <summary>Certificates begin this much before their creation, because the clocks of machines differ.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    /// <summary>The certificate of the authority.</summary>
    public string AuthorityFile => CertificateFileOf(OwnName);

    /// <summary>The list of revoked certificates.</summary>
    public string RevocationFile => Path.Combine(directory, OwnName + ".crl");

    /// <summary>The result of <see cref="Vouch"/>. While it exists, each new file of a member has it too.</summary>
    internal string BridgeFile => Path.Combine(directory, OwnName + ".bridge");

    /// <summary>The certificate of a member or user.</summary>
    public string CertificateFileOf(string name) => Path.Combine(directory, name + ".crt");

    /// <summary>The private key of a member or user.</summary>
    public string KeyFileOf(string name) => Path.Combine(directory, name + ".key");

    /// <summary>The settings of mutual TLS for a member, with users named by their certificates.</summary>
    public TlsSettings SettingsOf(string member) => new()
    {
        CertificateFile = CertificateFileOf(member),
        KeyFile = KeyFileOf(member),
        AuthorityFile = AuthorityFile,
        RevocationFile = RevocationFile,
        NamesUsers = true,
    };

    /// <summary>Creates the authority and its empty revocation list.</summary>
    /// <exception cref="IOException">The directory has an authority already.</exception>
    public void Create(DateTimeOffset now, TimeSpan validity)
    {
        if (File.Exists(AuthorityFile) || File.Exists(KeyFileOf(OwnName)))
        {
            throw new IOException($"{directory} has an authority already; use another directory for a new one");
        }
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Directory.CreateDirectory(directory);
        using var authority = SignItself($"Synod authority {RandomNumberGenerator.GetHexString(8)}", key, now, validity);
        Store(OwnName, authority, key);
        Store(new CertificateRevocationListBuilder(), BigInteger.One, authority, now);
    }

    /// <summary>Issues a certificate with a new key. Earlier certificates of the name stay valid.</summary>
    /// <param name="name">The name of the member or user.</param>
    /// <param name="hosts">The host names and IP addresses of a member; empty for a user.</param>
    /// <param name="now">The current time.</param>
    /// <param name="validity">How long the certificate is valid. It never outlasts the authority.</param>
    /// <exception cref="ArgumentException">The name or a host is invalid.</exception>
    public void Issue(string name, IReadOnlyCollection<string> hosts, DateTimeOffset now, TimeSpan validity)
    {
        ArgumentNullException.ThrowIfNull(hosts);
        var history = HistoryFileOf(name);
        using var authority = Load();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = Sign(authority, name, hosts, key, now, validity);
        Directory.CreateDirectory(Path.GetDirectoryName(history)!);
        File.AppendAllLines(history, [certificate.SerialNumber]);
        var bridge = hosts.Count > 0 && File.Exists(BridgeFile) ? "\n" + File.ReadAllText(BridgeFile).TrimEnd() : "";
        Store(name, certificate, key, bridge);
    }

    /// <summary>Signs a successor, so that a client that knows only this authority accepts its certificates.</summary>
    internal string Vouch(X509Certificate2 successor)
    {
        using var authority = Load();
        var request = new CertificateRequest(successor.SubjectName, successor.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in successor.Extensions)
        {
            request.CertificateExtensions.Add(extension);
        }
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using var bridge = request.Create(
            authority, authority.NotBefore, authority.NotAfter, RandomNumberGenerator.GetBytes(SerialBytes));
        return bridge.ExportCertificatePem();
    }

    /// <summary>Records the present certificate of a name as its newest, although it was issued elsewhere.</summary>
    internal void Adopt(string name)
    {
        var history = HistoryFileOf(name);
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(CertificateFileOf(name));
        Directory.CreateDirectory(Path.GetDirectoryName(history)!);
        var earlier = File.Exists(history) ? SerialsOf(name).Except([certificate.SerialNumber]) : [];
        Write(history, string.Join('\n', earlier.Append(certificate.SerialNumber)), isSecret: false);
    }

    /// <summary>Revokes all certificates that were issued for a name so far.</summary>
    /// <exception cref="IOException">No certificate was issued for the name.</exception>
    public void Revoke(string name, DateTimeOffset now) => Revoke(SerialsOf(name), now);

    /// <summary>The serial numbers of all certificates of a name, also from earlier authorities, oldest first.</summary>
    internal string[] SerialsOf(string name)
    {
        var history = HistoryFileOf(name);
        var serials = File.Exists(history)
            ? File.ReadAllText(history).Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)
            : [];
        if (!serials.All(static serial => serial.Length % 2 == 0 && serial.All(char.IsAsciiHexDigitUpper)))
        {
            throw new IOException($"{history} has a line that is no serial number");
        }
        return serials.Length > 0
            ? serials
            : throw new IOException($"the authority in {directory} has issued no certificate for {name}");
    }

    internal RevocationList ReadRevoked() => new TlsFileReader(validAt: null).ReadRevoked(RevocationFile);

    /// <summary>The lists of other authorities stay in the file. Otherwise their certificates would work again.</summary>
    internal void Revoke(IEnumerable<string> serials, DateTimeOffset now)
    {
        using var authority = Load();
        var list = new CertificateRevocationListBuilder();
        var number = BigInteger.Zero;
        var others = "";
        foreach (var (issuer, encoded) in ReadRevoked().Lists)
        {
            if (issuer == authority.SubjectName.Name && number.IsZero)
            {
                list = CertificateRevocationListBuilder.Load(encoded, out number);
            }
            else
            {
                others += "\n" + PemEncoding.WriteString(ListLabel, encoded);
            }
        }
        foreach (var serial in serials.Select(Convert.FromHexString))
        {
            list.RemoveEntry(serial);
            list.AddEntry(serial, now);
        }
        Store(list, number + 1, authority, now, others);
    }

    internal static X509Certificate2 SignItself(string name, ECDsa key, DateTimeOffset now, TimeSpan validity) =>
        RequestFor(name, key, isAuthority: true).CreateSelfSigned(now - ClockSkew, now + validity);

    internal static X509Certificate2 Sign(
        X509Certificate2 authority, string name, IReadOnlyCollection<string> hosts, ECDsa key, DateTimeOffset now,
        TimeSpan validity)
    {
        var request = RequestFor(name, key, isAuthority: false);
        OidCollection usages = [new Oid(CertificateRules.ClientUsage)];
        if (hosts.Count > 0)
        {
            usages.Add(new Oid(CertificateRules.ServerUsage));
            request.CertificateExtensions.Add(AlternativeNames(hosts));
        }
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        return request.Create(
            authority, now - ClockSkew, now + validity < authority.NotAfter ? now + validity : authority.NotAfter,
            RandomNumberGenerator.GetBytes(SerialBytes));
    }

    private static CertificateRequest RequestFor(string name, ECDsa key, bool isAuthority)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        var usage = isAuthority
            ? X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign
            : X509KeyUsageFlags.DigitalSignature;
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X509Extension AlternativeNames(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(Uri.CheckHostName(host is ['*', '.', .. var domain] ? domain : host)
                    is UriHostNameType.Dns
                    ? host
                    : throw new ArgumentException($"\"{host}\" is neither a host name nor an IP address"));
            }
        }
        return names.Build();
    }

    /// <summary>Replaces a file in one step, because a running node can read it at any time.</summary>
    internal static void Write(string path, string pem, bool isSecret)
    {
        var temporary = path + ".new";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        File.Delete(temporary);
        using (var writer = new StreamWriter(temporary, options))
        {
            writer.WriteLine(pem);
        }
        HeldFiles.Move(temporary, path);
    }

    /// <summary>The file with the serial numbers of all certificates of a name.</summary>
    private string HistoryFileOf(string name) =>
        name is [not '.', ..] and { Length: <= NameCharactersMax }
        && !name.Equals(OwnName, StringComparison.OrdinalIgnoreCase)
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@')
            ? Path.Combine(directory, "issued", name)
            : throw new ArgumentException(
                // A password can follow a colon.
                $"\"{(name.Split(':') is [var user, _, ..] ? user + ":***" : name)}\" is invalid: a name has up to "
                + $"{NameCharactersMax} letters, digits and - _ . @, and is not ca");

    /// <summary>While an authority is replaced, the file has several. The key selects one.</summary>
    internal X509Certificate2 Load()
    {
        var keyFile = KeyFileOf(OwnName);
        if (!File.Exists(keyFile))
        {
            throw new IOException($"{keyFile} is missing; create an authority with synod certs init");
        }
        Exception? mismatch = null;
        foreach (var candidate in ReadAuthorities())
        {
            try
            {
                return X509Certificate2.CreateFromPem(candidate.ExportCertificatePem(), File.ReadAllText(keyFile));
            }
            catch (Exception e) when (e is CryptographicException or ArgumentException)
            {
                mismatch = e;
            }
        }
        throw new CryptographicException(
            $"{keyFile} is not the key of an authority in {AuthorityFile}; bring back the two files that belong together",
            mismatch);
    }

    internal X509Certificate2Collection ReadAuthorities() =>
        new TlsFileReader(validAt: null).ReadAuthorities(AuthorityFile);

    private void Store(string name, X509Certificate2 certificate, ECDsa key, string chain = "")
    {
        Write(KeyFileOf(name), key.ExportPkcs8PrivateKeyPem(), isSecret: true);
        Write(CertificateFileOf(name), certificate.ExportCertificatePem() + chain, isSecret: false);
    }

    private void Store(
        CertificateRevocationListBuilder list, BigInteger number, X509Certificate2 authority, DateTimeOffset now,
        string otherLists = "")
    {
        var signed = list.Build(authority, number, authority.NotAfter, HashAlgorithmName.SHA256, null, now - ClockSkew);
        Write(RevocationFile, PemEncoding.WriteString(ListLabel, signed) + otherLists, isSecret: false);
    }
}
