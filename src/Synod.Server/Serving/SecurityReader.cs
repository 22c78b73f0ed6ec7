using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using Synod.Hosting.Security;
using Synod.Node.Settings;
using Synod.Server.CommandLine;
using Synod.Server.Serving.Apis;
using Synod.Transport.Tls;
using static Synod.Server.Serving.SecuritySettings;

namespace Synod.Server.Serving;

/// <summary>Reads the <see cref="SecuritySettings"/>.</summary>
/// <param name="sources">The settings.</param>
/// <param name="reader">Reads values, and reports wrong ones.</param>
internal sealed class SecurityReader(SettingSources sources, ISettingReader reader)
{
    /// <summary>As in etcd, the suites of TLS 1.3 are always allowed.</summary>
    private static readonly TlsCipherSuite[] s_suitesOfTls13 =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ];

    /// <summary>Adds the settings to those of a node.</summary>
    public ServeOptions AddTo(ServeOptions options)
    {
        var node = options.Node;
        var defaults = node.Authentication;
        var (versions, suites) = (ReadVersions(), ReadSuites());
        var clients = ReadFiles("", node.Name, ClientRevocationFile, ClientAllowedHosts);
        var peers = ReadFiles(Peer, node.Name, PeerRevocationFile, PeerAllowedHosts, PeerAllowedNames);
        RequireFiles(ServeSettings.ListenClientUrls, node.ListenClientUrls, clients, "");
        RequireFiles(ServeSettings.ListenMetricsUrls, node.ListenMetricsUrls, clients, "");
        if (Text(DiscoverySettings.Discover) is null && !SecretSettings.IsGiven(reader))
        {
            RequireFiles(
                ServeSettings.InitialCluster, node.InitialCluster.Select(member => member.PeerUrl), peers, Peer);
        }
        if (node.InitialCluster.Any(member => member.Name == node.Name && member.PeerUrl.IsTls)
            && peers is not null && !node.ListenPeerUrl.IsTls)
        {
            reader.Refuse(
                ServeSettings.ListenPeerUrls, $"{node.ListenPeerUrl} needs https:, as in this node's peer URL");
        }
        node = node with
        {
            Insecure = reader.ReadTruth(Insecure, false),
            ClientTls = clients is null ? null : clients with { Versions = versions, CipherSuites = suites },
            PeerTls = peers is null ? null : peers with
            {
                Versions = versions,
                CipherSuites = suites,
                OutboundCertificateFile = Text(PeerOutboundCertificateFile),
                OutboundKeyFile = Text(PeerOutboundKeyFile),
            },
            Authentication = new AuthenticationOptions
            {
                BcryptCost = Number(BcryptCost, AuthenticationOptions.BcryptCostMin, AuthenticationOptions.BcryptCostMax)
                    ?? defaults.BcryptCost,
                TokenTimeToLive = Number(TokenTimeToLive, 1, int.MaxValue) is { } seconds
                    ? TimeSpan.FromSeconds(seconds)
                    : defaults.TokenTimeToLive,
            },
        };
        try
        {
            node = node with { Authentication = TokenSetting.AddTo(node.Authentication, Text(Token)) };
        }
        catch (FormatException e)
        {
            reader.Refuse(Token, e.Message);
        }
        node = node with { Authentication = ReadRequirement(node.Authentication, clients) };
        return options with { Node = node };
    }

    private AuthenticationOptions ReadRequirement(AuthenticationOptions options, TlsSettings? clients)
    {
        var file = Text(RootPasswordFile);
        options = options with
        {
            IsRequired = reader.ReadTruth(RequireAuth, false),
            AdmitsCertificates = clients?.AuthorityFile is not null && Text(Certificates) is null,
        };
        try
        {
            return options with { RootPassword = file is null ? null : Passwords.Read(file) };
        }
        catch (UserErrorException e)
        {
            reader.Refuse(RootPasswordFile, e.Message);
            return options;
        }
    }

    private void RequireFiles(string setting, IEnumerable<NodeUrl> urls, TlsSettings? tls, string prefix)
    {
        if (tls is null && urls.FirstOrDefault(static url => url.IsTls) is { } url)
        {
            reader.Refuse(setting, $"{url} needs --certs or --{prefix}{CertificateFile}");
        }
    }

    /// <summary>A rule without the files that it needs is refused, because the operator relies on its effect.</summary>
    private TlsSettings? ReadFiles(string prefix, string name, string revocations, string hosts, string? names = null)
    {
        var namesUsers = reader.ReadTruth(prefix + CertificateAuth, false);
        var tls = Text(prefix + CertificateFile) is { } file
            ? new TlsSettings { CertificateFile = file, KeyFile = "", NamesUsers = namesUsers }
            : Text(Certificates) is { } directory ? new CertificateAuthority(directory).SettingsOf(name) : null;
        tls = tls is null ? null : tls with
        {
            KeyFile = Text(prefix + KeyFile) ?? tls.KeyFile,
            AuthorityFile = Text(prefix + AuthorityFile) ?? tls.AuthorityFile,
            RevocationFile = Text(revocations) ?? tls.RevocationFile,
            AllowedHosts = List(hosts),
            AllowedCommonNames = List(names),
            NamesUsers = Text(prefix + CertificateAuth) is null ? tls.NamesUsers : namesUsers,
        };
        Require(tls is not null, prefix + CertificateFile, prefix + KeyFile, prefix + AuthorityFile);
        Require(tls is not { KeyFile: "" }, prefix + KeyFile, prefix + CertificateFile);
        Require(
            tls?.AuthorityFile is not null, prefix + AuthorityFile,
            revocations, hosts, names, namesUsers ? prefix + CertificateAuth : null);
        return tls;
    }

    private void Require(bool isPresent, string needed, params string?[] dependents)
    {
        foreach (var setting in dependents.Where(setting => !isPresent && Text(setting) is not null))
        {
            reader.Refuse(setting!, $"it needs --{needed}");
        }
    }

