using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.KeyValue;
using Synod.Server.CommandLine;
using Synod.Server.Tests.Apis;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests.Trust;

/// <summary>Members with TLS in this process. Each has its own copy of the operator's files.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly NodeHost?[] _hosts;
    private readonly (int Client, int Peer, int Redis)[] _ports;

    private TlsCluster(int size)
    {
        _hosts = new NodeHost?[size];
        _ports = [.. _hosts.Select(_ => (TestPorts.Take(), TestPorts.Take(), TestPorts.Take()))];
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("synod-trust-").FullName;

    public string Certs => Path.Combine(Root, "certs");

    public CollectedLog Log { get; } = new(static () => { });

    public CancellationToken Deadline => _deadline.Token;

    /// <summary>The store of the member that has started last.</summary>
    public KeyValueNode? Keys { get; private set; }

    public int[] All => [.. Enumerable.Range(0, _hosts.Length)];

    public NodeHost this[int member] => _hosts[member]!;

    public static async Task<TlsCluster> StartAsync(int size)
    {
        var cluster = new TlsCluster(size);
        await cluster.OfflineAsync("init");
        await cluster.OfflineAsync("user root alice bob");
        foreach (var member in cluster.All)
        {
            await cluster.OfflineAsync($"member n{member}");
            cluster.Copy($"n{member}", "ca.crt", "ca.crl", $"n{member}.crt", $"n{member}.key");
            await cluster.StartMemberAsync(member);
        }
        await cluster.ReadyAsync(cluster.All);
        return cluster;
    }

    /// <summary>Returns the exit code and all that the command has printed.</summary>
    public static async Task<string> SynodAsync(params string[] words)
    {
        using var text = new StringWriter();
        return $"{await SynodCommandLine.RunAsync(words, text, text)} {text}";
    }

    public Task<string> OfflineAsync(string words) => SynodAsync(["certs", .. words.Split(' '), "--directory", Certs]);

    public Task<string> CertsAsync(string words, string user = "root") => SynodAsync(
    [
        "certs", .. words.Split(' '), "--directory", Certs, "--endpoints", $"{UrlOf(0)}", "--timeout", "60",
        "--cacert", $"{Certs}/ca.crt", "--cert", $"{Certs}/{user}.crt", "--key", $"{Certs}/{user}.key",
    ]);

    public Uri UrlOf(int member) => new($"https://127.0.0.1:{_ports[member].Client}");

    public void Copy(string folder, params string[] files)
    {
        Directory.CreateDirectory($"{Root}/{folder}");
        foreach (var file in files)
        {
            File.Copy($"{Certs}/{file}", $"{Root}/copy");
            File.Move($"{Root}/copy", $"{Root}/{folder}/{file}", overwrite: true);
        }
    }

    public NodeHostOptions OptionsOf(int member, string data = "data") =>
        NodeWithApis.Read(
            $"{Root}/n{member}/{data}", $"--name=n{member}", "--certs", $"{Root}/n{member}",
            "--listen-peer-urls", $"https://127.0.0.1:{_ports[member].Peer}",
            $"--listen-client-http-urls=https://127.0.0.1:{_ports[member].Client}",
            $"--listen-redis-urls=rediss://127.0.0.1:{_ports[member].Redis}",
            "--initial-cluster", string.Join(',', All.Select(each => $"n{each}=https://127.0.0.1:{_ports[each].Peer}")));

    public async Task StartMemberAsync(int member, string data = "data")
    {
        var options = OptionsOf(member, data);
        var observed = options with { HttpApis = [Observe, .. options.HttpApis.Skip(1)] };
        _hosts[member] = await NodeHost.StartAsync(observed, Log, Deadline);

        IHttpApi Observe(HostedNode node)
        {
            Keys = node.Node;
            return options.HttpApis[0](node);
        }
    }

    public Task ReadyAsync(params int[] members) =>
        UntilAsync(() => Task.FromResult(members.All(member => this[member].HasLeader)));

    public async Task UntilAsync(Func<Task<bool>> holds)
    {
        while (!await holds())
        {
            await Task.Delay(200, Deadline);
        }
    }

    public SslClientAuthenticationOptions TlsOf(string user, string folder = "certs") => new ClientCredentials(
        new SynodClientOptions
        {
            AuthorityFile = File.Exists($"{Root}/{folder}/ca.crt") ? $"{Root}/{folder}/ca.crt" : $"{Certs}/ca.crt",
            CertificateFile = $"{Root}/{folder}/{user}.crt",
            KeyFile = $"{Root}/{folder}/{user}.key",
        }).TlsOptions("127.0.0.1");

    public HttpClient HttpOf(string user, int member = 0, string folder = "certs") =>
        new(new SocketsHttpHandler { SslOptions = TlsOf(user, folder), UseProxy = false })
        {
            BaseAddress = UrlOf(member),
        };

    public async Task<bool> ServesAsync(int member, string user, string folder = "certs")
    {
        using var http = HttpOf(user, member, folder);
        var failure = await Record.ExceptionAsync(() => http.GetStringAsync("/version", Deadline));
        Deadline.ThrowIfCancellationRequested(); // Otherwise the end of the test's time would count as a refusal.
        return failure is null;
    }

    /// <summary>Calls etcd's JSON API as root.</summary>
    public async Task<string> AuthAsync(string path, string json = "{}")
    {
        using var http = HttpOf("root");
        using var body = new StringContent(json);
        using var answer = await http.PostAsync($"/v3/auth/{path}", body, Deadline);
        return await answer.Content.ReadAsStringAsync(Deadline);
    }

    public async Task EnableUsersAsync()
    {
        await AuthAsync("user/add", """{"name":"root","options":{"no_password":true}}""");
        await AuthAsync("user/add", """{"name":"bob","options":{"no_password":true}}""");
        await AuthAsync("user/grant", """{"user":"root","role":"root"}""");
        Assert.DoesNotContain("error", await AuthAsync("enable"), StringComparison.Ordinal);
    }

    public async Task<SslStream> RedisAsync(int member, string user)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", _ports[member].Redis, Deadline);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(TlsOf(user), Deadline);
        Assert.NotEmpty(await SendAsync(stream, "PING"));
        return stream;
    }

    /// <summary>The answer is empty if the connection is closed.</summary>
    public async Task<string> SendAsync(SslStream redis, string command)
    {
        try
        {
            await redis.WriteAsync(Encoding.ASCII.GetBytes(command + "\r\n"), Deadline);
            var answer = new byte[1024];
            return Encoding.ASCII.GetString(answer, 0, await redis.ReadAsync(answer, Deadline));
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return "";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.OfType<NodeHost>().Select(host => host.StopAsync()));
        _deadline.Dispose();
        Log.Dispose();
        Directory.Delete(Root, recursive: true);
    }
}
