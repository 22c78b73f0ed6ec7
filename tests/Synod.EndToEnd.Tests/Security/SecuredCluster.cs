namespace Synod.EndToEnd.Tests.Security;

/// <summary>
/// A cluster with TLS between its members, and with users. The user alice may change <c>a/</c> and read <c>r/</c>; bob may
/// change <c>b/</c>. The addresses are those of the first member. Commands are lines whose words have no spaces.
/// </summary>
internal sealed class SecuredCluster : IAsyncDisposable
{
    private readonly IReadOnlyList<int> _ports = TestCluster.FreePorts(3);

    public string Files { get; } = Directory.CreateTempSubdirectory("synod-test-").FullName;

    public TestCluster Cluster { get; private set; } = null!;

    public NodeUnderTest First => Cluster.Nodes[0];

    public string Https => $"https://127.0.0.1:{_ports[0]}";

    public string Rediss => $"rediss://127.0.0.1:{_ports[1]}";

    public string Zeos => $"zeos://127.0.0.1:{_ports[2]}";

    public string[] Flags => ["--certs", Files, "--bcrypt-cost", "4"];

    /// <summary>Starts the members. A single one serves all APIs.</summary>
    public async Task StartAsync(ITestOutputHelper output, int count = 1, params string[] more)
    {
        foreach (var line in (string[])["init", "member n1 n2 n3 n4", "user root alice bob"])
        {
            Assert.Contains("created", await SynodAsync($"certs {line} --directory {Files}"));
        }
        var place = NodePlace.Here with { PeerScheme = "https" };
        string[] apis = count > 1 ? [] :
        [
            "--listen-redis-urls", $"{Rediss},unix://{Files}/redis", "--listen-zeo-urls", $"{Zeos},unix://{Files}/zeo",
            "--listen-zeromq-urls", $"ipc://{Files}/zeromq",
        ];
        Cluster = await TestCluster.StartAsync(
            output, [place with { OtherClientUrl = Https }, .. Enumerable.Repeat(place, count - 1)],
            static _ => Task.CompletedTask, [.. Flags, .. apis, .. more]);
        await TestCluster.WaitAsync("all members support users", async () =>
            (await EtcdctlAsync("", "user add root:root-secret")).Contains("created", StringComparison.Ordinal));
        await AdministerAsync(
            "user grant-role root root", "user add alice:alice-secret", "user add bob:bob-secret", "role add a",
            "role add b", "role grant-permission a readwrite a/ --prefix", "role grant-permission a read r/ --prefix",
            "role grant-permission b readwrite b/ --prefix", "user grant-role alice a", "user grant-role bob b",
            "auth enable");
    }

    public static async Task<string> SynodAsync(string line) =>
        (await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), line.Split(' '))).Everything;

    /// <summary>The options for the certificate of a user.</summary>
    public string CertificateOf(string user) =>
        $"--cacert {Files}/ca.crt --cert {Files}/{user}.crt --key {Files}/{user}.key";

    /// <summary>Runs etcdctl over TLS with the certificate of root.</summary>
    public async Task AdministerAsync(params string[] lines)
    {
        foreach (var line in lines)
        {
            var result = await RunningCommand.EtcdctlAsync(Https, $"{CertificateOf("root")} {line}".Split(' '));
            Assert.True(result.ExitCode == 0, $"{line}: {result.Everything}");
        }
    }

    /// <summary>Runs <c>synod role add</c> with the certificate of root.</summary>
    public async Task GrantAsync(string line) => Assert.Contains(
        "changed", await SynodAsync($"role add {line} --endpoints {Https} {CertificateOf("root")} --timeout 60"));

    /// <summary>Runs etcdctl with the password of a user, or without a user if the name is empty.</summary>
    public async Task<string> EtcdctlAsync(string user, string line, NodeUnderTest? node = null)
    {
        var login = user.Length == 0 ? "" : $"--user={user}:{user}-secret ";
        return (await RunningCommand.EtcdctlAsync((node ?? First).ClientUrl, (login + line).Split(' '))).Everything;
    }

    /// <summary>Calls the JSON gateway. The body has ' in place of quotation marks.</summary>
    public async Task<string> PostAsync(string token, string path, string body = "{}", NodeUnderTest? node = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var content = new StringContent(body.Replace('\'', '"'));
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
        using var answer = await http.PostAsync(new Uri((node ?? First).Endpoint, "/v3/" + path), content);
        return await answer.Content.ReadAsStringAsync();
    }

    public async Task<string> TokenAsync(string user) => (string)System.Text.Json.Nodes.JsonNode.Parse(
        await PostAsync("", "auth/authenticate", $"{{'name':'{user}','password':'{user}-secret'}}"))!["token"]!;

    public async ValueTask DisposeAsync()
    {
        await (Cluster?.DisposeAsync() ?? default);
        Directory.Delete(Files, recursive: true);
    }
}
