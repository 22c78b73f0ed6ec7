using System.Text.Json.Nodes;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>
/// The users of 0.5.0 keep their logins, and what the flags of <c>synod user add</c> have granted. The script
/// <c>format-8-users.sh</c> shows what the archive has.
/// </summary>
public sealed class StoredUserTests(ITestOutputHelper output) : IDisposable
{
    private const string Read = "r";
    private const string Both = "rw";
    private const string Nothing = "";
    private const string ReadTreeAsRoot = "zk.add_auth('digest', 'root:root-secret'); zk.get('/')";

    /// <summary>What the key in <c>all.backup</c> yields for the user badge, which has never had a password.</summary>
    private const string SecretFromBackup = "8c75ffe3a69672019ba699864f2380c5b71ba042";

    // The addresses of the peers are part of the cluster's identity.
    private static readonly NodePlace[] s_places =
        [.. Enumerable.Range(1, 3).Select(i => new NodePlace("127.0.0.1", $"127.181.13.{i}", []) { PeerPort = 2380 })];

    private readonly AllStores _stores = new(hasTree: true);
    private readonly int _port = TestPorts.Take(2);
    private TestCluster _cluster = null!;

    private NodeUnderTest Node => _cluster.Nodes[0];

    public void Dispose() => _stores.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_user_has_its_login_and_its_rights(bool isRestored)
    {
        await using var cluster = _cluster = await StartAsync(isRestored);
        await TestCluster.WaitAsync("all stores serve users", async () =>
            await RedisAsync("root", "get", "motd") == "redis motd"
            && await S3Async("all", "GET", "photos/a") == "200"
            && (await _stores.KazooAsync(Node, ReadTreeAsRoot)).ExitCode == 0);

        await AssertListedAsync();
        await AssertKeysAsync();
        await AssertBucketsAsync();
        await AssertTreeAsync();
        await AssertCertificatesAsync();
        await AssertBackupAsync();
    }

    private static IEnumerable<string> NamesIn(string list) =>
        list.Trim().Split('\n').Select(static line => (string)JsonNode.Parse(line)!["user"]!);

    private static string RightsOf(bool reads, bool writes) => (reads ? "r" : "") + (writes ? "w" : "");

    /// <summary>Only an application serves rows, so the list must show those rights.</summary>
    private async Task AssertListedAsync()
    {
        var list = (await SynodAsync("admin", "user", "list", "--json", "--timeout", "60")).Output;
        Assert.Equal(NamesIn(await File.ReadAllTextAsync(PathOf("users.json"))), NamesIn(list));
        Assert.Matches("\"rows\".*readwrite.*tickets", list);
        Assert.Matches("\"table\".*readwrite.*tickets/seats", list);
        Assert.Matches("\"read-rows\".*read .*tickets", list);
    }

    private async Task AssertKeysAsync()
    {
        (string User, string Key, string Rights)[] cases =
        [
            ("prefix", "shop/a", Both), ("prefix", "other", Nothing), ("read-prefix", "shop/a", Read),
            ("exact", "motd", Both), ("read-exact", "motd", Read), ("all", "other", Both), ("read-all", "other", Read),
            ("mixed", "shop/a", Both), ("mixed", "prices/a", Read), ("shared", "shop/a", Read),
            ("bucket", "shop/a", Nothing), ("zoo", "zoo/a", Both), ("s3", "s3x", Both), ("etcd-s3", "s3x", Read),
            ("etcd-range", "prices/a", Both), ("etcd-range", "zoo/a", Nothing), ("etcd-from", "zoo/a", Both),
            ("etcd-all", "motd", Both),
        ];
        foreach (var (user, key, rights) in cases)
        {
            var etcd = RightsOf(
                (await EtcdctlAsync(user, "get", key)).Output == $"{key}\netcd {key}\n",
                (await EtcdctlAsync(user, "put", key, $"etcd {key}")).ExitCode == 0);
            var redis = RightsOf(
                await RedisAsync(user, "get", key) == $"redis {key}",
                await RedisAsync(user, "set", key, $"redis {key}") == "OK");
            Assert.Equal((user, key, rights, rights), (user, key, etcd, redis));
        }
        Assert.Equal(0, (await EtcdctlAsync("etcd-write", "put", "shop/b", "x")).ExitCode);
        Assert.NotEqual(0, (await EtcdctlAsync("etcd-write", "get", "shop/b")).ExitCode);

        // These keys have had 10,000 days, or the time until the year 2100.
        foreach (var (database, key) in new[] { (0, "relative"), (0, "absolute"), (0, "hash"), (1, "second") })
        {
            var seconds = long.Parse(await RedisAsync("prefix", "-n", $"{database}", "ttl", $"shop/{key}"), null);
            Assert.InRange(seconds, 500_000_000, key == "absolute" ? 2_400_000_000 : 864_000_000);
        }
    }

