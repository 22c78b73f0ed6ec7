using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Client;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>Certificates and logins of clients.</summary>
public sealed class ClientTlsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Only_a_valid_certificate_of_the_cluster_is_served_also_beside_unfinished_handshakes()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        var files = secured.Files;
        await SecuredCluster.SynodAsync($"certs init --directory {files}/other");
        await SecuredCluster.SynodAsync($"certs user root --directory {files}/other");
        await SecuredCluster.SynodAsync($"certs user expired --days 0 --directory {files}");
        var flood = Enumerable.Range(0, 100).Select(_ => new TcpClient("127.0.0.1", new Uri(secured.Https).Port)).ToList();
        flood.ForEach(slow => slow.Client.Send([0x16, 3, 1, 2, 0, 1]));
        Assert.True(await IsServedAsync(secured.CertificateOf("bob")));
        flood.ForEach(slow => slow.Dispose());
        Assert.False(await IsServedAsync($"--cacert {files}/ca.crt"));
        Assert.False(await IsServedAsync(secured.CertificateOf("other/root")));
        Assert.False(await IsServedAsync(secured.CertificateOf("expired")));
        await SecuredCluster.SynodAsync($"certs revoke bob --directory {files}");
        await TestCluster.WaitAsync("bob is refused", async () => !await IsServedAsync(secured.CertificateOf("bob")));
        // That request can have been cut off after its handshake, which does not count as a refusal.
        Assert.False(await IsServedAsync(secured.CertificateOf("bob")));
        await TestCluster.WaitAsync("the refusals are counted", async () =>
            await secured.Cluster.MetricAsync(secured.First, "synod_tls_refused_total") >= 4);
        Assert.Contains("remote certificate is invalid", await SecuredCluster.SynodAsync(
            $"put a/x x --timeout 60 --endpoints {secured.Https} --cacert {files}/other/ca.crt"));

        async Task<bool> IsServedAsync(string options) =>
            (await RunningCommand.RunAsync("curl", $"--noproxy * {options} {secured.Https}/version".Split(' ')))
            .ExitCode == 0;
    }

    [Fact]
    public async Task A_certificate_without_hosts_and_usages_is_not_that_of_a_member()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        using var authority = X509Certificate2.CreateFromPemFile($"{secured.Files}/ca.crt", $"{secured.Files}/ca.key");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var bare = new CertificateRequest("CN=bare", key, HashAlgorithmName.SHA256)
            .Create(authority, authority.NotBefore, authority.NotAfter, [1]);
        await File.WriteAllTextAsync($"{secured.Files}/bare.crt", bare.ExportCertificatePem());
        await File.WriteAllTextAsync($"{secured.Files}/bare.key", key.ExportPkcs8PrivateKeyPem());
        await RunningCommand.RunAsync(
            "curl", $"--noproxy * {secured.CertificateOf("bare")} {secured.First.PeerUrl}".Split(' '));
        await secured.First.WaitForLineAsync("its certificate is for a client");
    }

    [Fact]
    public async Task The_client_logs_in_again_and_its_watch_ends_with_the_permission()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await using var client = new SynodClient(new SynodClientOptions
        {
            Endpoints = new Uri(secured.Https).Authority,
            AuthorityFile = $"{secured.Files}/ca.crt",
            CertificateFile = $"{secured.Files}/bob.crt",
            KeyFile = $"{secured.Files}/bob.key",
            User = "alice",
            Password = "alice-secret",
            RequestTimeout = TestCluster.Patience,
        });
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        await using var changes = client.Keys.WatchAsync(KeyRange.Prefix("a/key"), 1, patience.Token).GetAsyncEnumerator();
        var denial = await Assert.ThrowsAsync<SynodException>(() => client.Keys.PutAsync("b/x", "x"));
        Assert.False(denial.IsOutcomeUnknown);
        await (await client.Locks.AcquireAsync("a/lock")).DisposeAsync();
        var root = await secured.TokenAsync("root");
        foreach (var key in (string[])["a/key1", "a/key2"])
        {
            await secured.PostAsync(root, "auth/user/changepw", "{'name':'alice','password':'alice-secret'}");
            Assert.IsType<Done>(await client.Keys.PutAsync(key, "x"));
            Assert.True(await changes.MoveNextAsync());
            Assert.Equal(key, changes.Current.Key);
        }
        await secured.AdministerAsync("user revoke-role alice a", "put a/key3 secret");
        var ended = await Assert.ThrowsAsync<SynodException>(async () => await changes.MoveNextAsync());
        Assert.Contains("permission denied", ended.Message);
        var put = $"put b/x x --timeout 60 --endpoints {secured.First.ClientUrl} --user";
        Assert.Contains("OK", await SecuredCluster.SynodAsync($"{put} bob:bob-secret"));
        Assert.Contains("authentication failed", await SecuredCluster.SynodAsync($"{put} bob:wrong"));
    }
}
