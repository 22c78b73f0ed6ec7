using Synod.Hosting.Backup;
using Synod.Paxos;

namespace Synod.Server.Tests.Trust;

[Trait("Category", "Slow")]
public sealed class RevocationTests
{
    [Fact]
    public async Task It_holds_at_once_and_after_restarts_without_a_majority()
    {
        await using var cluster = await TlsCluster.StartAsync(4);
        await using var open = await cluster.RedisAsync(1, "alice");
        await cluster[3].StopAsync();

        Assert.Matches(
            @"^0 .*\s+n0: confirmed\s+n1: confirmed\s+n2: confirmed\s+n3: does not answer",
            await cluster.CertsAsync("revoke alice"));
        Assert.Empty(await cluster.SendAsync(open, "PING"));
        await AssertOnlyBobAsync(cluster, 0, 1, 2);

        await Task.WhenAll(cluster.All.Select(member => cluster[member].StopAsync()));
        await cluster.StartMemberAsync(0);
        await AssertOnlyBobAsync(cluster, 0);
        await cluster.StartMemberAsync(3); // Two of four have no leader, so its log stays behind.
        await AssertOnlyBobAsync(cluster, 3);
    }

    [Fact]
    public async Task A_member_is_cut_off_unless_the_majority_needs_it()
    {
        await using var cluster = await TlsCluster.StartAsync(3);
        Assert.Matches("^1 .*without n1, n2, the running voters", await cluster.CertsAsync("revoke n1 n2"));
        Assert.Matches("^1 .*has logged in with", await cluster.CertsAsync("revoke root"));
        Assert.Matches("^0 ", await cluster.CertsAsync("revoke n2"));
        await cluster.UntilAsync(() => Task.FromResult(Links() == 0));

        await cluster.OfflineAsync("member n2");
        cluster.Copy("n2", "n2.crt", "n2.key");
        await cluster.UntilAsync(() => Task.FromResult(Links() == 2));
        await cluster.UntilAsync(async () =>
            (await cluster.CertsAsync("revoke n2 --earlier")).Contains("n2: confirmed", StringComparison.Ordinal));

        int Links() => cluster.All[..2].Count(member => cluster[member].IsConnectedTo(new NodeId(3)));
    }

    [Fact]
    public async Task A_list_on_one_member_holds_on_all_and_outlasts_its_file()
    {
        await using var cluster = await TlsCluster.StartAsync(2);
        var empty = await File.ReadAllBytesAsync($"{cluster.Certs}/ca.crl");
        Assert.Matches("^0 alice: revoked; copy", await cluster.OfflineAsync("revoke alice"));
        cluster.Copy("n0", "ca.crl");
        await cluster.UntilAsync(async () => !await cluster.ServesAsync(1, "alice"));

        await cluster[0].StopAsync();
        await File.WriteAllBytesAsync($"{cluster.Root}/n0/ca.crl", empty);
        await cluster.StartMemberAsync(0);
        await AssertOnlyBobAsync(cluster, 0, 1);
    }

    [Fact]
    public async Task Only_root_adds_one_and_a_backup_keeps_it()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        Assert.Matches("^1 .*needs the role root", await cluster.CertsAsync("revoke alice", "bob"));
        await cluster.EnableUsersAsync();
        Assert.Matches("^1 .*needs the role root", await cluster.CertsAsync("revoke alice", "bob"));
        Assert.Matches("^0 .* 0 certificates", await cluster.CertsAsync("revoke")); // A refusal leaves the list alone.
        await cluster.CertsAsync("revoke alice --offline");
        Assert.True(await cluster.ServesAsync(0, "alice"));
        Assert.Matches("^0 ", await cluster.CertsAsync("revoke"));
        Assert.DoesNotMatch("revoked", await cluster.AuthAsync("role/list"));
        Assert.Matches(
            "only synod certs", await cluster.AuthAsync("role/delete", """{"role":"synod:revoked-certificates"}"""));

        using var backup = new MemoryStream();
        await cluster[0].BackupAsync(backup, cluster.Deadline);
        await cluster[0].StopAsync();
        backup.Position = 0;
        BackupFile.Restore(backup, cluster.OptionsOf(0, "restored"));
        await cluster.StartMemberAsync(0, "restored");
        await AssertOnlyBobAsync(cluster, 0);
    }

    private static async Task AssertOnlyBobAsync(TlsCluster cluster, params int[] members)
    {
        foreach (var member in members)
        {
            Assert.False(await cluster.ServesAsync(member, "alice"));
            Assert.True(await cluster.ServesAsync(member, "bob"));
        }
    }
}
