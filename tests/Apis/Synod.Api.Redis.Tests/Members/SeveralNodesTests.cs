using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Tests.Registers;
using Synod.Api.Redis.Tests.Servers;
using Synod.Hosting.Http;
using Synod.Node.Stores.Registers.Relay;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Members;

/// <summary>Three APIs with real relays and shared registers. The clock of the relays moves only on request.</summary>
public sealed class SeveralNodesTests : IAsyncLifetime
{
    private readonly RelayNetwork _network = new();
    private readonly MemoryRegisters _registers = new(new RedisChanges(), TimeProvider.System);
    private readonly HttpHost _host =
        new(new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"] }, NullLoggerFactory.Instance);
    private readonly List<RespClient> _clients = [];
    private readonly Lock _gate = new();
    private Timer? _turns;
    private int[] _ports = [];

    public async ValueTask InitializeAsync()
    {
        var endpoints = Enumerable.Range(0, 3).Select(node => _host.Add(CreateApi(node))).ToList();
        await _host.StartAsync();
        _ports = [.. endpoints.Select(static endpoint => new Uri(endpoint.Addresses[0]).Port)];
        _network.Run(RelayNetwork.ElectionTimeout);
        _turns = new Timer(_ => Change(static () => { }, seconds: 0), null, 0, period: 2);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        await _host.DisposeAsync();
        await _turns!.DisposeAsync();
    }

    [Fact]
    public void Messages_reach_subscribers_of_all_nodes_in_order()
    {
        var (publisher, plain, pattern) = (Connect(0), Connect(1), Connect(2));
        plain.Ask("SUBSCRIBE news");
        pattern.Ask("HELLO 3");
        pattern.Ask("PSUBSCRIBE n*");
        Assert.Equal("[\"news\", 1, \"none\", 0]", publisher.Ask("PUBSUB NUMSUB news none"));
        publisher.Send(
            [.. Enumerable.Range(0, 600).SelectMany(static i => RespClient.Encode("PUBLISH", "news", $"{i}"))]);
        for (var i = 0; i < 600; i++)
        {
            Assert.Equal("2", publisher.Read());
            Assert.Equal($"[\"message\", \"news\", \"{i}\"]", plain.Read());
            Assert.Equal($">[\"pmessage\", \"n*\", \"news\", \"{i}\"]", pattern.Read());
        }
    }

    [Fact]
    public void Only_a_subscriber_that_has_missed_a_message_is_disconnected()
    {
        var (publisher, near, far, library) = (Connect(0), Connect(1), Connect(2), Connect(2));
        near.Ask("SUBSCRIBE news");
        far.Ask("SUBSCRIBE news");
        library.Ask("SUBSCRIBE __Booksleeve_MasterChanged");
        Change(() => _network.Loses = static (from, _) => from == 2, seconds: 0); // It cannot ask for forwarding.
        Change(() => _network.SetLink(0, 2, isUp: false));
        Assert.Equal("1", publisher.Ask("PUBLISH news one"));
        Change(static () => { });
        Assert.ThrowsAny<IOException>(far.Read);
        Assert.Equal("[\"message\", \"news\", \"one\"]", near.Read());
        Assert.Equal("[\"pong\", \"\"]", library.Ask("PING"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_subscriber_that_does_not_read_is_disconnected()
    {
        var (publisher, slow) = (Connect(0), Connect(1));
        slow.Ask("SUBSCRIBE news");
        var message = new string('x', 1 << 20);
        Assert.Contains(Enumerable.Range(0, 100), _ => publisher.Ask("PUBLISH", "news", message) == "0");
        Assert.StartsWith("-ERR a channel can have", publisher.Ask("PUBLISH", "news", message + "x"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Scripts_and_transactions_publish_only_after_their_change()
    {
        var (client, subscriber) = (Connect(0), Connect(1));
        subscriber.Ask("SUBSCRIBE news");
        const string Script = "redis.call('set', KEYS[1], 1) redis.call('publish', 'news', ARGV[1]) return ARGV[2] + 1";
        Assert.StartsWith("-ERR", client.Ask("EVAL", Script, "1", "k", "script fails"), StringComparison.Ordinal);
        _registers.FailureOf = static _ => RegisterFailure.NoQuorum;
        Assert.StartsWith("-CLUSTERDOWN", client.Ask("EVAL", Script, "1", "k", "not chosen", "1"),
            StringComparison.Ordinal);
        _registers.FailureOf = static _ => null;
        string[][] commands =
        [
            ["WATCH", "k"], ["SET", "k", "0"], ["MULTI"], ["PUBLISH", "news", "aborted"], ["EXEC"],
            ["MULTI"], ["PUBLISH", "news", "first"], ["EVAL", Script, "1", "k", "second", "6"],
                ["PUBLISH", "none", "x"],
        ];
        Array.ForEach(commands, command => client.Ask(command));
        Assert.Equal("[1, 7, 0]", client.Ask("EXEC"));
        Assert.Equal("[\"message\", \"news\", \"first\"]", subscriber.Read());
        Assert.Equal("[\"message\", \"news\", \"second\"]", subscriber.Read());
    }

    [Claim("23")]
    [Fact]
    public void Scripts_and_cursors_work_on_other_nodes_after_their_node_has_gone()
    {
        var (first, second, third) = (Connect(0), Connect(1), Connect(2));
        first.Ask($"MSET {string.Concat(Enumerable.Range(0, ScanCommands.PageKeysMin).Select(i => $"a{i} 1 "))}b 2");
        Change(() => _network.Isolate(2));
        var cursor = first.Ask("SCAN 0").Split('"')[1];

        // Messages keep their order, so the cursor has arrived when the script has.
        var hash = first.Ask("SCRIPT", "LOAD", "return 7").Trim('"');
        Change(() => _network.Isolate(0));
        Change(() => _network.SetLink(1, 2, isUp: true));
        Assert.Equal("7", third.Ask("EVALSHA", hash, "0"));
        Assert.Equal("[\"0\", [\"b\"]]", third.Ask("SCAN", cursor));
        Assert.StartsWith("-ERR no node knows the cursor", third.Ask("SCAN 5"), StringComparison.Ordinal);
        second.Ask("SCRIPT FLUSH");
        Assert.Equal("[0]", third.Ask("SCRIPT", "EXISTS", hash));
    }

    [Theory]
    [InlineData(RegisterFailure.NoQuorum, "-CLUSTERDOWN")]
    [InlineData(RegisterFailure.Unknown, "-UNKNOWN")]
    internal void A_node_that_is_cut_off_closes_a_connection_after_its_error(RegisterFailure failure, string error)
    {
        var client = Connect(0);
        _registers.FailureOf = _ => failure;
        Assert.StartsWith(error, client.Ask("SET a 1"), StringComparison.Ordinal);
        Change(() => _network.Advice = ClientAdvice.CutOff);
        Assert.Equal("+PONG", client.Ask("PING"));

        Assert.StartsWith(error, client.Ask("SET a 1"), StringComparison.Ordinal);

        Assert.ThrowsAny<IOException>(() => client.Ask("PING"));
    }

    [Fact]
    public void Information_on_all_sections_does_not_wait_for_a_majority()
    {
        var monitor = Connect(0);
        monitor.Ask("SET a 1");
        Assert.Contains("db0:keys=1", monitor.Ask("INFO all"), StringComparison.Ordinal);
        Change(() => _network.Isolate(0));
        Assert.DoesNotContain("db0:", monitor.Ask("INFO all"), StringComparison.Ordinal);
    }

    [Fact]
    public void Sentinel_and_cluster_name_only_nodes_that_serve()
    {
        var (first, second) = (Connect(0), Connect(1));
        Assert.Equal("[\"node0.test\", \"6379\"]", first.Ask("SENTINEL get-master-addr-by-name any"));
        Assert.Equal(first.Ask("CLUSTER SLOTS"), second.Ask("CLUSTER SLOTS"));
        string[] questions = ["CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", "SENTINEL SENTINELS any"];
        Assert.All(
            questions, question => Assert.Contains("node0.test", second.Ask(question), StringComparison.Ordinal));
        Change(() => _network.Isolate(0));
        Assert.All(
            questions, question => Assert.DoesNotContain("node0.test", second.Ask(question), StringComparison.Ordinal));
        Assert.Equal("[nil]", first.Ask("SENTINEL get-master-addr-by-name any"));
        Assert.StartsWith("-CLUSTERDOWN", first.Ask("CLUSTER SLOTS"), StringComparison.Ordinal);
        Assert.Equal("12182", first.Ask("CLUSTER KEYSLOT a{foo}b"));
    }

    [Fact]
    public void All_sentinels_name_one_master_and_announce_the_next_one()
    {
        const string Question = "SENTINEL get-master-addr-by-name shop";
        const string Change01 = "node0.test 6379 node1.test 6380";
        var (plain, pattern) = (Connect(1), Connect(2));
        plain.Ask("SUBSCRIBE +switch-master");
        pattern.Ask("PSUBSCRIBE *");
        Assert.Equal("[\"node0.test\", \"6379\"]", Connect(0).Ask(Question));
        Assert.All([1, 2], node => Assert.Matches("node0.test", Connect(node).Ask("SENTINEL MASTERS")));
        Assert.Equal("0", Connect(0).Ask("PUBLISH", "+switch-master", "shop a 1 b 2"));
        Change(() => _network.Restart(0));
        Assert.Equal($"[\"message\", \"+switch-master\", \"shop {Change01}\"]", plain.Read());
        Assert.Equal($"[\"message\", \"+switch-master\", \"mymaster {Change01}\"]", plain.Read());
        Assert.Equal("[\"pmessage\", \"*\", \"+sdown\", \"master shop node0.test 6379\"]", pattern.Read());
        Assert.Equal($"[\"pmessage\", \"*\", \"+switch-master\", \"shop {Change01}\"]", pattern.Read());
        Change(() => CreateApi(0));
        Change(_network.ConnectAll);
        Assert.All([1, 2], node => Assert.Equal("[\"node1.test\", \"6380\"]", Connect(node).Ask(Question)));
        Assert.Equal("[\"pong\", \"\"]", plain.Ask("PING"));
    }

    [Fact]
    public void The_next_master_is_named_when_a_listener_hears_that_the_old_one_is_down()
    {
        var (client, listener) = (Connect(1), Connect(1));
        Assert.Contains("node0.test", client.Ask("SENTINEL MASTER shop"), StringComparison.Ordinal);
        listener.Ask("PSUBSCRIBE [-+]sdown");
        Change(() => _network.Isolate(0));
        Assert.EndsWith("\"+sdown\", \"master shop node0.test 6379\"]", listener.Read(), StringComparison.Ordinal);
        Assert.Contains("node1.test", client.Ask("SENTINEL MASTER shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_sentinel_counts_a_lost_member_as_known_but_not_as_usable()
    {
        var (lost, client) = (Connect(0), Connect(1));
        Assert.StartsWith("+OK 3 usable", client.Ask("SENTINEL CKQUORUM shop"), StringComparison.Ordinal);
        Change(() => _network.Isolate(0));
        Assert.All(
            ["SENTINEL MASTERS", "SENTINEL MASTER shop"],
            question => Assert.Matches("\"num-other-sentinels\", \"2\"", client.Ask(question)));
        Assert.StartsWith("+OK 2 usable", client.Ask("SENTINEL CKQUORUM shop"), StringComparison.Ordinal);
        Assert.StartsWith("-NOQUORUM 1 usable", lost.Ask("SENTINEL CKQUORUM shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_sentinel_has_the_id_under_which_the_others_list_it()
    {
        var (first, second) = (Connect(0), Connect(1));
        var id = $"\"runid\", {first.Ask("SENTINEL MYID")}";
        Assert.Contains(id, second.Ask("SENTINEL SENTINELS shop"), StringComparison.Ordinal);
        Assert.DoesNotContain(id, first.Ask("SENTINEL SENTINELS shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_listener_that_may_use_a_lost_member_hears_of_the_master()
    {
        var listener = Connect(1);
        Change(() => _network.Isolate(1));
        Assert.Equal("[\"subscribe\", \"+switch-master\", 1]", listener.Ask("SUBSCRIBE +switch-master"));
        Change(() => _network.SetLink(0, 1, isUp: true));
        Assert.EndsWith(" node0.test 6379\"]", listener.Read(), StringComparison.Ordinal);
        Change(_network.ConnectAll);
        Change(() => _network.Isolate(2));
        Assert.EndsWith("mymaster node2.test 6381 node0.test 6379\"]", listener.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData(",protocol=resp2,setlib=false")]
    [InlineData(",protocol=resp2,setlib=false,$CONFIG=")]
    public async Task StackExchange_Redis_sees_a_single_server(string options)
    {
        await using var connection =
            await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{_ports[0]},connectTimeout=60000{options}");
        Assert.Equal(ServerType.Standalone, Assert.Single(connection.GetServers()).ServerType);
    }

    private RedisApi CreateApi(int node) => new(
        _registers,
        new RedisApiOptions
        {
            ListenUrls = ["redis://127.0.0.1:0"],
            AdvertiseUrls = [$"redis://node{node}.test:{6379 + node}"],
            AnswersBytesMax = 16 << 20,
            Relay = _network[node],
        },
        NullLoggerFactory.Instance);

    private RespClient Connect(int node)
    {
        _clients.Add(new RespClient(_ports[node]));
        return _clients[^1];
    }

    private void Change(Action change, int seconds = 1)
    {
        lock (_gate)
        {
            change();
            _network.Run(TimeSpan.FromSeconds(seconds));
        }
    }
}
