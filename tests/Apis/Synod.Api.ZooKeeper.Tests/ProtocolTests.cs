using System.Text.RegularExpressions;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>Rules that other implementations of the protocol have broken, and that clients rely on.</summary>
public sealed class ProtocolTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private static readonly string[] s_none = [];

    [Fact]
    public async Task A_resumed_session_is_the_same_one_and_its_old_connection_ends()
    {
        using var old = await server.OpenAsync();
        await old.RunAsync(Call.Create("/resumed", CreateMode.Ephemeral));
        using var resumed = new RawClient(server.Port);
        await resumed.HandshakeAsync(old.Session, old.Password);
        Assert.Equal(old.Session, resumed.Session);
        Assert.Equal(old.Session, (await resumed.RunAsync(Call.Exists("/resumed"))).Stat.Owner);
        Assert.Null(await old.ReceiveAsync());
    }

    [Fact]
    public async Task A_wrong_password_is_told_expired_and_leaves_the_owner_connected()
    {
        using var owner = await server.OpenAsync();
        using var other = new RawClient(server.Port);
        Assert.Equal(Call.FrameOf(0, 0, 0L, new byte[16], false)[4..], await other.HandshakeAsync(owner.Session));
        Assert.Null(await other.ReceiveAsync());
        await owner.RunAsync(new Call(OpCode.Ping), Call.Exists("/"));
    }

    [Fact]
    public async Task An_old_client_gets_no_flag_and_timeouts_are_bounded()
    {
        using var client = new RawClient(server.Port);
        Assert.Equal(36, (await client.HandshakeAsync(timeout: int.MaxValue, hasFlag: false))!.Length);
        Assert.Equal(600_000, client.Timeout);
    }

    [Fact]
    public async Task A_client_that_has_seen_more_is_not_served()
    {
        using var client = new RawClient(server.Port);
        Assert.Null(await client.HandshakeAsync(seen: 1L << 40));
        await server.WaitForLineAsync("has seen the zxid 0x10000000000");
    }

    [Fact]
    public async Task A_pipelined_read_sees_the_earlier_writes_and_no_later_one()
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Create("/pipeline"));
        var steps = Enumerable.Range(0, 500).ToList();
        await client.SendAsync(
            [.. steps.SelectMany(i => new[] { Call.Set("/pipeline", $"{i}"), Call.Get("/pipeline") })]);
        foreach (var step in steps)
        {
            Assert.Equal(step + 1, (await client.ReceiveAsync())!.Stat.Version);
            Assert.Equal($"{step}", (await client.ReceiveAsync())!.Text);
        }
    }

    [Fact]
    public async Task An_event_comes_after_the_reply_that_sets_its_watch_and_before_that_of_the_write()
    {
        using var client = await server.OpenAsync();
        await client.SendAsync(Call.Create("/between"), Call.Get("/between", watch: true), Call.Set("/between", "new"));
        List<bool> areEvents = [];
        while (areEvents.Count < 4)
        {
            areEvents.Add(Reply.Read(await client.ReadFrameAsync()).IsEvent);
        }
        Assert.Equal([false, false, true, false], areEvents);
    }

    [Claim("26")]
    [Fact]
    public async Task Restored_watches_fire_before_the_reply_if_they_have_missed_a_change()
    {
        using var client = await server.OpenAsync();
        var seen = (await client.RunAsync(
            Call.Create("/r"), Call.Create("/r/changed"), Call.Create("/r/deleted"), Call.Create("/r/same"))).Zxid;
        await client.RunAsync(Call.Set("/r/changed", "new"), Call.Delete("/r/deleted"));
        var reply = await client.RunAsync(new Call(
            OpCode.SetWatches, seen, new[] { "/r/changed", "/r/deleted", "/r/same" }, s_none, new[] { "/r" }));
        Assert.Equal(["DataChanged /r/changed", "Deleted /r/deleted", "ChildrenChanged /r"], client.TakeEvents());
        Assert.Equal(0, reply.Zxid); // Further frames with watches can follow.

        await client.RunAsync(
            new Call(OpCode.SetWatches2, seen, s_none, new[] { "/r", "/r/new" }, s_none, s_none, new[] { "/r/same" }),
            Call.Create("/r/new"), Call.Set("/r/same", ""), Call.Create("/r/same/below"));
        Assert.Equal(
            ["Created /r", "Created /r/new", "DataChanged /r/same", "Created /r/same/below"], client.TakeEvents());
    }

    [Fact]
    public async Task Kinds_of_watches_share_a_path_and_give_one_event()
    {
        using var client = await server.OpenAsync();
        await client.RunAsync(Call.Create("/kinds"), Call.Get("/kinds", watch: true));
        Assert.Equal(new byte[4], (await client.RunAsync(new Call(OpCode.AddWatch, "/kinds", 1))).Body);
        await client.RunAsync(Call.Set("/kinds", "1"), Call.Create("/kinds/a"), new(OpCode.AddWatch, "/kinds", 0));
        await client.RunAsync(Call.Delete("/kinds/a"), new(OpCode.RemoveWatches, "/kinds", 5), Call.Create("/kinds/b"));
        Assert.Equal(
            [
                "DataChanged /kinds", "Created /kinds/a", "Deleted /kinds/a", "ChildrenChanged /kinds",
                "ChildrenChanged /kinds",
            ],
            client.TakeEvents());
        Assert.Equal(ErrorCode.NoWatcher, await client.ErrorAsync(new(OpCode.CheckWatches, "/kinds", 5)));
        await client.RunAsync(new(OpCode.CheckWatches, "/kinds", 4), new(OpCode.CheckWatches, "/kinds", 3));
    }

    [Claim("26")]
    [Fact]
    public async Task No_watch_reveals_a_protected_node()
    {
        using var client = await server.OpenAsync();
        Assert.Equal(ErrorCode.NoNode, await client.ErrorAsync(Call.Exists("/guarded/secret", watch: true)));
        await client.RunAsync(
            Call.Create("/guarded"), new(OpCode.AddWatch, "/guarded", 1),
            Call.Create("/guarded/secret", acl: [new(31, "digest", "ann:hash")]), Call.Create("/guarded/open"));
        Assert.Equal(["Created /guarded/open"], client.TakeEvents());
    }

    [Fact]
    public async Task A_broker_registers_with_null_data_and_a_write_in_one_multi()
    {
        using var client = await server.OpenAsync();
        var reply = await client.RunAsync(
            Call.Multi(
                Call.Create("/broker", CreateMode.Ephemeral, data: null), Call.Set("/broker", "id", version: 0)));
        var stat = (reply with { Body = reply.Body[..^9] }).Stat;
        Assert.Equal((reply.Zxid, reply.Zxid, 1, client.Session), (stat.Czxid, stat.Mzxid, stat.Version, stat.Owner));
        Assert.InRange(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - stat.Ctime, 0, 600_000);
    }

    [Fact]
    public async Task Names_count_versions_and_events_of_a_parent_follow_only_creations_and_deletions()
    {
        using var client = await server.OpenAsync();
        var list = new Call(OpCode.GetChildren2, "/parent", true);
        var create = Call.Create("/parent/a", data: null) with { Op = OpCode.Create2 };
        var created = await client.RunAsync(Call.Create("/parent", CreateMode.Container), list, create);
        Assert.Equal(created.Zxid, created.Stat.Czxid);
        Assert.Equal(["ChildrenChanged /parent"], client.TakeEvents());
        Assert.Null((await client.RunAsync(Call.Get("/parent/a"))).Text);
        var listed = await client.RunAsync(list, Call.Set("/parent/a", ""), list);
        Assert.Equal(["a"], listed.Names);
        Assert.Equal((1, 1, created.Zxid), (listed.Stat.Children, listed.Stat.Cversion, listed.Stat.Pzxid));
        Assert.Empty(client.TakeEvents());
        listed = await client.RunAsync(Call.Delete("/parent/a"), list);
        Assert.Equal((0, 2, listed.Zxid), (listed.Stat.Children, listed.Stat.Cversion, listed.Stat.Pzxid));
        Assert.Equal(["ChildrenChanged /parent"], client.TakeEvents());
    }

    [Fact]
    public async Task The_parts_of_a_multi_are_answered_in_the_forms_of_ZooKeeper()
    {
        using var client = await server.OpenAsync();
        var create = Call.Create("/part") with { Op = OpCode.Create2 };
        object[] end = [-1, true, -1], noNode = [-1, false, -101, -101];
        await ExpectAsync(Call.Multi(), end);
        await ExpectAsync(
            Call.Multi(create, Call.Delete("/none"), create), [-1, false, 0, 0, .. noNode, -1, false, -2, -2, .. end]);
        await ExpectAsync(Call.Multi(create), [1, false, 0, "/part", .. end]);
        await ExpectAsync(Call.Multi(Call.Get("/none")) with { Op = OpCode.MultiRead }, [.. noNode, .. end]);
        var container = await client.RunAsync(Call.Multi(Call.Create("/part/a", CreateMode.Container)));
        Assert.Equal(OpCode.Create2, (OpCode)new JuteReader(container.Body).Int());

        async Task ExpectAsync(Call call, object[] fields) =>
            Assert.Equal(Call.FrameOf(fields)[Frames.LengthBytes..], (await client.RunAsync(call)).Body);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_close_is_answered_after_its_ephemerals_are_gone_even_if_their_paths_exceed_a_command()
    {
        using var owner = await server.OpenAsync();
        using var other = await server.OpenAsync();
        await owner.RunAsync(Call.Create("/many"));
        for (var i = 0; i < 9; i++)
        {
            await owner.RunAsync(Call.Create($"/many/{new string('e', 1_000_000)}", CreateMode.EphemeralSequential));
        }
        Assert.Equal(9, (await other.RunAsync(Call.Children("/many", watch: true))).Names.Length);
        await server.WaitForLineAsync("jute.maxbuffer");
        await owner.RunAsync(new Call(OpCode.CloseSession));
        Assert.Empty((await other.RunAsync(Call.Children("/many"))).Names);
        Assert.Equal(["ChildrenChanged /many"], other.TakeEvents());
    }

    [Claim("26")]
    [Fact]
    public async Task A_silent_session_expires_with_its_ephemerals()
    {
        using var first = await server.OpenAsync();
        using var watcher = await server.OpenAsync();
        await first.RunAsync(Call.Create("/silent", CreateMode.Ephemeral));
        await watcher.RunAsync(Call.Exists("/silent", watch: true));
        using var silent = new RawClient(server.Port);
        await silent.HandshakeAsync(first.Session, first.Password, timeout: 100);
        Assert.Equal("Deleted /silent", Reply.Read(await watcher.ReadFrameAsync()).Event);
        Assert.Null(await silent.ReceiveAsync());
    }

    [Fact]
    public async Task No_node_advertises_other_servers_or_operations_and_no_quota_can_be_set()
    {
        using var client = await server.OpenAsync();
        Assert.Equal("", (await client.RunAsync(Call.Get("/zookeeper/config"))).Text);
        Assert.Equal(ErrorCode.NoAuth, await client.ErrorAsync(Call.Set("/zookeeper/config", "server.1=a")));
        Assert.Equal(ErrorCode.NoNode, await client.ErrorAsync(Call.Exists("/keeper")));
        Assert.Equal(ErrorCode.Unimplemented, await client.ErrorAsync(Call.Create("/zookeeper/quota/a")));
    }

    [Claim("26")]
    [Theory]
    [InlineData("ruok", "^imok$")]
    [InlineData("envi", @"\nzookeeper\.version=3\.8\.0-")]
    [InlineData("conf", @"^clientPort=\d+\n(\w+=[^\r\n]+\n)+serverId=1\n\z")]
    [InlineData("mntr", @"^(zk_\w+\t[^\t\n]+\n)+\z")]
    [InlineData("srvr", @"\nZxid: 0x\w+\nMode: standalone\nNode count: \d+\n")]
    [InlineData("srvr", @"^Zookeeper version: 3\.8\.0-[A-Za-z0-9.-]+, built on \d\d/\d\d/\d{4} \d\d:\d\d UTC\nLatency")]
    [InlineData("stat", @"\nClients:\n( /127.0.0.1:\d+\[\d\]\(queued=\d+,recved=\d+,sent=\d+\)\n)+\nLatency ")]
    [InlineData("stmk", "not in the whitelist")]
    public async Task Four_letter_words_have_the_lines_that_tools_parse(string word, string pattern) =>
        Assert.Matches(new Regex(pattern), await RawClient.WordAsync(server.Port, word));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_leader_counts_its_followers()
    {
        await using ServerUnderTest first = new(), second = new();
        ServerUnderTest[] members = [first, second];
        await ServerUnderTest.StartClusterAsync(members);
        await ServerUnderTest.UntilAsync(async () =>
            (await Task.WhenAll(members.Select(static each => RawClient.WordAsync(each.Port, "mntr")))).Any(
                static text => text.EndsWith("zk_followers\t1\nzk_synced_followers\t1\n", StringComparison.Ordinal)));
        var (one, two) = (first.Options.ListenPeerUrl.Port, second.Options.ListenPeerUrl.Port);
        Assert.Contains(
            $"\nmembership: \nserver.1=127.0.0.1:{one}:{one}:participant\nserver.2=127.0.0.1:{two}:{two}:participant\n",
            await RawClient.WordAsync(first.Port, "conf"), StringComparison.Ordinal);
        using var client = await first.OpenAsync();
        await ServerUnderTest.UntilAsync(async () =>
            (await Task.WhenAll(members.Select(static each => RawClient.WordAsync(each.Port, "dump")))).Any(
                text => text.Contains($"Sessions(1):\n0x{client.Session:x}\t600000ms\n", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_request_that_is_too_long_gets_a_line_in_the_log()
    {
        using var client = await server.OpenAsync();
        var longest = Call.Set("/zookeeper", new string('x', Frames.BytesMax - 30));
        await client.RunAsync(longest, Call.Set("/zookeeper", ""));
        await client.Stream.WriteAsync(new byte[] { 0, 0x10, 0, 0 });
        Assert.Null(await client.ReceiveAsync());
        await server.WaitForLineAsync("its request has 1048576 bytes, and the limit is 1048575");
    }

    [Fact]
    public async Task Requests_can_arrive_byte_by_byte_and_can_be_malformed()
    {
        using var client = await server.OpenAsync();
        foreach (var each in Call.Create("/bytes").ToFrame(1))
        {
            await client.Stream.WriteAsync(new[] { each });
        }
        Assert.Equal("/bytes", (await client.ReceiveAsync())!.Text);
        Assert.Equal(ErrorCode.Marshalling, await client.ErrorAsync(new Call(OpCode.GetData, 1000)));
        Assert.Equal(ErrorCode.Marshalling, await client.ErrorAsync(new Call(OpCode.Multi, Call.Delete("/bytes"))));
        await client.RunAsync(Call.Exists("/bytes"));
    }

    [Fact]
    public async Task A_member_without_a_leader_drops_a_handshake()
    {
        await using var lone = new ServerUnderTest();
        lone.Options = lone.Options with
        {
            InitialCluster = [.. lone.Options.InitialCluster, new("n2", new("127.0.0.1", TestPorts.Take()))],
        };
        await lone.StartAsync();
        using var client = new RawClient(lone.Port);
        Assert.Null(await client.HandshakeAsync());
        await lone.WaitForLineAsync("this member has no leader");
        Assert.Contains(
            "not currently serving", await RawClient.WordAsync(lone.Port, "srvr"), StringComparison.Ordinal);
    }
}
