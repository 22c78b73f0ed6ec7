using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>Certificates of the members' authority that do not admit their holder.</summary>
public sealed class MemberCertificateTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("System", "Linux")]
    public async Task An_empty_founder_neither_follows_nor_ignores_a_caller_whose_host_it_does_not_know()
    {
        var place = NodePlace.Here with { PeerScheme = "https", PeerHost = "127.0.0.3" };
        await using var secured = new SecuredCluster(); // Only its folder is used.
        await SecuredCluster.SynodAsync($"certs init --directory {secured.Files}");
        await SecuredCluster.SynodAsync($"certs member n1=127.0.0.3 n2=127.0.0.1 --directory {secured.Files}");
        string[] flags = ["--certs", secured.Files];
        await using var cluster = await TestCluster.StartAsync(output, [place], static _ => Task.CompletedTask, flags);
        var first = cluster.Nodes[0];
        var added = await cluster.NewNodeAsync("n2", "https");
        await SecuredCluster.SynodAsync($"member add n2 {added.PeerUrl} --endpoints {first.ClientUrl}");
        added.Start([.. flags, "--initial-cluster-state", "existing"]);
        await cluster.WaitUntilVotingAsync(added);
        await first.KillAsync();
        first.Wipe();

        first.Start(flags);

        Assert.NotEqual(0, await first.ExitAsync());
        await first.WaitForLineAsync("cannot start", "name its members in --initial-cluster");
        await first.WaitForLineAsync("Refused a TLS connection", "names no host in the member list");
    }

    [Fact]
    public async Task The_client_of_the_object_database_refuses_a_revoked_member()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        var options = new ObjectStoreOptions
        {
            AuthorityFile = $"{secured.Files}/ca.crt",
            CertificateFile = $"{secured.Files}/root.crt",
            KeyFile = $"{secured.Files}/root.key",
        };
        await WriteAsync(options);

        await SecuredCluster.SynodAsync($"certs revoke n1 --directory {secured.Files}");

        var refusal = await Assert.ThrowsAnyAsync<Exception>(
            () => WriteAsync(options with { Timeout = TimeSpan.FromSeconds(5) }));
        Assert.Contains("it is revoked in", refusal.ToString(), StringComparison.Ordinal);

        async Task WriteAsync(ObjectStoreOptions given)
        {
            await using var store = ObjectStore.Connect<Root>(new Uri(secured.Zeos).Authority, options: given);
            await store.WriteAsync(root => Task.FromResult(root.Text += "x"));
        }
    }

    private sealed class Root
    {
        public string Text { get; set; } = "";
    }
}
