namespace Synod.EndToEnd.Tests.Security;

public sealed class ZooKeeperTlsTests(ITestOutputHelper output)
{
    private const string Clients = """
        import sys
        from kazoo.client import KazooClient
        from kazoo.exceptions import NoAuthError
        from kazoo.security import make_acl
        address, files = sys.argv[1:]
        alice, bob = (KazooClient(address, timeout=40, use_ssl=True, ca=f"{files}/ca.crt",
                                  certfile=f"{files}/{user}.crt", keyfile=f"{files}/{user}.key")
                      for user in ("alice", "bob"))
        alice.start(60)
        bob.start(60)

        """;

    private const string Acls = """
        bob.create("/alice", b"secret", [make_acl("x509", "CN=alice", all=True)])
        print(alice.get("/alice")[0].decode())
        try:
            bob.get("/alice")
        except NoAuthError:
            print("refused")
        """;

    /// <summary>A frame that waits in the client's TLS would be read only after the next ping, in 13 s.</summary>
    private const string SharedRecords = """
        alice.create("/watched")
        for turn in range(20):
            alice.get("/watched", watch=lambda event: None)
            alice.set_async("/watched", b"%d" % turn).get(timeout=10)
            answers = [alice.get_async("/watched") for _ in range(50)]
            assert {answer.get(timeout=10)[0] for answer in answers} == {b"%d" % turn}
        print("answered")
        """;

    [Claim("26")]
    [Fact]
    public Task An_x509_ACL_admits_only_the_certificate_with_its_subject() => RunAsync(Acls, "secret\nrefused\n");

    [Fact]
    public Task Kazoo_gets_an_event_and_answers_that_are_sent_together() => RunAsync(SharedRecords, "answered\n");

    private async Task RunAsync(string script, string expected)
    {
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var (files, address) = (Path.Combine(cluster.TemporaryDirectory, "certs"), $"127.0.0.1:{TestPorts.Take()}");
        foreach (var line in (string[])["init", "member n1", "user alice bob"])
        {
            Assert.Contains("created", await SecuredCluster.SynodAsync($"certs {line} --directory {files}"));
        }
        var node = await cluster.NewNodeAsync("n1", "https");
        node.Start("--certs", files, "--listen-zookeeper-urls", $"zookeepers://{address}");
        await cluster.WaitUntilReadyAsync(node);

        var result = await RunningCommand.RunAsync("/usr/bin/python3", "-c", Clients + script, address, files);
        Assert.True(result.Output == expected, result.Everything);
    }
}