#pragma warning disable CA5398 // The operator chooses the versions.
    private SslProtocols ReadVersions()
    {
        var (min, max) = (Version(VersionMin) ?? SslProtocols.Tls12, Version(VersionMax) ?? SslProtocols.Tls13);
        if (min > max)
        {
            reader.Refuse(VersionMin, $"it is higher than --{VersionMax}");
        }
        return min | max;
    }

    private SslProtocols? Version(string setting) => Text(setting) switch
    {
        null => null,
        "TLS1.2" => SslProtocols.Tls12,
        "TLS1.3" => SslProtocols.Tls13,
        _ => Refused<SslProtocols>(setting, "neither TLS1.2 nor TLS1.3"),
    };
#pragma warning restore CA5398

    private CipherSuitesPolicy? ReadSuites()
    {
        List<TlsCipherSuite> suites = [];
        foreach (var name in List(CipherSuites))
        {
            // Go omits the hash in the names of the ChaCha20 suites.
            if (Enum.TryParse(name, out TlsCipherSuite suite) || Enum.TryParse(name + "_SHA256", out suite))
            {
                suites.Add(suite);
            }
            else
            {
                reader.Refuse(
                    CipherSuites, $"\"{name}\" is not a suite such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
            }
        }
        if (suites.Count == 0)
        {
            return null;
        }
        if (OperatingSystem.IsWindows())
        {
            reader.Refuse(CipherSuites, "Windows chooses the suites by its own policy; remove it");
            return null;
        }
        return new CipherSuitesPolicy(suites.Union(s_suitesOfTls13));
    }

    private int? Number(string setting, int min, int max) => Text(setting) is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : Refused<int>(setting, $"not a whole number from {min} to {max}");

    private T? Refused<T>(string setting, string problem)
        where T : struct
    {
        reader.Refuse(setting, $"\"{Text(setting)}\" is {problem}");
        return null;
    }

    private string[] List(string? setting) =>
        Text(setting)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private string? Text(string? setting) =>
        setting is not null && sources.Find(setting)?.Text is { Length: > 0 } text ? text : null;
}
