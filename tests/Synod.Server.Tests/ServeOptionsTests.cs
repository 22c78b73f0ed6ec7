using Microsoft.Extensions.Logging;
using Synod.Node.Settings;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Tests;

public sealed class ServeOptionsTests
{
    private static readonly Dictionary<string, string> Nothing = [];

    [Fact]
    public void Without_settings_a_node_stands_alone_on_etcds_ports()
    {
        var options = ReadGood([]);
        Assert.Equal("default", options.Node.Name);
        Assert.Equal("default.synod", options.Node.DataDirectory);
        Assert.Equal("http://localhost:2379", Assert.Single(options.Node.ListenClientUrls).ToString());
        Assert.Equal(options.Node.ListenClientUrls, options.Node.AdvertiseClientUrls);
        Assert.Equal("http://localhost:2380", options.Node.ListenPeerUrl.ToString());
        Assert.Equal(
            new ClusterMember("default", options.Node.ListenPeerUrl), Assert.Single(options.Node.InitialCluster));
        Assert.Equal(TimeSpan.FromMilliseconds(100), options.Node.HeartbeatInterval);
        Assert.Equal(TimeSpan.FromSeconds(1), options.Node.ElectionTimeout);
        Assert.Null(options.Node.SnapshotCount);
        Assert.Empty(options.Node.ListenMetricsUrls);
        Assert.All(options.Apis, api => Assert.Empty(api.Urls));
        Assert.Equal(LogLevel.Information, options.LogLevel);
        Assert.False(options.Node.ExpectsExistingCluster);
    }

    [Theory]
    [InlineData("zmq+tcp://127.0.0.1:2380")]
    [InlineData("zmq+tcp://[::1]:2380")]
    [InlineData("zmq+ipc:///run/synod/n1.sock")]
    public void Peer_urls_can_name_ZeroMQ(string url)
    {
        var options = ReadGood(new()
        {
            ["name"] = "n1",
            ["listen-peer-urls"] = url,
            ["initial-cluster"] = $"n1={url},n2=zmq+tcp://10.0.0.2:2380",
            ["peer-keys"] = "keys",
        });
        Assert.True(options.Node.ListenPeerUrl.IsZeroMq);
        Assert.Equal(url, options.Node.ListenPeerUrl.ToString());
        Assert.Equal(options.Node.ListenPeerUrl, options.Node.InitialCluster[0].PeerUrl);
        Assert.Equal("keys", options.Node.PeerKeysDirectory);
    }

    [Theory]
    [InlineData(
        "http://127.0.0.1:2380", "n1=http://127.0.0.1:2380,n2=zmq+tcp://10.0.0.2:2380", null,
        "all members use ZeroMQ, or none")]
    [InlineData("http://127.0.0.1:2380", "n1=http://127.0.0.1:2380", "keys", "use peer URLs with zmq+tcp:")]
    [InlineData(
        "zmq+tcp://127.0.0.1", "n1=zmq+tcp://127.0.0.1:2380", null,
        "has no port; write it like zmq+tcp://127.0.0.1:2379")]
    public void A_mixture_of_transports_is_refused(string listen, string cluster, string? keys, string problem)
    {
        var settings = new Dictionary<string, string>
        {
            ["name"] = "n1",
            ["listen-peer-urls"] = listen,
            ["initial-cluster"] = cluster,
        };
        if (keys is not null)
        {
            settings["peer-keys"] = keys;
        }
        Assert.Null(ServeOptionsReader.Read(SettingSources.Gather(settings, Nothing, _ => ""), out var errors));
        Assert.Contains(errors, error => error.Contains(problem, StringComparison.Ordinal));
    }

    [Fact]
    public void Members_are_in_order_of_their_names_whatever_the_order_of_the_list()
    {
        var options = ReadGood(new()
        {
            ["name"] = "n2",
            ["initial-cluster"] = "n3=http://10.0.0.3:2380,n1=http://10.0.0.1:2380, n2=http://10.0.0.2:2380",
        });
        Assert.Equal(["n1", "n2", "n3"], options.Node.InitialCluster.Select(member => member.Name));
        Assert.Equal("http://10.0.0.2:2380", options.Node.InitialCluster[1].PeerUrl.ToString());
    }

