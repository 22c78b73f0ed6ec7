namespace Synod.EndToEnd.Tests.Releases;

/// <summary>What the gate of format 9 takes from the users of 0.5.0, and what a node stores behind it.</summary>
public sealed class StoredGateTests(ITestOutputHelper output) : IDisposable
{
    private const string Allowed = "200";
    private const string Denied = "403";

    private readonly AllStores _stores = new(hasTree: true);
    private readonly string _https = $"https://127.0.0.1:{TestPorts.Take()}";
    private readonly string _archive = Release.PathOf("format-9-users.tar.br");
    private TestCluster _cluster = null!;

    private NodeUnderTest Node => _cluster.Nodes[0];

    public void Dispose() => _stores.Dispose();

    [Fact]
    public async Task Users_of_format_8_are_named_and_keep_only_what_was_meant_for_a_store()
    {
        await using var cluster = await StartAsync(Release.PathOf("format-8-users.tar.br"), "all.backup");

        Assert.True(Node.HasLine("the user zoo loses ZooKeeper's tree", "synod user add zoo --zookeeper"), Node.Log);
        Assert.True(Node.HasLine("the user etcd-s3 loses S3 buckets", "--bucket NAME --read-only"), Node.Log);
        Assert.False(Node.HasLine("the user mixed loses"), Node.Log);
        await AssertMigratedAsync();
        if (Release.IsRecording && !File.Exists(_archive))
        {
            await RecordAsync();
        }
    }

    [Fact]
    public async Task A_directory_of_format_9_has_its_permissions_and_its_keys()
    {
        await using var cluster = await StartAsync(_archive, backup: null);

        await AssertMigratedAsync();
        await AssertSubtreeAsync();
        Assert.Equal(Allowed, await GetAsync("own", "photos/a"));
        await SynodAsync("certs", "revoke", "--file", PathOf("tls/certified.crt"));
        Assert.Equal(Denied, await GetAsync("own", "photos/a"));
    }

    [Fact]
    public async Task A_backup_of_format_9_has_its_permissions_and_no_login()
    {
        await using var cluster = await StartAsync(_archive, "new.backup");

        await AssertSubtreeAsync();
        Assert.Equal(Denied, await GetAsync("bucket", "photos/a"));
        Assert.Equal(Denied, await GetAsync("own", "photos/a"));
        var added = await SynodAsync("user", "add", "bucket", "--bucket", "photos");
        await File.WriteAllLinesAsync(PathOf("keys/bucket"), added.Split('\n')
            .Where(static line => line.StartsWith("aws_", StringComparison.Ordinal))
            .Select(static line => "=" + line.Split(' ')[^1]));
        Assert.Equal(Allowed, await GetAsync("bucket", "photos/a"));
    }

    private static async Task<string> RunAsync(NodeUnderTest node, params string[] words)
    {
        var result = await RunningCommand.RunAsync(node.Executable, words);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output;
    }

    private async Task AssertMigratedAsync()
    {
        (string Key, string Path, string Status)[] cases =
        [
            ("s3", "photos/a", Denied), ("etcd-s3", "photos/a", Denied), ("etcd-range", "photos/a", Denied),
            ("etcd-from", "photos/a", Denied), ("folder", "photos/a", Denied), ("folder", "photos/folder/a", Allowed),
            ("bucket", "photos/a", Allowed), ("etcd-all", "private/a", Allowed),
        ];
        foreach (var (key, path, status) in cases)
        {
            Assert.Equal((key, path, status), (key, path, await GetAsync(key, path)));
        }
        Assert.Contains("NoAuthError", await KazooAsync("zoo", "zk.get('/shop/open')"), StringComparison.Ordinal);
        Assert.Equal("b'open'", await KazooAsync("etcd-tree", "print(zk.get('/shop/open')[0])"));
    }

