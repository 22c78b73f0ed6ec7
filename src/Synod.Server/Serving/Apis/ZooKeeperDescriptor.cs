using System.Globalization;
using Synod.Api.ZooKeeper;
using Synod.Api.ZooKeeper.Monitoring;
using Synod.Hosting;
using Synod.Node.Stores;
using Synod.Node.Stores.Groups;

namespace Synod.Server.Serving.Apis;

internal sealed class ZooKeeperDescriptor() : ApiDescriptor("zookeeper", "zookeeper", 2181)
{
    private const string LinearizableReads = "zookeeper-linearizable-reads";
    private const string TimeoutMin = "zookeeper-min-session-timeout";
    private const string TimeoutMax = "zookeeper-max-session-timeout";
    private const string SweepInterval = "zookeeper-sweep-interval";
    private const string RequestBytes = "zookeeper-max-request-bytes";

    public override string Clients => "ZooKeeper clients";

    public override string DevFlag => "--zookeeper";

    public override IEnumerable<StorePlan> NumberingStores => [new GroupPlan(new ZooKeeperStore(new()).Group)];

    public override IStoreView View { get; } = new TreeView();

    protected override string ListenHelp =>
        "Addresses to listen on for ZooKeeper clients, comma-separated, e.g. zookeeper://127.0.0.1:2181. "
        + "[default: none]";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
    [
        new(LinearizableReads, ServeSetting.Switch,
            "Each read of a ZooKeeper client of this node sees all acknowledged writes, as after a sync."),
        new(TimeoutMin, "TIME", "The shortest session timeout that a ZooKeeper client gets. [default: 4s]"),
        new(TimeoutMax, "TIME", "The longest session timeout that a ZooKeeper client gets. [default: 40s]"),
        new(SweepInterval, "TIME",
            "How often empty containers and nodes whose TTL has passed are deleted from the tree. [default: 1m]"),
        new(RequestBytes, "BYTES",
            "The longest request of a ZooKeeper client, like jute.maxbuffer; up to 7 MiB. [default: 1048575]"),
    ];

    public override string DevAdvice(IReadOnlyList<int> ports) => $"""
        ZooKeeper clients have a tree of their own (docs/protocols/zookeeper-clients.md, package zookeeper):
          /usr/share/zookeeper/bin/zkCli.sh -server 127.0.0.1:{ports[0]} create /greeting hello
          /usr/share/zookeeper/bin/zkCli.sh -server 127.0.0.1:{ports[^1]} get /greeting
        """;

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var usual = new ZooKeeperOptions();
        var options = new ZooKeeperOptions
        {
            HasLinearizableReads = settings.ReadTruth(LinearizableReads, false),
            // The node reads it too, and reports a wrong value.
            RefusesLongWrites = settings.ReadText(ServeSettings.RefuseLongWrites) is { Length: > 0 } text
                && EtcdSettings.SwitchOf(text) == true,
            SessionTimeoutMin = settings.ReadInterval(TimeoutMin, usual.SessionTimeoutMin),
            SessionTimeoutMax = settings.ReadInterval(TimeoutMax, usual.SessionTimeoutMax),
            SweepInterval = settings.ReadInterval(SweepInterval, usual.SweepInterval),
            RequestBytesMax = ReadRequestBytes(settings) ?? usual.RequestBytesMax,
        };
        if (options.SessionTimeoutMin > options.SessionTimeoutMax)
        {
            settings.Refuse(TimeoutMin, $"it must not exceed --{TimeoutMax}");
            options = usual;
        }
        var store = new ZooKeeperStore(options);
        return new(urls) { Groups = [store.Group], Connections = node => new ZooKeeperApi(node, store, urls) };
    }

    private static int? ReadRequestBytes(ISettingReader settings)
    {
        if (settings.ReadText(RequestBytes) is not { } text)
        {
            return null;
        }
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
            && bytes is >= ZooKeeperOptions.RequestBytesLeast and <= ZooKeeperOptions.RequestBytesMost)
        {
            return bytes;
        }
        settings.Refuse(
            RequestBytes,
            $"\"{text}\" is not a whole number of bytes from {ZooKeeperOptions.RequestBytesLeast} to "
            + $"{ZooKeeperOptions.RequestBytesMost}");
        return null;
    }
}
