using System.CommandLine;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.RowTools;
using Synod.Server.Setup;
using Synod.Server.Undo.Clients;
using Synod.Server.Undo.Parts;

namespace Synod.Server.Undo;

/// <summary>The options of <c>synod undo</c> that name the parts, and the addresses of their stores.</summary>
internal sealed class PartOptions
{
    /// <summary>Longer than an application waits for a leader, so that its reason arrives.</summary>
    private const double TimeoutSecondsDefault = 30;

    private readonly Option<string> _prefix =
        Create("--prefix", "text", "The etcd and Redis keys that begin with this text.");
    private readonly Option<string> _exact = Create("--exact", "key", "One key.");
    private readonly Option<string> _only = Create("--only", "etcd|redis", "Of these keys, only those of one store.");
    private readonly Option<string> _bucket = Create("--bucket", "name", "An S3 bucket, or BUCKET/PREFIX.");
    private readonly Option<string> _tree = Create("--zookeeper", "path", "This subtree of ZooKeeper.");
    private readonly Option<string> _rows = Create("--rows", "state", "The rows of a typed state, or of STATE/TABLE.");

    private readonly Option<IReadOnlyList<Uri>> _endpoints = ClientCommands.EndpointsOption();
    private readonly Option<string> _redisEndpoints = EndpointsOption("redis", "Redis");
    private readonly Option<string> _s3Endpoints = EndpointsOption("s3", "S3");
    private readonly Option<string> _treeEndpoints = EndpointsOption("zookeeper", "ZooKeeper");
    private readonly Option<double> _timeout = ClientCommands.TimeoutOption(TimeoutSecondsDefault);

    public PartOptions() => _only.AcceptOnlyFromAmong("etcd", "redis");

    public Option[] Names => [_prefix, _exact, _only, _bucket, _tree, _rows];

    public Option[] Addresses => [_endpoints, _redisEndpoints, _s3Endpoints, _treeEndpoints, _timeout];

    /// <summary>What is wrong with these options, or null.</summary>
    public string? ProblemOf(ParseResult parsed, bool isRevision)
    {
        var keys = new[] { _prefix, _exact }.Count(option => parsed.GetValue(option) is not null);
        var hasOthers = new[] { _bucket, _tree, _rows }.Any(option => parsed.GetValue(option) is not null);
        return keys switch
        {
            0 when !hasOthers => "name the part with --prefix, --exact, --bucket, --zookeeper or --rows",
            0 when parsed.GetValue(_only) is not null => "--only needs --prefix or --exact",
            > 1 => "use either --prefix or --exact",
            _ when isRevision && (hasOthers || parsed.GetValue(_only) == "redis") =>
                "only etcd keys have revisions; all other data needs a backup",
            _ when parsed.GetValue(_rows)?.StartsWith('/') == true => "write --rows as STATE or STATE/TABLE",
            _ => null,
        };
    }

    public Target ClientPortOf(ParseResult parsed, CredentialOptions credentials, CancellationToken cancellation) =>
        new(() => JoinUrls(parsed.GetRequiredValue(_endpoints)), credentials.Read(parsed),
            TimeSpan.FromSeconds(parsed.GetValue(_timeout)), cancellation);

    /// <summary>The prefix if it can also match the keys of a neighbour; otherwise null.</summary>
    public string? OpenPrefixOf(ParseResult parsed) =>
        parsed.GetValue(_prefix) is [.., not ('/' or ':')] prefix ? prefix : null;

    /// <summary>Whether the command line has <c>--endpoints</c>.</summary>
    public bool HasEndpoints(ParseResult parsed) => parsed.GetResult(_endpoints) is { Implicit: false };

    public IEnumerable<Part> Read(ParseResult parsed, Target clientPort, bool isRevision)
    {
        var now = DateTimeOffset.UtcNow;
        var only = isRevision ? "etcd" : parsed.GetValue(_only);
        if ((parsed.GetValue(_prefix) ?? parsed.GetValue(_exact)) is { } text)
        {
            var keys = new KeySelection(text, IsPrefix: parsed.GetValue(_prefix) is not null);
            if (only != "redis")
            {
                yield return new KeyPart(keys, clientPort);
            }
            if (only != "etcd")
            {
                yield return new RedisPart(keys, PortOf(_redisEndpoints), now);
            }
        }
        if (parsed.GetValue(_bucket) is { } bucket)
        {
            var port = PortOf(_s3Endpoints);
            yield return new BucketPart(
                bucket, port, new S3Client(port, clientPort, parsed.InvocationConfiguration.Error), now);
        }
        if (parsed.GetValue(_tree) is { } path)
        {
            yield return new TreePart(path, PortOf(_treeEndpoints), now);
        }
        if (parsed.GetValue(_rows) is { } table)
        {
            yield return new TablePart(TableName.ParseSelection(table), clientPort, now);
        }

        Target PortOf(Option<string> option) =>
            clientPort.Beside(() => UrlSecrets.MaskEndpoints(AddressesOf(parsed, option)));
    }

    /// <summary>There is no default, because it could lead to another cluster, or to another product.</summary>
    private static string AddressesOf(ParseResult parsed, Option<string> option)
    {
        if (parsed.GetValue(option) is { } given)
        {
            return given;
        }
        var protocol = option.Name.Split('-', StringSplitOptions.RemoveEmptyEntries)[0];
        var variable = VariableOf(protocol);
        if (!Profile.IsOverridden(parsed.CommandResult, variable)
            && ClusterFolder.OfClient(parsed)?.ReadPlan().AddressesOf(protocol).ToList() is [_, ..] planned)
        {
            return JoinUrls(planned);
        }
        return Profile.Find(parsed.CommandResult, variable, option.Name) ?? throw new UserErrorException(
            $"the backup has such data for {protocol}; name the addresses with {option.Name}", ExitCode.Usage);
    }

    private static string JoinUrls(IEnumerable<Uri> urls) =>
        string.Join(',', urls.Select(static url => url.OriginalString.TrimEnd('/')));

    private static string VariableOf(string protocol) => $"SYNOD_{protocol.ToUpperInvariant()}_ENDPOINTS";

    private static Option<string> EndpointsOption(string protocol, string name) => Create(
        $"--{protocol}-endpoints", "host:port,...",
        $"Addresses for {name} clients. The default is ${VariableOf(protocol)}, or those of the profile.");

    private static Option<string> Create(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };
}
