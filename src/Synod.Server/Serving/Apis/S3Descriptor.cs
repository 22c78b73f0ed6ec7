using Synod.Api.S3;
using Synod.Blobs;

namespace Synod.Server.Serving.Apis;

internal sealed class S3Descriptor() : ApiDescriptor("s3", "http", 9000)
{
    private const string Domains = "s3-domains";
    private const string CollectInterval = "s3-collect-interval";
    private const string KeysOnly = "s3-keys-only";

    public override string Clients => "S3 clients";

    public override string DevFlag => "--s3";

    protected override string ListenHelp =>
        "Addresses to listen on for S3 clients, comma-separated, e.g. http://127.0.0.1:9000. If one member has "
        + "it, all keep a copy of the objects.";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
    [
        new(Domains, "NAMES",
            "The host names of the endpoints that S3 clients use, comma-separated, e.g. s3.example.com. A request to "
            + "BUCKET.NAME goes to that bucket. localhost and the hosts of advertise-client-urls always count."),
        new(CollectInterval, "TIME",
            "How often the object store repairs and collects chunks. Deleted content stays at least this long. "
            + "[default: 10m]"),
        new(KeysOnly, ServeSetting.Switch, "S3 clients need an access key, but no certificate."),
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
        S3 clients work with any key (docs/s3.md, package awscli):
          aws s3 mb s3://demo --no-sign-request --endpoint-url {LocalUrl(ports[0])}
          echo hello | aws s3 cp - s3://demo/greeting --no-sign-request --endpoint-url {LocalUrl(ports[0])}
          aws s3 cp s3://demo/greeting - --no-sign-request --endpoint-url {LocalUrl(ports[^1])}
        """;

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var (domains, isKeysOnly) = (ReadDomains(settings), settings.ReadTruth(KeysOnly, false));
        var interval = settings.ReadInterval(CollectInterval, new BlobOptions().CollectInterval);
        return new(urls)
        {
            Blobs = new BlobOptions { CollectInterval = interval },
            Http = node => new S3Api(node, urls, node.Http.Loggers, isKeysOnly) { Domains = domains },
        };
    }
}