    [Fact]
    public void A_flag_wins_over_a_variable_and_a_variable_over_the_file()
    {
        const string file = """{"name": "file", "data-dir": "file-dir", "election-timeout": 2000, "heartbeat-interval": "50", "snapshot-count": 5000}""";
        var variables = new Dictionary<string, string>
        {
            ["SYNOD_NAME"] = "variable",
            ["SYNOD_DATA_DIR"] = "variable-dir",
            ["SYNOD_CONFIG_FILE"] = "synod.json",
        };
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["name"] = "flag" }, variables, _ => file);
        var options = ServeOptionsReader.Read(sources, out var errors);
        Assert.Empty(errors);
        Assert.NotNull(options);
        Assert.Equal("flag", options.Node.Name);
        Assert.Equal("variable-dir", options.Node.DataDirectory);
        Assert.Equal(TimeSpan.FromSeconds(2), options.Node.ElectionTimeout);
        Assert.Equal(TimeSpan.FromMilliseconds(50), options.Node.HeartbeatInterval);
        Assert.Equal(5000UL, options.Node.SnapshotCount);
    }

    [Fact]
    public void A_list_in_the_file_is_the_comma_separated_list_of_the_flag()
    {
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "x" }, Nothing,
            _ => """{"listen-client-urls": ["http://127.0.0.1:1", "http://127.0.0.1:2"]}""");
        var options = ServeOptionsReader.Read(sources, out _);
        Assert.Equal(
            ["http://127.0.0.1:1", "http://127.0.0.1:2"], options!.Node.ListenClientUrls.Select(url => url.ToString()));
    }

    [Theory]
    [InlineData("watch-progress-notify-interval", "1m30s", 90_000)]
    [InlineData("experimental-watch-progress-notify-interval", "100ms", 100)]
    public void The_progress_interval_of_watches_is_read_by_both_of_its_names(
        string name, string text, int milliseconds)
    {
        Assert.Equal(TimeSpan.FromMinutes(10), ReadGood([]).Node.WatchProgressInterval);
        var wanted = TimeSpan.FromMilliseconds(milliseconds);
        var variable = "SYNOD_" + name.ToUpperInvariant().Replace('-', '_');
        var byVariable = SettingSources.Gather(Nothing, new Dictionary<string, string> { [variable] = text }, _ => "");
        Assert.Empty(byVariable.UnknownVariables);
        Assert.Equal(wanted, ServeOptionsReader.Read(byVariable, out _)!.Node.WatchProgressInterval);
        var byFile = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "x" }, Nothing, _ => $$"""{"{{name}}": "{{text}}"}""");
        Assert.Equal(wanted, ServeOptionsReader.Read(byFile, out _)!.Node.WatchProgressInterval);
    }

    [Theory]
    [InlineData("1", 1)]
    [InlineData("4294967295", null)] // etcd's default, which means no limit.
    public void The_limit_of_streams_is_what_is_given(string text, int? streams)
    {
        Assert.Null(ReadGood([]).Node.StreamsPerConnectionMax);
        Assert.Equal(streams, ReadGood(new() { ["max-concurrent-streams"] = text }).Node.StreamsPerConnectionMax);
    }

    [Fact]
    public void Clients_may_be_served_on_a_socket_file_and_are_sent_to_addresses_of_the_network()
    {
        var options = ReadGood(new() { ["listen-client-urls"] = "unix:///run/synod.sock,http://127.0.0.1:2379" });
        Assert.Equal(["unix:///run/synod.sock", "http://127.0.0.1:2379"], options.Node.ListenClientUrls.Select(
            url => url.ToString()));
        Assert.Equal("http://127.0.0.1:2379", Assert.Single(options.Node.AdvertiseClientUrls).ToString());
        Assert.Equal("unix://synod:1", Assert.Single(
            ReadGood(new() { ["listen-client-urls"] = "unix://synod:1" }).Node.AdvertiseClientUrls).ToString());
    }

    [Fact]
    public void Origins_of_web_pages_are_a_list_that_is_empty_by_default()
    {
        Assert.Empty(ReadGood([]).OriginsAllowed);
        Assert.Equal(
            ["https://a.example", "http://localhost:8080"],
            ReadGood(new() { ["cors"] = "https://a.example, http://localhost:8080" }).OriginsAllowed);
    }

    [Fact]
    public void An_empty_variable_counts_as_not_set()
    {
        var sources = SettingSources.Gather(
            Nothing, new Dictionary<string, string> { ["SYNOD_NAME"] = "" }, _ => "");
        Assert.Equal("default", ServeOptionsReader.Read(sources, out _)!.Node.Name);
    }

    [Fact]
    public void A_misspelt_variable_is_named()
    {
        var sources = SettingSources.Gather(
            Nothing, new Dictionary<string, string> { ["SYNOD_DATADIR"] = "x", ["HOME"] = "y" }, _ => "");
        Assert.Equal(["SYNOD_DATADIR"], sources.UnknownVariables);
    }

    [Theory]
    [InlineData("""{"nme": "x"}""", "x.json: nme is not a setting (line 1); did you mean name?")]
    [InlineData("""{"name": ""}""", "x.json: name (line 1): the name is empty")]
    [InlineData("""{"name": null}""", "x.json: name must be a text, a number or a list of texts (line 1)")]
    [InlineData("[]", "--config-file: x.json has no settings: write name: n1")]
    [InlineData("{\n// The name\n\"name\": \"n1\"}",
        "--config-file: x.json is neither JSON nor YAML (line 2): begin a comment with #")]
    [InlineData("""{"election-timeout": 1}""",
        "x.json: election-timeout (line 1): 1 ms is too short: it must be at least 5 times the heartbeat-interval of "
        + "100 ms")]
    public void A_mistake_in_the_file_is_one_line_that_names_the_place(string file, string line)
    {
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "x.json" }, Nothing, _ => file);
        Assert.Null(ServeOptionsReader.Read(sources, out var errors));
        Assert.Equal([line], errors);
    }

    [Fact]
    public void A_file_that_is_not_there_is_one_line()
    {
        var sources = SettingSources.Gather(
            new Dictionary<string, string> { ["config-file"] = "x.json" }, Nothing,
            _ => throw new FileNotFoundException("Could not find it."));
        Assert.Null(ServeOptionsReader.Read(sources, out var errors));
        Assert.Equal(["--config-file: x.json cannot be read: Could not find it."], errors);
    }

    [Theory]
    [InlineData("name", "", "the name is empty")]
    [InlineData("name", "a=b", "\"a=b\" has a comma, an equals sign, a slash or a control character")]
    [InlineData("data-dir", "", "the directory's name is empty")]
    [InlineData("listen-client-urls", "https://127.0.0.1:1",
        "https://127.0.0.1:1 needs --certs or --cert-file")]
    [InlineData("listen-metrics-urls", "http://example.com:1",
        "http://example.com:1: to listen, an IP address or localhost is needed, not a host name")]
    [InlineData("listen-redis-urls", "redis://127.0.0.1:6379,http://127.0.0.1:1",
        "\"http://127.0.0.1:1\" is not an address to listen on, such as redis://127.0.0.1:6379")]
    [InlineData("listen-zeromq-urls", "redis://127.0.0.1:5555",
        "\"redis://127.0.0.1:5555\" is not an address to listen on, such as tcp://127.0.0.1:5555")]
    [InlineData("listen-redis-urls", "redis://example.com:1",
        "\"redis://example.com:1\" is not an address to listen on, such as redis://127.0.0.1:6379")]
    [InlineData("listen-client-urls", "127.0.0.1:1", "\"127.0.0.1:1\" is not a URL such as http://127.0.0.1:2379")]
    [InlineData(
        "listen-peer-urls", "unix://localhost:1",
        "\"unix://localhost:1\" has the scheme unix; only http: and https: are supported")]
    [InlineData("listen-client-urls",
        "unix:///01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789",
        "unix:///01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789: "
        + "the path is too long for a socket; use one of at most 100 bytes")]
    [InlineData(
        "listen-client-urls", "http://127.0.0.1",
        "\"http://127.0.0.1\" has no port; write it like http://127.0.0.1:2379")]
    [InlineData(
        "listen-client-urls", "http://127.0.0.1:0",
        "\"http://127.0.0.1:0\" has no port; write it like http://127.0.0.1:2379")]
    [InlineData("listen-client-urls", "http://127.0.0.1:1/x",
        "\"http://127.0.0.1:1/x\" has more than a host and a port; write it like http://127.0.0.1:2379")]
    [InlineData("listen-client-urls", "http://example.com:1",
        "http://example.com:1: to listen, an IP address or localhost is needed, not a host name")]
    [InlineData("initial-cluster", "n1", "\"n1\" is not NAME=URL")]
    [InlineData("initial-cluster", "default=https://127.0.0.1:1",
        "https://127.0.0.1:1 needs --certs or --peer-cert-file")]
    [InlineData("initial-cluster", "default=http://127.0.0.1:1,default=http://127.0.0.1:2",
        "the name default is listed twice; a node has one peer address")]
    [InlineData("initial-cluster", "default=http://127.0.0.1:1,other=http://127.0.0.1:1",
        "default and other have the same peer URL http://127.0.0.1:1")]
    [InlineData("initial-cluster", "n1=http://127.0.0.1:1,n2=http://127.0.0.1:2",
        "this node's name default is not among n1, n2; set --name")]
    [InlineData("initial-cluster-state", "old", "\"old\" is neither new nor existing")]
    [InlineData("snapshot-count", "-1000", "\"-1000\" is not a whole number of writes")]
    [InlineData("heartbeat-interval", "0", "\"0\" is not a whole number of milliseconds from 1 to 10000")]
    [InlineData("heartbeat-interval", "10001", "\"10001\" is not a whole number of milliseconds from 1 to 10000")]
    [InlineData("election-timeout", "1s", "\"1s\" is not a whole number of milliseconds from 1 to 50000")]
    [InlineData("election-timeout", "50001", "\"50001\" is not a whole number of milliseconds from 1 to 50000")]
    [InlineData(
        "election-timeout", "499", "499 ms is too short: it must be at least 5 times the heartbeat-interval of 100 ms")]
    [InlineData(
        "cors", "*,https://a.example/",
        "\"https://a.example/\" is neither * nor an origin such as https://console.example")]
    [InlineData("cors", "a.example", "\"a.example\" is neither * nor an origin such as https://console.example")]
    [InlineData("snapshot-count", "10.000", "\"10.000\" is not a whole number of writes")]
    [InlineData(
        "zookeeper-max-request-bytes", "7340033", "\"7340033\" is not a whole number of bytes from 1024 to 7340032")]
    [InlineData("log-level", "loud", "\"loud\" is none of debug, info, warn, error")]
    [InlineData("log-format", "xml", "\"xml\" is neither text nor json")]
    public void A_bad_flag_is_one_line_that_names_it(string name, string value, string problem)
    {
        Assert.Equal([$"--{name}: {problem}"], ReadBad(new() { [name] = value }));
    }

    [Theory]
    [InlineData("election-timeout", "500")]
    [InlineData("election-timeout", "50000")]
    [InlineData("heartbeat-interval", "1")]
    public void A_limit_itself_is_good(string name, string value) => ReadGood(new() { [name] = value });

    [Theory]
    [InlineData("advertise-client-urls ~0.0.0.0:1", "~localhost:1 ~localhost:2380 ~localhost:2380")]
    [InlineData("advertise-client-urls ~a:1,~a:1", "~a:1 ~localhost:2380 ~localhost:2380")]
    [InlineData("listen-client-urls ~[::]:1 initial-cluster default=~a:2", "~a:1 ~localhost:2380 ~a:2")]
    [InlineData("listen-peer-urls ~0.0.0.0:2", "~localhost:2379 ~0.0.0.0:2 ~127.0.0.1:2")]
    [InlineData(
        "initial-advertise-peer-urls ~0.0.0.0:2380 initial-cluster default=~0.0.0.0:2380",
        "~localhost:2379 ~localhost:2380 ~127.0.0.1:2380")]
    [InlineData(
        "listen-peer-urls ~localhost:2,~10.0.0.1:3,~10.0.0.1:2 initial-cluster default=~a:2",
        "~localhost:2379 ~10.0.0.1:2 ~a:2")]
    [InlineData(
        "initial-advertise-peer-urls ~a:3,~a:2 initial-cluster default=~a:2,default=~a:3",
        "~localhost:2379 ~localhost:2380 ~a:2")]
    public void Addresses_that_etcd_takes_get_a_warning(string flags, string expected)
    {
        var words = flags.Replace("~", "http://", StringComparison.Ordinal).Split(' ');
        var options = ReadGood(words.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]));
        var node = options.Node;
        Assert.NotEmpty(options.Warnings);
        Assert.Equal(
            expected.Replace("~", "http://", StringComparison.Ordinal),
            $"{node.AdvertiseClientUrls.Single()} {node.ListenPeerUrl} {node.InitialCluster.Single().PeerUrl}");
    }

    [Fact]
    public void The_own_peer_url_must_be_the_one_that_the_others_know()
    {
        Assert.Equal(
            ["--initial-cluster: default has the peer URL http://10.0.0.1:2380, but --initial-advertise-peer-urls says http://10.0.0.2:2380"],
            ReadBad(new()
            {
                ["initial-cluster"] = "default=http://10.0.0.1:2380",
                ["initial-advertise-peer-urls"] = "http://10.0.0.2:2380",
            }));
    }

    [Fact]
    public void Thirty_one_members_are_taken_and_thirty_two_refused()
    {
        Assert.Equal(
            31, ReadGood(new() { ["name"] = "n1", ["initial-cluster"] = Cluster(31) }).Node.InitialCluster.Count);
        Assert.Equal(
            ["--initial-cluster: more than 31 members"],
            ReadBad(new() { ["name"] = "n1", ["initial-cluster"] = Cluster(32) }));
    }

    [Fact]
    public void Every_mistake_has_its_line_at_once()
    {
        var lines = ReadBad(new() { ["log-level"] = "x", ["log-format"] = "y", ["listen-peer-urls"] = "z" });
        Assert.Equal(3, lines.Count);
    }

    [Theory]
    [InlineData("http://[::1]:2379", "http://[::1]:2379")]
    [InlineData("http://LOCALHOST:2379", "http://localhost:2379")]
    [InlineData("http://10.0.0.1:80", "http://10.0.0.1:80")]
    public void A_url_is_written_as_it_is_compared(string text, string written)
    {
        Assert.True(NodeUrl.TryParse(text, out var url, out _));
        Assert.Equal(written, url.ToString());
    }

    [Fact]
    public void The_settings_of_S3_and_ZEO_clients_are_read()
    {
        var flags = new Dictionary<string, string>
        {
            ["s3-domains"] = "s3.example.com, storage",
            ["zeo-read-only"] = "true",
            ["zeo-transaction-timeout"] = "30s",
        };
        ReadGood(flags);
        var reader = new ServeOptionsReader(SettingSources.Gather(flags, Nothing, _ => ""));
        Assert.Equal(["s3.example.com", "storage"], S3Descriptor.ReadDomains(reader));
        var database = Assert.Single(ZeoDescriptor.ReadDatabases(reader));
        Assert.Equal((true, TimeSpan.FromSeconds(30)), (database.IsReadOnly, database.TransactionTimeout));
        Assert.Contains(
            "without a port", Assert.Single(ReadBad(new() { ["s3-domains"] = "s3:9000" })), StringComparison.Ordinal);
    }

    [Fact]
    public void Inline_work_is_on_unless_its_flag_is_false() =>
        Assert.Equal(
            (true, false), (ReadGood([]).RunsInline, ReadGood(new() { ["inline-work"] = "false" }).RunsInline));

    private static string Cluster(int count) =>
        string.Join(',', Enumerable.Range(1, count).Select(i => $"n{i}=http://10.0.0.{i}:2380"));

    [Theory]
    [InlineData("1", true)]
    [InlineData("8", true)]
    [InlineData("999999", true)]
    [InlineData("1000000", false)]
    [InlineData("0", false)]
    [InlineData("-1", false)]
    public void A_quota_in_another_unit_than_bytes_is_refused(string value, bool isRefused)
    {
        Dictionary<string, string> flags = new() { ["quota-backend-bytes"] = value };

        if (isRefused)
        {
            Assert.Matches("too small.* for 8 GiB", Assert.Single(ReadBad(flags)));
        }
        else
        {
            ReadGood(flags);
        }
    }

    private static ServeOptions ReadGood(Dictionary<string, string> flags)
    {
        var options = ServeOptionsReader.Read(SettingSources.Gather(flags, Nothing, _ => ""), out var errors);
        Assert.Empty(errors);
        Assert.NotNull(options);
        return options;
    }

    private static IReadOnlyList<string> ReadBad(Dictionary<string, string> flags)
    {
        Assert.Null(ServeOptionsReader.Read(SettingSources.Gather(flags, Nothing, _ => ""), out var errors));
        return errors;
    }
}
