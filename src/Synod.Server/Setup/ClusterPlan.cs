using System.Collections.Immutable;
using System.Security.Cryptography;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Setup;

/// <summary>What an operator has chosen. The settings of each member and the profiles follow from it.</summary>
/// <param name="Members">The members.</param>
/// <param name="Protocols">The protocols beside etcd's.</param>
/// <param name="Shared">Settings that all members get.</param>
internal sealed record ClusterPlan(
    IReadOnlyList<PlannedMember> Members, IReadOnlyList<string> Protocols,
    ImmutableSortedDictionary<string, string> Shared)
{
    private const string MembersKey = "members";
    private const string ProtocolsKey = "serve";
    private const int TokenDigits = 16;

    /// <summary>ZeroMQ is missing, because it has no TLS.</summary>
    private static readonly Dictionary<string, ApiDescriptor> s_apis = new(StringComparer.Ordinal)
    {
        ["redis"] = new RedisDescriptor(),
        ["s3"] = new S3Descriptor(),
        ["zodb"] = new ZeoDescriptor(),
        ["zookeeper"] = new ZooKeeperDescriptor(),
    };

    /// <summary>With another value, a copied folder could found a cluster, or serve without users.</summary>
    private static readonly string[] s_fixed =
    [
        ServeSettings.Name, ServeSettings.InitialCluster, ServeSettings.InitialClusterState,
        ServeSettings.InitialAdvertisePeerUrls, SecuritySettings.Certificates, SecuritySettings.RequireAuth,
    ];

    public static ClusterPlan Empty { get; } =
        new([], [], ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    public static string[] Split(string list) =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public static ClusterPlan Of(Dictionary<string, string> file) => new(
        [.. Split(file.GetValueOrDefault(MembersKey, "")).Select(PlannedMember.Parse)],
        Split(file.GetValueOrDefault(ProtocolsKey, "")),
        Empty.Shared.AddRange(file).RemoveRange([MembersKey, ProtocolsKey]));

    public IEnumerable<KeyValuePair<string, string>> ToFile() =>
        [new(MembersKey, string.Join(',', Members)), new(ProtocolsKey, string.Join(',', Protocols)), .. Shared];

    /// <summary>The same choices for another cluster, which no member of this one can join.</summary>
    public ClusterPlan ForNewCluster(IEnumerable<PlannedMember> founders) => this with
    {
        Members = [.. founders],
        Shared = Shared.SetItem(
            ServeSettings.InitialClusterToken, RandomNumberGenerator.GetHexString(TokenDigits, lowercase: true)),
    };

    /// <summary>Adds protocols, and takes settings as <c>NAME=VALUE</c>. An empty value restores the default.</summary>
    public ClusterPlan With(IEnumerable<string> protocols, IEnumerable<string> settings)
    {
        var shared = Shared;
        foreach (var setting in settings)
        {
            if (setting.Split('=', 2) is not [var name, var value] || value.Any(char.IsControl))
            {
                throw new UserErrorException(["--set: write NAME=VALUE, such as log-format=json"]);
            }
            if (name == ServeSettings.InitialClusterToken)
            {
                throw new UserErrorException([$"{name} is chosen by synod setup, and cannot be set"]);
            }
            shared = value.Length == 0 ? shared.Remove(name) : shared.SetItem(name, value);
        }
        return this with { Protocols = [.. Protocols.Union(protocols)], Shared = shared };
    }

    /// <summary>Reads the settings of each member as <c>synod serve</c> will.</summary>
    /// <exception cref="UserErrorException">One of them would not start.</exception>
    public void Validate()
    {
        List<string> errors =
        [
            .. Protocols.Except(s_apis.Keys).Select(
                static name => $"--serve: \"{name}\" is none of {string.Join(", ", s_apis.Keys)}"),
            .. Shared.Keys.Intersect(s_fixed).Select(
                static name => $"{name} is chosen by synod setup, and cannot be set"),
            .. Shared.Keys.Where(static name => ServeSettings.All.Find(name) is null).Select(
                static name => $"{name} is not a setting; see synod serve --help"),
            .. from path in Installation.WrittenPaths(Shared)
               where path is not ['/', _, ..] || path.AsSpan().ContainsAny(" \"'\\%")
               select $"{path}: the service needs a full path without spaces, quotes, \\ and %",
        ];
        if (Members.Count == 0 || Members.DistinctBy(each => each.Name.ToUpperInvariant()).Count() < Members.Count)
        {
            errors.Add("a cluster needs members, each with a name of its own");
        }
        foreach (var member in Members.TakeWhile(_ => errors.Count == 0))
        {
            var sources = SettingSources.Gather(SettingsOf(member), new Dictionary<string, string>(), File.ReadAllText);
            ServeOptionsReader.Read(sources, out var found);
            errors.AddRange(found);
        }
        if (errors.Count > 0)
        {
            throw new UserErrorException(errors);
        }
    }

    public Dictionary<string, string> SettingsOf(PlannedMember member)
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [ServeSettings.Name] = member.Name,
            [ServeSettings.DataDirectory] = Installation.DataDirectory,
            [BackupSettings.Folder] = Installation.BackupDirectory,
            [SecuritySettings.Certificates] = Installation.CertificatesDirectory,
            [SecuritySettings.RequireAuth] = "true",
            [ServeSettings.InitialCluster] = string.Join(',', Members),
            [ServeSettings.InitialClusterState] = "existing",
            [ServeSettings.AdvertiseClientUrls] = member.UrlOf("https", PlannedMember.ClientPort),
            [ServeSettings.ListenClientUrls] = member.ListenUrlOf("https", PlannedMember.ClientPort),
            [ServeSettings.ListenPeerUrls] = member.ListenUrlOf("https", PlannedMember.PeerPort),
            [ServeSettings.ListenMetricsUrls] = member.ListenUrlOf("http", PlannedMember.MetricsPort),
        };
        foreach (var api in Protocols.Select(static name => s_apis[name]))
        {
            settings[api.ListenSetting] = member.ListenUrlOf(api.Scheme + "s", api.Port);
        }
        if (Protocols.Contains("s3"))
        {
            settings[S3Descriptor.KeysOnly] = "true"; // Few S3 clients can show a certificate.
        }
        foreach (var (name, value) in Shared)
        {
            settings[name] = value;
        }
        return settings;
    }

    /// <summary>The profile of a user whose files have this prefix, relative to the profile.</summary>
    public IEnumerable<KeyValuePair<string, string>> ProfileOf(string user, string prefix) =>
    [
        new("endpoints", UrlsOf("https", PlannedMember.ClientPort)),
        .. from name in Protocols
           where name is "redis" or "zodb"
           let api = s_apis[name]
           select KeyValuePair.Create($"{api.Scheme}-endpoints", UrlsOf(api.Scheme + "s", api.Port)),
        new("cacert", $"{prefix}ca.crt"),
        new("cert", $"{prefix}{user}.crt"),
        new("key", $"{prefix}{user}.key"),
    ];

    private string UrlsOf(string scheme, int port) => string.Join(',', Members.Select(m => m.UrlOf(scheme, port)));
}
