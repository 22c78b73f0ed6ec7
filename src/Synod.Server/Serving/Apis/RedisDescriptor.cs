using System.Globalization;
using Synod.Api.Redis;
using Synod.Api.Redis.Changes;
using Synod.Node.Stores;
using Synod.Node.Stores.Registers;

namespace Synod.Server.Serving.Apis;

internal sealed class RedisDescriptor() : ApiDescriptor("redis", "redis", 6379)
{
    private const string Advertise = "advertise-redis-urls";
    private const string OrderedPipelines = "redis-ordered-pipelines";
    private const string ScriptSteps = "redis-script-steps";
    private const int AdvertiseCharactersMax = 1024;

    public override string Clients => "Redis clients";

    public override IEnumerable<StorePlan> NumberingStores => [new RegisterPlan(Store)];

    private static RegisterHostOptions Store => new() { Function = new RedisChanges() };

    protected override string ListenHelp =>
        "Addresses to listen on for Redis clients, comma-separated, e.g. redis://127.0.0.1:6379. If one member "
        + "has it, all keep a copy of the Redis keys. [default: none]";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
    [
        new(Advertise, "URLS",
            "The addresses of this node for Redis clients that use Sentinel or Cluster, comma-separated, e.g. "
            + "redis://node1.example.com:6379. [default: listen-redis-urls]"),
        new(OrderedPipelines, ServeSetting.Switch,
            "The commands of a Redis pipeline take effect in their order. With false, those on different keys run "
            + "concurrently, which is faster. [default: true]"),
        new(ScriptSteps, "N",
            "The steps of work after which a Redis script is stopped, up to ten times the default. Other Redis clients "
            + "wait while a script runs. [default: 10000000]"),
    ];

    public override string DevAdvice(IReadOnlyList<int> ports) => string.Create(
        CultureInfo.InvariantCulture, $"Redis clients have keys of their own: redis-cli -p {ports[0]} incr visits");

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var options = new RedisApiOptions
        {
            ListenUrls = urls,
            AdvertiseUrls = ReadAdvertised(settings),
            OrdersPipelines = settings.ReadTruth(OrderedPipelines, true),
            ScriptStepsMax = ReadScriptSteps(settings),
        };
        return new(urls)
        {
            Registers = Store,
            Connections = node => RedisApi.For(node, options, node.Http.Loggers),
        };
    }

    private static int ReadScriptSteps(ISettingReader settings)
    {
        var (steps, min, max) =
            (RedisApiOptions.ScriptStepsLowest, RedisApiOptions.ScriptStepsLowest, RedisApiOptions.ScriptStepsHighest);
        if (settings.ReadText(ScriptSteps) is { } text
            && (!int.TryParse(text, CultureInfo.InvariantCulture, out steps) || steps < min || steps > max))
        {
            settings.Refuse(ScriptSteps, $"\"{text}\" is not a number from {min} to {max}");
        }
        return steps;
    }

    private static string[] ReadAdvertised(ISettingReader settings)
    {
        var text = settings.ReadText(Advertise) ?? "";
        var urls = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (Array.Find(urls, static each => !IsReachable(each)) is { } wrong)
        {
            settings.Refuse(Advertise, $"\"{wrong}\" is not an address such as redis://node1.example.com:6379");
        }
        else if (text.Length > AdvertiseCharactersMax)
        {
            settings.Refuse(Advertise, $"the addresses can have {AdvertiseCharactersMax} characters together");
        }
        return urls;
    }

    private static bool IsReachable(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "redis" or "rediss", Port: > 0, UserInfo: "", PathAndQuery: "/" }
        && url.Host is not ("0.0.0.0" or "[::]");
}
