using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Hosting.Serving;
using Synod.Server.Commands;
using Synod.Server.Development;
using Synod.Transport.Tls;

namespace Synod.Server.Tests.Apis;

/// <summary>An API gets all that the others have from its descriptor alone.</summary>
[Trait("Category", "Slow")]
public sealed class FurtherApiTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly int _port = TestPorts.Take();

    private string Listen => $"--listen-counter-urls=counter://127.0.0.1:{_port}";

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task It_gets_flags_readiness_memory_and_metrics()
    {
        await using var node = await StartAsync("n1", Listen, "--counter-down");
        Assert.Contains("\"counter\"", await node.GetAsync("/state"), StringComparison.Ordinal);
        using var client = await ConnectAsync();
        Assert.Equal(("-1", "-2"), (await CountAsync(client.GetStream()), await CountAsync(client.GetStream())));

        Assert.Equal(2, await node.MetricAsync("""synod_api_requests_total{api="counter",result="ok"}"""));
        Assert.Equal(2, await node.MetricAsync("""synod_api_request_duration_seconds_count{api="counter"}"""));
        Assert.Equal(1000, await node.MetricAsync("""synod_memory_share_bytes{part="counter",purpose="requests"}"""));
        Assert.Equal(2, await node.MetricAsync("synod_api_connections")); // The other one reads the metrics.
    }

    [Fact]
    public async Task Its_store_is_in_the_backup()
    {
        using var backup = new MemoryStream();
        await using (var node = await StartAsync("old", Listen))
        {
            using var client = await ConnectAsync();
            Assert.Equal("1", await CountAsync(client.GetStream()));
            await node.Host.BackupAsync(backup, _deadline.Token);
        }
        backup.Position = 0;
        var options = NodeWithApis.Read(Path.Combine(_directory, "new"), Listen);
        BackupFile.Restore(backup, options);
        await using var restored = await NodeWithApis.StartAsync(options, _deadline.Token);
        using var later = await ConnectAsync();
        Assert.Equal("2", await CountAsync(later.GetStream()));
    }

    [Fact]
    public async Task A_member_without_its_flag_hosts_its_store()
    {
        string[] peers = [$"{ServerUnderTest.FreeUrl()}", $"{ServerUnderTest.FreeUrl()}"];
        var cluster = $"--initial-cluster=n1={peers[0]},n2={peers[1]}";
        var starting = StartAsync("n1", "--name=n1", cluster, "--listen-peer-urls", peers[0], Listen);
        await using var second = await StartAsync("n2", "--name=n2", cluster, "--listen-peer-urls", peers[1]);
        await using var first = await starting;
        using var client = await ConnectAsync();
        Assert.Equal("1", await CountAsync(client.GetStream()));
        var copy = await second.Host.Group(CounterDescriptor.Name)
            .QueryAsync(linearizable: true, static state => ((Counter)state).Total);
        Assert.Equal(new(1, null), copy);
    }

    [Fact]
    public async Task Its_port_has_TLS_and_the_certificate_names_the_user()
    {
        var (certificates, now) = (Path.Combine(_directory, "certs"), DateTimeOffset.UtcNow);
        var authority = new CertificateAuthority(certificates);
        authority.Create(now, TimeSpan.FromDays(1));
        authority.Issue("default", ["127.0.0.1"], now, TimeSpan.FromHours(1));
        authority.Issue("alice", [], now, TimeSpan.FromHours(1));
        await using var node =
            await StartAsync("n1", "--certs", certificates, $"--listen-counter-urls=counters://127.0.0.1:{_port}");

        using var own = X509Certificate2.CreateFromPemFile(
            authority.CertificateFileOf("alice"), authority.KeyFileOf("alice"));
        using var root = X509CertificateLoader.LoadCertificateFromFile(authority.AuthorityFile);
        using var client = await ConnectAsync();
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = [own],
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { root },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
        Assert.Equal("1 alice", await CountAsync(tls));
    }

    /// <summary>Otherwise its first request would depend on a leader of the keys.</summary>
    [Fact]
    public async Task The_node_learns_its_users_before_the_first_request()
    {
        var options = NodeWithApis.Read(_directory, Listen);
        HostedNode? hosted = null;
        await using var node = await NodeWithApis.StartAsync(
            options with { ConnectionApis = [created => options.ConnectionApis[0](hosted = created)] },
            _deadline.Token);
        while (!hosted!.Authenticator.HasCaughtUp)
        {
            await Task.Delay(10, _deadline.Token);
        }
    }

    [Fact]
    public void It_gets_a_flag_ports_and_advice_in_synod_dev()
    {
        Assert.Equal(
            "Serve counting clients too, on 127.0.0.1:2181, 22181, 32181, 42181 and 52181.",
            DevCommand.Build(NodeWithApis.Apis).Options.Single(static flag => flag.Name == "--counter").Description);
        Assert.Contains(
            "\nCount at counter://127.0.0.1:32181",
            DevAdvice.For(new DevOptions(3, false, "data", true) { Apis = NodeWithApis.Apis }),
            StringComparison.Ordinal);
    }

    private Task<NodeWithApis> StartAsync(string directory, params string[] flags) =>
        NodeWithApis.StartAsync(NodeWithApis.Read(Path.Combine(_directory, directory), flags), _deadline.Token);

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port, _deadline.Token);
        return client;
    }

    private async Task<string?> CountAsync(Stream connection)
    {
        await connection.WriteAsync("+"u8.ToArray(), _deadline.Token);
        using var reader = new StreamReader(connection, leaveOpen: true);
        return await reader.ReadLineAsync(_deadline.Token);
    }
}
