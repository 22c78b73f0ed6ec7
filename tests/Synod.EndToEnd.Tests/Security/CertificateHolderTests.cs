namespace Synod.EndToEnd.Tests.Security;

/// <summary>
/// What a certificate without a user opens at a port that other machines reach. The tests use that port through
/// loopback. A second, plain port on loopback shows them when the node serves.
/// </summary>
public sealed class CertificateHolderTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Patient = "--timeout=60";

    private readonly string _files = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly int _port = TestPorts.Take(2);

    private string[] FlagsOfEtcd =>
    [
        $"--cert-file={_files}/n1.crt", $"--key-file={_files}/n1.key", $"--trusted-ca-file={_files}/ca.crt",
        "--client-cert-auth",
    ];

    public async ValueTask InitializeAsync()
    {
        foreach (var line in (string[])["init", "member n1", "user root stranger"])
        {
            Assert.Contains("created", await SecuredCluster.SynodAsync($"certs {line} --directory {_files}"));
        }
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_files, recursive: true);
        return new(Task.CompletedTask);
    }

    [Fact]
    public async Task With_certs_a_new_cluster_serves_only_users()
    {
        await using var cluster = await StartAsync("--certs", _files);

        Assert.Equal(0, (await SynodAsync("root", $"put key hidden {Patient}")).ExitCode);
        Assert.Contains("permission denied", (await SynodAsync("stranger", $"get key {Patient}")).Error);

        await cluster.Nodes[0].KillAsync();
        cluster.Nodes[0].Start("--certs", _files);
        await cluster.WaitUntilReadyAsync(cluster.Nodes[0]);
        Assert.Contains("hidden", (await SynodAsync("root", $"get key {Patient}")).Output);
    }

    [Fact]
    public async Task A_cluster_that_has_served_without_users_is_closed_only_on_request()
    {
        await using var cluster = await StartAsync("--certs", _files, "--insecure");
        var node = cluster.Nodes[0];
        Assert.Equal(0, (await SynodAsync("stranger", $"put key value {Patient}")).ExitCode);
        await node.KillAsync();

        node.Start("--certs", _files);
        Assert.Equal(2, await node.ExitAsync());
        Assert.True(node.HasLine("has authentication off", "--insecure", "--require-auth"), node.Log);

        node.Start("--certs", _files, "--insecure");
        await cluster.WaitUntilReadyAsync(node);
        Assert.Contains("value", (await SynodAsync("stranger", $"get key {Patient}")).Output);
        await node.KillAsync();

        node.Start("--certs", _files, "--require-auth");
        await cluster.WaitUntilReadyAsync(node);
        Assert.Contains("value", (await SynodAsync("root", $"get key {Patient}")).Output);
        Assert.Contains("permission denied", (await SynodAsync("stranger", $"get key {Patient}")).Error);
    }

    [Fact]
    public async Task The_flags_of_etcd_admit_a_certificate_to_the_keys_and_to_no_other_store()
    {
        await using var cluster = await StartAsync(FlagsOfEtcd);
        var node = cluster.Nodes[0];
        await cluster.WaitUntilReadyAsync(node);
        Assert.Equal(0, (await SynodAsync("stranger", $"put key value {Patient}")).ExitCode);
        Assert.Equal(0, (await SynodAsync("stranger", $"backup {_files}/keys.backup")).ExitCode);
        Assert.DoesNotContain("no_users", (await SynodAsync("stranger", $"check {Patient}")).Output);
        await node.KillAsync();

        node.Start([.. FlagsOfEtcd, $"--listen-redis-urls=redis://127.0.0.1:{_port + 1}"]);
        await cluster.WaitUntilReadyAsync(node);
        Assert.Contains("value", (await SynodAsync("stranger", $"get key {Patient}")).Output);
        Assert.Contains("opens only the keys", (await SynodAsync("stranger", $"backup {_files}/all.backup")).Error);
        await node.KillAsync();

        node.Start([.. FlagsOfEtcd, $"--listen-redis-urls=rediss://0.0.0.0:{_port + 1}"]);
        Assert.Equal(2, await node.ExitAsync());
    }

    private Task<TestCluster> StartAsync(params string[] flags) => TestCluster.StartAsync(
        output, [NodePlace.Here with { OtherClientUrl = $"https://0.0.0.0:{_port}" }], static _ => Task.CompletedTask,
        flags);

    private async Task<CommandResult> SynodAsync(string user, string line) => await RunningCommand.RunAsync(
        await SynodExecutable.PathAsync(),
        [
            .. line.Split(' '), $"--endpoints=https://127.0.0.1:{_port}", $"--cacert={_files}/ca.crt",
            $"--cert={_files}/{user}.crt", $"--key={_files}/{user}.key",
        ]);
}
