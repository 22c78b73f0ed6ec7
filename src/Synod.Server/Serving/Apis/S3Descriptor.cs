using Synod.Api.S3;
using Synod.Blobs;
using Synod.Blobs.Placement;
using Synod.Hosting;
using Synod.Node.Checkup;

namespace Synod.Server.Serving.Apis;

internal sealed class S3Descriptor() : ApiDescriptor("s3", "http", 9000)
{
    private const string Domains = "s3-domains";
    private const string CollectInterval = "s3-collect-interval";
    public const string KeysOnly = "s3-keys-only";
    private const string Copies = "s3-copies";
    private const string Capacity = "s3-capacity";
    private const string ReplaceAfter = "s3-replace-after";

    public override string Clients => "S3 clients";

    public override string DevFlag => "--s3";

    protected override string ListenHelp =>
        "Addresses to listen on for S3 clients, comma-separated, e.g. http://127.0.0.1:9000. If one member has "
        + "it, all keep a copy of the objects.";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
    [
        new(Domains, "NAMES",
            "The host names of the endpoints that S3 clients use, comma-separated, e.g. s3.example.com. A request to "
            + "BUCKET.NAME goes to that bucket. localhost and the hosts of advertise-client-urls always count. "
            + "Any other name with a dot is refused."),
        new(CollectInterval, "TIME",
            "How often the object store repairs and collects chunks. Deleted content stays at least this long. "
            + "[default: 10m]"),
        new(KeysOnly, ServeSetting.Switch, "S3 clients need an access key, but no certificate."),
        new(Copies, "3|all",
            "How many members keep the content of an object. With 3, each member and learner adds capacity. The "
            + "cluster takes the value when all members with one agree. [default: that of the cluster, at first all]"),
        new(Capacity, "SIZE",
            "The most content of objects on this member, e.g. 500GB or 2TiB. With three copies, it decides the "
            + "member's share. [default: all that the disk takes]"),
        new(ReplaceAfter, "TIME",
            "With three copies: the time after which the share of a dead member is copied to others. [default: 10m]"),
    ];

    public static string[] ReadDomains(ISettingReader settings)
    {
        var names = (settings.ReadText(Domains) ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (names.FirstOrDefault(static name => Uri.CheckHostName(name) != UriHostNameType.Dns) is { } wrong)
        {
            settings.Refuse(Domains, $"\"{wrong}\" is not a host name such as s3.example.com, without a port");
        }
        return names;
    }

    public override string DevAdvice(IReadOnlyList<int> ports) => $"""
        S3 clients work with any key (docs/protocols/s3-clients.md, package awscli):
          aws s3 mb s3://demo --no-sign-request --endpoint-url {LocalUrl(ports[0])}
          echo hello | aws s3 cp - s3://demo/greeting --no-sign-request --endpoint-url {LocalUrl(ports[0])}
          aws s3 cp s3://demo/greeting - --no-sign-request --endpoint-url {LocalUrl(ports[^1])}
        """;

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var (domains, isKeysOnly) = (ReadDomains(settings), settings.ReadTruth(KeysOnly, false));
        var interval = settings.ReadInterval(CollectInterval, new BlobOptions().CollectInterval);
        // A member can also list names of its own machine, as the chart's members do.
        var own = $"{settings.ReadText(ServeSettings.Name)}.";
        var names = domains.Where(name => !name.StartsWith(own, StringComparison.OrdinalIgnoreCase)).Distinct()
            .Order(StringComparer.OrdinalIgnoreCase);
        var placement = ReadPlacement(settings);
        return new(urls)
        {
            Shared =
            [
                new(Domains, string.Join(',', names.DefaultIfEmpty("none"))),
                .. placement.Copies == ContentCopies.Unset
                    ? Array.Empty<SharedSetting>()
                    : [new(Copies, placement.Copies == ContentCopies.Three ? "3" : "all")],
            ],
            Blobs = new BlobOptions { CollectInterval = interval, Placement = placement },
            Http = node => new S3Api(node, urls, node.Http.Loggers, isKeysOnly) { Domains = domains },
        };
    }

    /// <summary>With three copies, a restore writes only the member's share of the content.</summary>
    public static StandbyStores ForRestore(ISettingReader settings) =>
        new() { Blobs = new BlobOptions { Placement = ReadPlacement(settings) } };

    private static PlacementOptions ReadPlacement(ISettingReader settings)
    {
        var (copies, capacity) = (settings.ReadText(Copies)?.Trim(), settings.ReadText(Capacity));
        var options = new PlacementOptions
        {
            Copies = copies == "3" ? ContentCopies.Three
                : "all".Equals(copies, StringComparison.OrdinalIgnoreCase) ? ContentCopies.All
                : ContentCopies.Unset,
            CapacityBytes = capacity is null ? null : SizeSetting.Parse(capacity),
            Zone = settings.ReadText(DiscoverySettings.Zone)?.Trim() ?? "",
            ReplaceAfter = settings.ReadInterval(ReplaceAfter, new PlacementOptions().ReplaceAfter),
        };
        if (copies is not null && options.Copies == ContentCopies.Unset)
        {
            settings.Refuse(Copies, $"\"{copies}\" is neither 3 nor all");
        }
        if (options.Copies == ContentCopies.Three && settings.ReadText(DiscoverySettings.Discover) is not null)
        {
            settings.Refuse(Copies, "3 does not work with --discover, because a platform can stop all three members "
                + "of a chunk before it has moved. Use --initial-cluster. To keep the data of a cluster with "
                + "discovery, restore its backup on those members");
        }
        if (capacity is not null && options.CapacityBytes is not >= PlacementOptions.CapacityBytesMin)
        {
            settings.Refuse(Capacity, $"\"{capacity}\" is not a size of at least 4MiB, such as 500GB or 1.5TiB");
        }
        if (options.Zone.Length > PlacementOptions.ZoneCharactersMax || options.Zone.Any(char.IsControl))
        {
            settings.Refuse(DiscoverySettings.Zone,
                $"a zone is one line of at most {PlacementOptions.ZoneCharactersMax} characters");
        }
        return options;
    }
}
