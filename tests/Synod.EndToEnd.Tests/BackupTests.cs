using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests;

/// <summary>A cluster with all stores loses every disk, and is restored.</summary>
public sealed class BackupTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>Keys that a directory of files cannot hold.</summary>
    private static readonly string[] AwkwardKeys = ["%2Flead", "x%2F%2Fy", "folder/", "a", "a/b"];

    private readonly AllStores _stores = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _stores.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Every_API_answers_as_before_and_no_number_falls()
    {
        await using var cluster = await StartAsync(3);
        var (first, last) = (cluster.Nodes[0], cluster.Nodes[2]);
        var upload = await FillAsync(first);
        var before = await AnswersAsync(first, upload);
        Assert.Equal("OK", await _stores.RedisAsync(first, "set", "brief", "x", "ex", "8"));
        var file = await BackUpAsync(cluster, "all.backup");
        var (token, revision) = (await TokenAsync(first), await RevisionAsync(first));
        Assert.Matches(
            "registers .* keys: [34]\n.*s3 .* buckets: 2, objects: 8", await RunAsync("backup", "verify", file));

        await RestoreAsync(cluster, _ => ["restore", file], []);
        await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
        await last.TerminateAsync();
        last.Start(_stores.FlagsOf(last));
        await ReadyAsync(last);
        await first.KillAsync();

        Assert.Equal(before, await AnswersAsync(last, upload));
        Assert.InRange(Number(await _stores.RedisAsync(last, "ttl", "expiring")), 3000, 3600);
        await TestCluster.WaitAsync(
            "a key expires", async () => await _stores.RedisAsync(last, "exists", "brief") == "0");
        Assert.True(await TokenAsync(last) > token);
        Assert.True(await RevisionAsync(last) > revision);
        await WriteNotesAsync(last, "after the restore");
    }

    [Fact]
    public async Task A_backup_and_an_export_under_load_have_whole_transactions_in_all_databases()
    {
        // Each run moves a key that expires between the first and the last page, and counts in both.
        const string Move = "local n = redis.call('incr', KEYS[1]) redis.call('incr', KEYS[2]) "
            + "redis.call('del', KEYS[3 + n % 2]) redis.call('set', KEYS[4 - n % 2], n, 'ex', 3600)";
        await using var cluster = await StartAsync(3);
        var (node, export) = (cluster.Nodes[0], Path.Combine(cluster.TemporaryDirectory, "export"));
        string[] move = ["eval", Move, "4", "a", "z", "a-moved", "z-moved"];
        await TestCluster.WaitAsync("scripts take several keys", async () => await AskAsync(node, move) == "");
        await AskAsync(node, ["mset", .. Enumerable.Range(0, 1100).SelectMany(i => new[] { $"m{i}", "x" })]);
        using var stop = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await AskAsync(cluster.Nodes[1], ["-r", "200", .. move]);
            }
        });
        var file = await BackUpAsync(cluster, "load.backup");
        await RunAsync("register", "export", export, "--endpoints", _stores.RedisAddressOf(node));
        await stop.CancelAsync();
        await load;

        await RestoreAsync(cluster, _ => ["restore", file]);
        await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
        await CheckAsync();
        await AskAsync(node, "flushall");
        await RunAsync("register", "import", export, "--endpoints", _stores.RedisAddressOf(node));
        await CheckAsync();

        Task<string> AskAsync(NodeUnderTest asked, params string[] command) =>
            _stores.RedisAsync(asked, ["-n", "7", .. command]);

        async Task CheckAsync()
        {
            var count = await AskAsync(node, "get", "a");
            var moved = Number(count) % 2 == 0 ? "z-moved" : "a-moved";
            Assert.Equal((count, count), (await AskAsync(node, "get", "z"), await AskAsync(node, "get", moved)));
            Assert.InRange(Number(await AskAsync(node, "ttl", moved)), 3000, 3600);
            Assert.Equal(("1103", "0"), (await AskAsync(node, "dbsize"), await _stores.RedisAsync(node, "dbsize")));
        }
    }

    [Fact]
    public async Task The_kept_backup_of_format_1_is_restored_with_all_its_stores()
    {
        await using var cluster = await StartAsync(1);
        var (node, file) = (cluster.Nodes[0], Release.PathOf("format-1.backup"));
        if (Release.IsRecording && !File.Exists(file))
        {
            await RunAsync("put", "key", "value", "--endpoints", node.ClientUrl);
            await _stores.RedisAsync(node, "hset", "hash", "a", "1");
            await _stores.RedisAsync(node, "set", "expiring", "x", "ex", "3600");
            await S3Async(node, "PUT", "bucket");
            await S3Async(node, "PUT", "bucket/object", new string('c', 20_000), ("x-amz-meta-colour", "blue"));
            await WriteNotesAsync(node, "a line");
            File.Copy(await BackUpAsync(cluster, "kept"), file);
        }

        await RestoreAsync(cluster, _ => ["restore", file]);
        await ReadyAsync(node);

        Assert.Equal("value", await cluster.LocalValueAsync(node, "key"));
        Assert.Equal("1", await _stores.RedisAsync(node, "hget", "hash", "a"));
        Assert.InRange(Number(await _stores.RedisAsync(node, "ttl", "expiring")), 3000, 3600);
        Assert.Matches("(?s)x-amz-meta-colour: blue.*\nc{20000}$", await S3Async(node, "GET", "bucket/object"));
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        Assert.Equal("a line", await database.ReadAsync(notes => Task.FromResult(notes.Lines.Single())));
    }

    [Fact]
    public async Task Tokens_grow_over_two_restores_and_a_restore_of_the_keys_alone()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var tokens = new List<long> { await TokenAsync(node) };
        foreach (var name in new[] { "first.backup", "second.backup" })
        {
            var file = await BackUpAsync(cluster, name);
            tokens.Add(await TokenAsync(node));
            await RestoreAsync(cluster, _ => ["restore", file]);
            await ReadyAsync(node);
            tokens.Add(await TokenAsync(node));
        }
        await RestoreAsync(cluster, _ => ["restore", Path.Combine(cluster.TemporaryDirectory, "first.backup")]);
        await ReadyAsync(node);
        tokens.Add(await TokenAsync(node));
        var snapshot = Path.Combine(cluster.TemporaryDirectory, "keys.db");
        Assert.Contains(
            "lacks these stores of the cluster: objects-1, registers, s3",
            await RunAsync("snapshot", "save", snapshot, "--endpoints", node.ClientUrl));
        await RestoreAsync(cluster, _ => ["snapshot", "restore", snapshot]);
        await ReadyAsync(node);
        tokens.Add(await TokenAsync(node));

        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    [Fact]
    public async Task A_recovery_from_a_member_that_was_behind_uses_no_number_again_and_can_grow()
    {
        await using var cluster = await StartAsync(3);
        var (first, survivor) = (cluster.Nodes[0], cluster.Nodes[2]);
        await RunAsync("put", "key", "value", "--endpoints", survivor.ClientUrl);
        await survivor.KillAsync();
        for (var restart = 0; restart < 2; restart++)
        {
            await first.KillAsync(); // Its rounds jump, which the survivor does not see.
            first.Start(_stores.FlagsOf(first));
            await ReadyAsync(first);
            await TokenAsync(first);
            await RevisionAsync(first);
        }
        var (token, revision) = (await TokenAsync(first), await RevisionAsync(first));
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.KillAsync()));

        await RunAsync("recover", "--from-node", survivor.DataDirectory, "--peer-url", survivor.PeerUrl, "--yes");
        survivor.Start(_stores.FlagsOf(survivor));
        await ReadyAsync(survivor);
        var added = await AddAsync(cluster, survivor, "n4");

        Assert.True(await TokenAsync(added) > token);
        Assert.True(await RevisionAsync(added) > revision);
        Assert.Equal("value", await cluster.LocalValueAsync(added, "key"));
    }

    [Fact]
    public async Task A_member_that_joins_after_a_restore_of_the_keys_alone_gives_higher_tokens()
    {
        await using var cluster = await StartAsync(1);
        var (node, snapshot) = (cluster.Nodes[0], Path.Combine(cluster.TemporaryDirectory, "keys.db"));
        await RunAsync("snapshot", "save", snapshot, "--endpoints", node.ClientUrl);
        await RestoreAsync(cluster, _ => ["snapshot", "restore", snapshot]);
        await ReadyAsync(node);

        var added = await AddAsync(cluster, node, "n2");

        Assert.InRange(await TokenAsync(added), 100_000_000_000, long.MaxValue);
    }

    [Fact]
    public async Task A_member_starts_only_after_a_whole_recovery_which_can_skip_very_far()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        await node.KillAsync();
        string[] recover = ["recover", "--from-node", node.DataDirectory, "--peer-url", node.PeerUrl, "--yes"];
        using (File.Open(Path.Combine(node.DataDirectory, "registers", "LOCK"), FileMode.Open))
        {
            Assert.Contains("the recovery is not complete", (await SynodAsync(recover)).Error);
        }

        node.Start(_stores.FlagsOf(node));
        await node.WaitForLineAsync("has not ended");
        await TestCluster.WaitAsync("the node ends", () => Task.FromResult(!node.IsRunning));
        await RunAsync([.. recover, "--bump-revision", "100000000000"]);
        node.Start(_stores.FlagsOf(node));
        await ReadyAsync(node);

        Assert.InRange(await RevisionAsync(node), 100_000_000_000, long.MaxValue);
    }

    [Fact]
    public async Task A_silent_endpoint_is_passed_over_and_a_second_command_leaves_the_unfinished_file_alone()
    {
        await using var cluster = await StartAsync(1);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var file = Path.Combine(cluster.TemporaryDirectory, "nightly.backup");
        var first = RunAsync("backup", file, "--endpoints", $"http://{silent.LocalEndpoint},{cluster.Endpoints}");
        await TestCluster.WaitAsync("the first command waits", () => Task.FromResult(silent.Pending()));

        var second = await SynodAsync("backup", file, "--endpoints", cluster.Endpoints);

        Assert.Contains("nightly.backup.part' because it is being used by another process", second.Error);
        await first;
        await RunAsync("backup", "verify", file);
    }

    [Fact]
    public async Task Members_from_different_backups_serve_nothing_although_their_keys_are_equal()
    {
        await using var cluster = await StartAsync(2);
        List<string> files = [];
        foreach (var value in new[] { "one", "two" })
        {
            Assert.Equal("OK", await _stores.RedisAsync(cluster.Nodes[0], "set", "register", value));
            files.Add(await BackUpAsync(cluster, value));
        }

        await RestoreAsync(cluster, node => ["restore", files[node.Name == "n1" ? 0 : 1]]);

        await cluster.Nodes[0].WaitForLineAsync("it began with a snapshot of slot");
        await TestCluster.WaitAsync("the status names the reason", async () =>
            (await SynodAsync("status", "--endpoints", cluster.Endpoints)).Error
                .Contains("Restore all of them from the same file", StringComparison.Ordinal));
        Assert.DoesNotMatch("^(one|two)$", await _stores.RedisAsync(cluster.Nodes[0], "get", "register"));
    }

    [Fact]
    public async Task A_store_is_given_up_by_all_members_or_by_none()
    {
        await using var cluster = await StartAsync(2);
        var node = cluster.Nodes[0];
        await RunAsync("put", "key", "value", "--endpoints", node.ClientUrl);
        var (token, file) = (await TokenAsync(node), await BackUpAsync(cluster, "all.backup"));
        var wrong = await SynodAsync("restore", file, "--without", "redis", "--data-dir", $"{file}.directory");
        Assert.Contains("redis cannot be left out; beside the keys, the backup has objects-1, registers", wrong.Error);

        await RestoreAsync(cluster, each => each == node ? ["restore", file, "--without", "s3"] : ["restore", file]);
        await node.WaitForLineAsync("it began with a snapshot of slot");

        string[] again = ["restore", file, "--bump-revision", "1000000000"];
        await RestoreAsync(cluster, _ => [.. again, "--without", "registers", "--without", "objects-1"], []);
        await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
        Assert.Equal("value", await cluster.LocalValueAsync(node, "key"));
        var state = await _http.GetStringAsync(new Uri(node.Endpoint, "/state"));
        Assert.Contains("s3", state);
        Assert.DoesNotMatch("registers|objects-1", state);
        await node.TerminateAsync();
        node.Start(_stores.FlagsOf(node));
        await ReadyAsync(node);
        Assert.True(await TokenAsync(node) > token);
    }

    [Fact]
    public async Task A_member_without_a_majority_saves_nothing()
    {
        await using var cluster = await StartAsync(2);
        await cluster.Nodes[1].KillAsync();
        await TestCluster.WaitAsync("the leader is lost", async () => !await IsReadyAsync(cluster.Nodes[0]));
        var file = Path.Combine(cluster.TemporaryDirectory, "none.backup");

        var result = await SynodAsync("backup", file, "--endpoints", cluster.Endpoints);

        Assert.Equal(1, result.ExitCode);
        Assert.Matches("no backup was saved: .*needs a member that is ready.*; .*cannot connect", result.Error);
        Assert.Empty(Directory.GetFiles(cluster.TemporaryDirectory, "none.*"));
    }

    [Fact]
    public async Task Only_root_gets_a_backup_and_the_restored_cluster_has_its_users()
    {
        await using var cluster = await StartAsync(1);
        var (node, file) = (cluster.Nodes[0], Path.Combine(cluster.TemporaryDirectory, "users.backup"));
        string[] setup = ["user add root:secret", "user grant-role root root", "user add ann:other", "auth enable"];
        foreach (var words in setup)
        {
            var result = await RunningCommand.EtcdctlAsync(node.ClientUrl, words.Split(' '));
            Assert.True(result.ExitCode == 0, result.Everything);
        }
        string[] backup = ["backup", file, "--endpoints", node.ClientUrl];
        Assert.Contains("the role root", (await SynodAsync(backup)).Error);
        Assert.Contains("the role root", (await SynodAsync([.. backup, "--user", "ann:other"])).Error);
        await RunAsync([.. backup, "--user", "root:secret"]);

        await RestoreAsync(cluster, _ => ["restore", file]);
        await ReadyAsync(node);

        Assert.Equal(1, (await SynodAsync("put", "key", "value", "--endpoints", node.ClientUrl)).ExitCode);
        await RunAsync("put", "key", "value", "--endpoints", node.ClientUrl, "--user", "root:secret");
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static async Task<CommandResult> SynodAsync(params string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);

    private static async Task<string> RunAsync(params string[] arguments)
    {
        var result = await SynodAsync(arguments);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Everything;
    }

    private static async Task<string> BackUpAsync(TestCluster cluster, string name)
    {
        var file = Path.Combine(cluster.TemporaryDirectory, name);
        await RunAsync("backup", file, "--endpoints", cluster.Endpoints);
        return file;
    }

    private static async Task<long> RevisionAsync(NodeUnderTest node)
    {
        using var client = new Client.Etcd.EtcdClient([node.Endpoint], TestCluster.Patience);
        return (await client.PutAsync(TestCluster.Put("revision", ""), default)).Header.Revision;
    }

    private async Task<TestCluster> StartAsync(int members)
    {
        var cluster = await TestCluster.StartAsync(output, members, _stores.Flags);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(ReadyAsync));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private async Task RestoreAsync(TestCluster cluster, Func<NodeUnderTest, string[]> command, string[]? flags = null)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Wipe();
            await RunAsync(
            [
                .. command(node), "--name", node.Name, "--data-dir", node.DataDirectory,
                "--initial-cluster", cluster.InitialCluster,
            ]);
            node.Start(flags ?? _stores.FlagsOf(node));
        }
    }

    private async Task<NodeUnderTest> AddAsync(TestCluster cluster, NodeUnderTest member, string name)
    {
        var added = await cluster.NewNodeAsync(name);
        await TestCluster.WaitAsync($"{name} is added", async () =>
            (await SynodAsync("member", "add", name, added.PeerUrl, "--endpoints", member.ClientUrl)).ExitCode == 0);
        added.Start([.. _stores.FlagsOf(added), "--initial-cluster-state", "existing"]);
        await ReadyAsync(added);
        return added;
    }

    private Task ReadyAsync(NodeUnderTest node) =>
        TestCluster.WaitAsync($"{node.Name} is ready", () => IsReadyAsync(node));

    private async Task<bool> IsReadyAsync(NodeUnderTest node)
    {
        Assert.True(node.IsRunning, $"{node.Name} has ended");
        try
        {
            using var answer = await _http.GetAsync(new Uri(node.Endpoint, "/readyz"));
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false; // It does not listen yet.
        }
    }

    /// <summary>The lock is released, so no register has its token.</summary>
    private async Task<long> TokenAsync(NodeUnderTest node)
    {
        var token = Number(await _stores.RedisAsync(node, "lock", "report", "me", "60000"));
        Assert.Equal("1", await _stores.RedisAsync(node, "unlock", "report", "me"));
        return token;
    }

    private async Task<string> S3Async(
        NodeUnderTest node, string method, string path, string body = "", params (string, string)[] headers)
    {
        using var answer = await _stores.S3Async(node, method, path, body, headers);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        var kept = answer.Headers.Concat(answer.Content.Headers)
            .Where(header => header.Key is not ("Date" or "x-amz-request-id" or "x-synod-cluster-identity"));
        return string.Join('\n', kept.Select(header => $"{header.Key}: {header.Value.First()}").Append(text));
    }

    private async Task WriteNotesAsync(NodeUnderTest node, string line)
    {
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        await database.WriteAsync(notes =>
        {
            notes.Lines = [.. notes.Lines, line];
            return Task.FromResult(true);
        });
    }

    /// <returns>The id of an open multipart upload.</returns>
    private async Task<string> FillAsync(NodeUnderTest node)
    {
        await RunAsync("put", "key", "value", "--endpoints", node.ClientUrl);
        string[] commands = ["hset hash a 1", "set expiring x ex 3600", "lock held me 3600000", "set x y", "del x"];
        foreach (var command in commands)
        {
            Assert.Matches(@"^(OK|\d+)$", await _stores.RedisAsync(node, command.Split(' ')));
        }
        await WriteNotesAsync(node, "a line");
        await S3Async(node, "PUT", "empty");
        await S3Async(node, "PUT", "bucket");
        await S3Async(
            node, "PUT", "bucket?versioning",
            "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        foreach (var key in AwkwardKeys)
        {
            await S3Async(node, "PUT", $"bucket/{key}", key);
        }
        await S3Async(node, "PUT", "bucket/large", "an older version");
        await S3Async(
            node, "PUT", "bucket/large", string.Join(',', Enumerable.Range(0, 700_000)),
            ("x-amz-meta-colour", "blue"), ("x-amz-tagging", "team=red"));
        await S3Async(node, "PUT", "bucket/deleted", "behind a delete marker");
        await S3Async(node, "DELETE", "bucket/deleted");
        var upload = Regex.Match(await S3Async(node, "POST", "bucket/open?uploads"), "<UploadId>(.*)</UploadId>")
            .Groups[1].Value;
        await S3Async(node, "PUT", $"bucket/open?partNumber=1&uploadId={upload}", new string('p', 100_000));
        return upload;
    }

    private async Task<List<string>> AnswersAsync(NodeUnderTest node, string upload)
    {
        List<string> answers =
        [
            await RunAsync("get", "key", "--endpoints", node.ClientUrl),
            await _stores.RedisAsync(node, "hgetall", "hash"),
            await _stores.RedisAsync(node, "exists", "x"),
            await _stores.RedisAsync(node, "lock", "held", "another", "1000"),
            await _stores.RedisAsync(node, "extend", "held", "me", "3600000"),
        ];
        string[] paths =
        [
            "", "empty", "bucket?versions", "bucket?versioning", "bucket/large", "bucket/large?tagging",
            $"bucket/open?uploadId={upload}", .. AwkwardKeys.Select(key => $"bucket/{key}"),
        ];
        foreach (var path in paths)
        {
            answers.Add(await S3Async(node, "GET", path));
        }
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        answers.Add(await database.ReadAsync(notes => Task.FromResult(notes.Lines.Single())));
        return answers;
    }
}
