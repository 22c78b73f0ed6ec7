using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Console.Files;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Node.Settings;
using Synod.Transport.Tls;

namespace Synod.Api.Console.Tests;

/// <summary>Requests without a browser, to a node whose only peer never starts. So it has no leader.</summary>
public sealed class EndpointTests(EndpointTests.LoneNode node) : IClassFixture<EndpointTests.LoneNode>
{
    private const string Name = "db.example";
    private const byte HeadersFrame = 1, SettingsFrame = 4, EndStream = 1, EndHeaders = 4;

    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 421)]
    public async Task A_name_that_is_not_advertised_works_only_with_TLS(bool isTls, int status) =>
        Assert.Equal(status, await StatusAsync(isTls, "Host", Name));

    [Theory]
    [InlineData("cross-site", 403)]
    [InlineData("same-site", 403)]
    [InlineData("same-origin", 200)]
    [InlineData("none", 200)]
    public async Task A_page_of_another_origin_causes_no_work(string site, int status) =>
        Assert.Equal(status, await StatusAsync(false, "Sec-Fetch-Site", site));

    [Fact]
    public async Task An_expired_token_is_refused_without_waiting_for_a_leader()
    {
        var caller = node.Hosted.Authenticator.IdentifyEvenWithoutLeaderAsync("synod.expired").AsTask();
        Assert.True(caller.IsCompleted);
        Assert.True((await caller).IsAnonymous);
    }

    [Fact]
    public async Task A_backup_without_a_leader_is_refused_with_a_remedy()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var answer = await http.GetAsync(new Uri(node.UrlOf(isTls: false) + "/backup"));
        Assert.Equal(503, (int)answer.StatusCode);
        Assert.Contains("Check with synod status", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/console/vendor/uplot.js")]
    [InlineData("/metrics")]
    public async Task A_client_that_reads_no_answer_holds_a_limited_number_of_pages(string path)
    {
        const int Requests = PageLimit.PagesMax + 10;
        using var client = new TcpClient("127.0.0.1", new Uri(node.UrlOf(isTls: false)).Port);
        var stream = client.GetStream();
        await stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        await stream.WriteAsync(Frame(SettingsFrame, 0, 0, [0, 4, 0, 0, 0, 0])); // The window of each stream is zero.
        byte[] get = [0x82, 0x86, 4, (byte)path.Length, .. Encoding.ASCII.GetBytes(path), 1, 9, .. "localhost"u8];
        for (var i = 0; i < Requests; i++)
        {
            await stream.WriteAsync(Frame(HeadersFrame, EndStream | EndHeaders, (2 * i) + 1, get));
        }
        using var deadline = new CancellationTokenSource(DevTerminal.Patience);
        var (head, held) = (new byte[9], 0);
        for (var answers = 0; answers < Requests; answers += head[3] == HeadersFrame ? 1 : 0)
        {
            await stream.ReadExactlyAsync(head, deadline.Token);
            await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(head) >> 8], deadline.Token);
            held += head[3] == HeadersFrame && (head[4] & EndStream) == 0 ? 1 : 0;
        }
        Assert.Equal(PageLimit.PagesMax, held);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.NotEmpty(await http.GetStringAsync(new Uri(node.UrlOf(isTls: false) + path)));
    }

    private static byte[] Frame(byte type, byte flags, int stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, (byte)(stream >> 8), (byte)stream, .. payload];

    private async Task<int> StatusAsync(bool isTls, string header, string value)
    {
        using var authority = X509CertificateLoader.LoadCertificateFromFile(node.Authority.AuthorityFile);
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { authority },
        };
        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
        http.DefaultRequestHeaders.Add(header, value);
        using var answer = await http.GetAsync(new Uri(node.UrlOf(isTls) + "/console/status"));
        return (int)answer.StatusCode;
    }

    public sealed class LoneNode : IAsyncLifetime
    {
        private readonly string _directory = Directory.CreateTempSubdirectory("synod-lone-").FullName;
        private NodeHost _host = null!;

        internal CertificateAuthority Authority => new(_directory);

        internal HostedNode Hosted { get; private set; } = null!;

        public string UrlOf(bool isTls) => Hosted.Http.Addresses[isTls ? 1 : 0];

        public async ValueTask InitializeAsync()
        {
            var (from, validity) = (DateTimeOffset.UtcNow.AddDays(-1), TimeSpan.FromDays(2));
            Authority.Create(from, validity * 2);
            Authority.Issue("n1", [Name], from, validity);
            var (client, peer) = (new NodeUrl("127.0.0.1", 0), new NodeUrl("127.0.0.1", TestPorts.Take()));
            var files = new SiteFiles(typeof(LoneNode).Assembly);
            var options = new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = Path.Combine(_directory, "data"),
                ListenClientUrls = [client, client with { IsTls = true }],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = peer,
                InitialCluster = [new("n1", peer), new("n2", peer with { Port = 1 })],
                ClientTls = new()
                {
                    CertificateFile = Authority.CertificateFileOf("n1"),
                    KeyFile = Authority.KeyFileOf("n1"),
                },
                HttpApis = [hosted => new ConsoleApi(Hosted = hosted, files, [])],
            };
            _host = await NodeHost.StartAsync(options, NullLoggerFactory.Instance);
        }

        public async ValueTask DisposeAsync()
        {
            await _host.DisposeAsync();
            Directory.Delete(_directory, recursive: true);
        }
    }
}
