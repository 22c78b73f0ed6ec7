using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Synod.Hosting;
using Synod.Node.Settings;

namespace Synod.Server.Tests.Trust;

/// <summary>What clients and members of a cluster with TLS take for a member.</summary>
public sealed class TrustedMemberTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_refuses_a_member_that_the_list_beside_its_authority_revokes()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        var running = cluster.TlsOf("root");
        await ConnectAsync();

        await cluster.OfflineAsync("revoke n0");

        var refusal = await Assert.ThrowsAsync<AuthenticationException>(ConnectAsync);
        Assert.Contains("revoked", refusal.GetBaseException().Message, StringComparison.Ordinal);
        Assert.Matches("^1 .*revoked in", await RunAsync(cluster, "put", "key", "value"));
        await File.WriteAllTextAsync($"{cluster.Certs}/ca.crl", "-----BEGIN X509 CRL-----");
        await Assert.ThrowsAsync<AuthenticationException>(ConnectAsync);
        Assert.Matches("^2 .*ca.crl cannot be used", await RunAsync(cluster, "put", "key", "value"));

        async Task ConnectAsync()
        {
            using var client = new TcpClient("127.0.0.1", cluster.UrlOf(0).Port);
            await using var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsClientAsync(running, cluster.Deadline);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_plain_address_is_not_added()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        var url = $"http://127.0.0.1:{TestPorts.Take()}";
        Assert.Matches("^1 .*use a peer URL with https:", await RunAsync(cluster, "member", "add", "n1", url));
        Assert.Single(cluster[0].Store.Members);
    }

    [Theory]
    [InlineData("https://n1:2380", "http://n4:2380", false, "insecure", true)]
    [InlineData("https://n1:2380", "zmq+tcp://n4:2380", false, "", true)]
    [InlineData("https://n1:2380", "zmq+tcp://n4:2380", false, "keys", false)]
    [InlineData("https://n1:2380", "http://n1:2380", true, "", true)]
    [InlineData("https://n1:2380", "http://n1:2380", true, "insecure", false)]
    [InlineData("http://n1:2380", "https://n4:2380", false, "", false)]
    [InlineData("http://n1:2380", "http://n4:2380", false, "secret", false)]
    [InlineData("http://n1:2380", "zmq+tcp://n4:2380", false, "secret", true)]
    public void A_new_peer_url_keeps_the_protection(string present, string text, bool isMove, string has, bool refuses)
    {
        var node = new NodeHostOptions
        {
            Name = "n1",
            DataDirectory = "",
            ListenClientUrls = [],
            AdvertiseClientUrls = [],
            ListenPeerUrl = new NodeUrl("0.0.0.0", 2380),
            InitialCluster = [],
            Insecure = has == "insecure",
            ClusterSecret = has == "secret" ? has : null,
            PeerKeysDirectory = has == "keys" ? has : null,
        };
        Assert.True(NodeUrl.TryParsePeer(text, out var url, out _));
        Assert.Equal(refuses, PeerSecurity.RefusalOfPeerUrl(node, url, [present], isMove) is not null);
    }

    private static Task<string> RunAsync(TlsCluster cluster, params string[] words) => TlsCluster.SynodAsync(
    [
        .. words, "--endpoints", $"{cluster.UrlOf(0)}", "--cacert", $"{cluster.Certs}/ca.crt",
        "--cert", $"{cluster.Certs}/root.crt", "--key", $"{cluster.Certs}/root.key",
    ]);
}