    private async Task AssertBucketsAsync()
    {
        await File.WriteAllLinesAsync(PathOf("keys/badge"), ["id=badge", $"secret={SecretFromBackup}"]);
        (string Key, string Path, string Rights)[] cases =
        [
            ("bucket", "photos/a", Both), ("bucket", "private/a", Nothing), ("read-bucket", "photos/a", Read),
            ("all", "private/a", Both), ("read-all", "private/a", Read), ("mixed", "photos/a", Both),
            ("shared", "photos/a", Read), ("certified", "photos/a", Both),
            ("revoked", "photos/a", Nothing), ("badge", "photos/a", Nothing),
        ];
        foreach (var (key, path, rights) in cases)
        {
            var found = RightsOf(await S3Async(key, "GET", path) == "200", await S3Async(key, "PUT", path) == "200");
            Assert.Equal((key, path, rights), (key, path, found));
        }
    }

    private async Task AssertTreeAsync()
    {
        (string User, string Answers)[] cases =
        [
            ("tree", "open digest creator foreign written"), ("read-tree", "open - - foreign -"),
            ("all", "open - - foreign written"), ("prefix", "- - - - -"),
        ];
        foreach (var (user, answers) in cases)
        {
            var result = await _stores.KazooAsync(Node, $"""
                from kazoo.exceptions import NoAuthError
                def attempt(call):
                    try: return call()
                    except NoAuthError: return "-"
                zk.add_auth("digest", "{user}:{user}-secret")
                if "{user}" != "prefix": zk.add_auth("digest", "imported:old-secret")
                names = "open", "digest", "creator", "foreign"
                print(*[attempt(lambda: zk.get("/shop/" + name)[0].decode()) for name in names],
                      attempt(lambda: zk.set("/shop/open", b"open") and "written"))
                """);
            Assert.True(result.Output.Trim() == answers, $"{user}: {result.Everything}");
        }
    }

    /// <summary>A client of ZODB can log in only with a certificate.</summary>
    private async Task AssertCertificatesAsync()
    {
        var https = $"https://127.0.0.1:{_port}";
        string[] read = ["get", "shop/a", "--timeout", "60"];
        Assert.Equal("shop/a\netcd shop/a\n", (await CertifiedAsync("badge", https, read)).Output);
        Assert.Matches("permission denied", (await CertifiedAsync("certified", https, read)).Error);
        Assert.Matches("certificate", (await CertifiedAsync("stolen", https, read)).Error);

        foreach (var (user, reads) in new[] { ("zodb", true), ("read-zodb", true), ("all", true), ("tree", false) })
        {
            var issue = await RunningCommand.RunAsync(
                "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                "-subj", $"/CN={user}", "-addext", "basicConstraints=CA:FALSE", "-CA", PathOf("tls/ca.crt"),
                "-CAkey", PathOf("tls/ca.key"), "-keyout", PathOf($"tls/{user}.key"),
                "-out", PathOf($"tls/{user}.crt"));
            Assert.True(issue.ExitCode == 0, issue.Everything);
            var export = await CertifiedAsync(
                user, $"zeos://127.0.0.1:{_port + 1}", "objects", "export", PathOf($"{user}.fs"));
            Assert.Contains(reads ? "exported" : "permission denied", export.Everything, StringComparison.Ordinal);
        }
    }

