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
    private const string AddingKey = "adding";
    private const string RemovingKey = "removing";
    private const string RetiredKey = "retired";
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

    /// <summary>The members that a deployment adds, until they vote.</summary>
    public IReadOnlyList<PlannedMember> Adding { get; init; } = [];

    /// <summary>The members that a deployment removes.</summary>
    public IReadOnlyList<string> Removing { get; init; } = [];

    /// <summary>The removed members whose service and certificates a deployment must still end.</summary>
    public IReadOnlyList<PlannedMember> Retired { get; init; } = [];

    public static ClusterPlan Of(Dictionary<string, string> file)
    {
        var shared = Empty.Shared.AddRange(file)
            .RemoveRange([MembersKey, ProtocolsKey, AddingKey, RemovingKey, RetiredKey]);
        return new(MembersIn(MembersKey), Split(file.GetValueOrDefault(ProtocolsKey, "")), shared)
        {
            Adding = MembersIn(AddingKey),
            Removing = Split(file.GetValueOrDefault(RemovingKey, "")),
            Retired = MembersIn(RetiredKey),
        };

        PlannedMember[] MembersIn(string key) =>
            [.. Split(file.GetValueOrDefault(key, "")).Select(PlannedMember.Parse)];
    }

    /// <summary>The plan from which the settings of a member follow.</summary>
    /// <exception cref="UserErrorException">They do not name that member.</exception>
    public static ClusterPlan OfSettings(IReadOnlyDictionary<string, string> settings)
    {
        var members = settings.GetValueOrDefault(ServeSettings.InitialCluster, "");
        var plan = Empty with
        {
            Members = [.. Split(members).Select(PlannedMember.Parse)],
            Protocols = [.. from api in s_apis where settings.ContainsKey(api.Value.ListenSetting) select api.Key],
        };
        var own = plan.Members.FirstOrDefault(each => each.Name == settings.GetValueOrDefault(ServeSettings.Name))
            ?? throw new UserErrorException([$"{Installation.SettingsFile} does not list its own member"]);
        return plan with { Shared = plan.Shared.AddRange(settings.Except(plan.SettingsOf(own))) };
    }

    public IEnumerable<KeyValuePair<string, string>> ToFile()
    {
        KeyValuePair<string, string>[] changes =
        [
            new(AddingKey, string.Join(',', Adding)), new(RemovingKey, string.Join(',', Removing)),
            new(RetiredKey, string.Join(',', Retired)),
        ];
        return
        [
            new(MembersKey, string.Join(',', Members)), .. changes.Where(static each => each.Value.Length > 0),
            new(ProtocolsKey, string.Join(',', Protocols)), .. Shared,
        ];
    }

    /// <summary>The same choices for another cluster, which no member of this one can join.</summary>
    public ClusterPlan ForNewCluster(IEnumerable<PlannedMember> founders) => Empty with
    {
        Members = [.. founders],
        Protocols = Protocols,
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
            .. ServicePaths.MistakesIn(Shared),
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

    /// <summary>The addresses of a protocol that the members serve.</summary>
    public IEnumerable<Uri> AddressesOf(string protocol) => Protocols.Contains(protocol)
        ? Members.Select(member => new Uri(member.UrlOf(s_apis[protocol].Scheme + "s", s_apis[protocol].Port)))
        : [];

    private string UrlsOf(string scheme, int port) => string.Join(',', Members.Select(m => m.UrlOf(scheme, port)));
}