    private async Task AssertSubtreeAsync()
    {
        Assert.Equal("b'own'", await KazooAsync("team", "zk.chroot = '/teams/a'; print(zk.get('/node')[0])"));
        Assert.Contains("NoAuthError", await KazooAsync("team", "zk.get('/shop/open')"), StringComparison.Ordinal);
    }

    private async Task RecordAsync()
    {
        await File.WriteAllTextAsync(PathOf("password"), "team-secret");
        await SynodAsync(
            "user", "add", "team", "--password-file", PathOf("password"), "--zookeeper", "/teams/a", "--prefix", "zoo",
            "--bucket", "photos/folder/", "--zodb", "1", "--rows", "tickets");
        Assert.Empty(await KazooAsync(
            "team", "zk.ensure_path('/teams/a'); zk.chroot = '/teams/a'; zk.create('/node', b'own')"));
        await File.WriteAllTextAsync(PathOf("keys/own"), await RunAsync(
            Node, "access-key", "create", "--endpoints", _https, "--cacert", PathOf("tls/ca.crt"),
            "--cert", PathOf("tls/certified.crt"), "--key", PathOf("tls/certified.key")));
        await SynodAsync("backup", PathOf("new.backup"));
        await Node.KillAsync();
        Directory.Delete(PathOf("n2"), recursive: true);
        Directory.Delete(PathOf("n3"), recursive: true);
        File.Delete(PathOf("all.backup"));
        DirectoryArchive.Pack(_cluster.TemporaryDirectory, _archive);
    }

    /// <summary>Starts the first directory of an archive, or restores one of its backups.</summary>
    private async Task<TestCluster> StartAsync(string archive, string? backup)
    {
        // The address of the peer is part of the cluster's identity.
        var place = new NodePlace("127.0.0.1", "127.181.19.1", []) { PeerPort = 2380, OtherClientUrl = _https };
        await TestCluster.StartAsync(output, [place], [], PrepareAsync, node =>
        [
            .. _stores.FlagsOf(node), "--cert-file", PathOf("tls/server.crt"), "--key-file", PathOf("tls/server.key"),
            "--trusted-ca-file", PathOf("tls/ca.crt"), "--client-cert-auth", "--bcrypt-cost", "4",
        ]);
        await _cluster.WaitUntilReadyAsync(Node);
        await TestCluster.WaitAsync("the gate is open", async () =>
            await RunningCommand.RunAsync(
                Node.Executable, "user", "list", "--endpoints", Node.ClientUrl, "--user", "root:root-secret")
                is { ExitCode: 0 } list && !list.Everything.Contains(" loses ", StringComparison.Ordinal));
        return _cluster;

        async Task PrepareAsync(TestCluster created)
        {
            _cluster = created;
            DirectoryArchive.Unpack(archive, created.TemporaryDirectory);
            if (backup is not null)
            {
                Node.Wipe();
                await RunAsync(
                    Node, "restore", PathOf(backup), "--name", Node.Name, "--data-dir", Node.DataDirectory,
                    "--initial-cluster", created.InitialCluster);
            }
        }
    }

    private string PathOf(string name) => Path.Combine(_cluster.TemporaryDirectory, name);

    private Task<string> SynodAsync(params string[] words) =>
        RunAsync(Node, [.. words, "--endpoints", Node.ClientUrl, "--user", "root:root-secret"]);

    private async Task<string> KazooAsync(string user, string statements) =>
        (await _stores.KazooAsync(Node, $"zk.add_auth('digest', '{user}:{user}-secret'); {statements}"))
        .Everything.Trim();

    /// <summary>Signs a request with a stored access key, and returns its status.</summary>
    private async Task<string> GetAsync(string key, string path)
    {
        var parts = File.ReadLines(PathOf($"keys/{key}")).Select(static line => line.Split('=', 2)[1].Trim());
        return (await RunningCommand.RunAsync(
            "curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "--aws-sigv4",
            "aws:amz:us-east-1:s3", "--user", string.Join(':', parts), "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
            $"{_stores.S3UrlOf(Node)}/{path}")).Output;
    }
}