    private async Task AssertBackupAsync()
    {
        // The command fails at once if its only member is not ready, as during an election.
        await _cluster.WaitUntilReadyAsync(Node);
        var saved = await SynodAsync("backup", "backup", PathOf("new.backup"));
        Assert.True(saved.ExitCode == 0, saved.Everything);

        var denied = await SynodAsync("all", "backup", PathOf("denied.backup"));
        Assert.NotEqual(0, denied.ExitCode);
        Assert.Contains("needs the role root", denied.Error, StringComparison.Ordinal);
    }

    private async Task<TestCluster> StartAsync(bool isRestored)
    {
        var tls = "";
        NodePlace[] places =
            [s_places[0] with { OtherClientUrl = $"https://127.0.0.1:{_port}" }, .. isRestored ? [] : s_places[1..]];
        return await TestCluster.StartAsync(output, places, [], PrepareAsync, FlagsOf);

        async Task PrepareAsync(TestCluster created)
        {
            DirectoryArchive.Unpack(Release.PathOf("format-8-users.tar.br"), created.TemporaryDirectory);
            tls = Path.Combine(created.TemporaryDirectory, "tls");
            if (isRestored)
            {
                var node = created.Nodes[0];
                node.Wipe();
                var restore = await RunningCommand.RunAsync(
                    node.Executable, "restore", Path.Combine(created.TemporaryDirectory, "all.backup"),
                    "--name", node.Name, "--data-dir", node.DataDirectory, "--initial-cluster", created.InitialCluster);
                Assert.True(restore.ExitCode == 0, restore.Everything);
            }
        }

        string[] FlagsOf(NodeUnderTest node) =>
        [
            .. _stores.FlagsOf(node).Select(flag => flag.StartsWith("zeo:", StringComparison.Ordinal)
                ? $"zeos://127.0.0.{node.Name[1..]}:{_port + 1}"
                : flag),
            "--cert-file", $"{tls}/server.crt", "--key-file", $"{tls}/server.key", "--trusted-ca-file", $"{tls}/ca.crt",
            "--client-cert-auth", "--bcrypt-cost", "4",
        ];
    }

    private string PathOf(string name) => Path.Combine(_cluster.TemporaryDirectory, name);

    private Task<CommandResult> SynodAsync(string user, params string[] words) => RunningCommand.RunAsync(
        Node.Executable, [.. words, "--endpoints", Node.ClientUrl, "--user", $"{user}:{user}-secret"]);

    private Task<CommandResult> CertifiedAsync(string user, string endpoint, params string[] words) =>
        RunningCommand.RunAsync(Node.Executable,
        [
            .. words, "--endpoints", endpoint, "--cacert", PathOf("tls/ca.crt"), "--cert", PathOf($"tls/{user}.crt"),
            "--key", PathOf($"tls/{user}.key"),
        ]);

    private Task<CommandResult> EtcdctlAsync(string user, params string[] words) => RunningCommand.EtcdctlAsync(
        Node.ClientUrl, [.. words, $"--user={user}:{user}-secret", "--command-timeout=60s"]);

    private Task<string> RedisAsync(string user, params string[] words) =>
        _stores.RedisAsync(Node, ["--no-auth-warning", "--user", user, "--pass", $"{user}-secret", .. words]);

    /// <summary>Signs a request with a stored access key, and returns its status.</summary>
    private async Task<string> S3Async(string key, string method, string path)
    {
        var parts = File.ReadLines(PathOf($"keys/{key}")).Select(static line => line.Split('=', 2)[1].Trim());
        return (await RunningCommand.RunAsync(
            "curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-X", method,
            "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", string.Join(':', parts),
            "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Length: 0",
            $"{_stores.S3UrlOf(Node)}/{path}")).Output;
    }
}
