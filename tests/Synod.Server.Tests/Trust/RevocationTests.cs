using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Synod.Engine.Requests;
using Synod.Hosting.Backup;
using Synod.Hosting.Certificates;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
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
            @"^0 .*\s+n0: confirmed\s+n1: confirmed\s+n2: confirmed\s+n3: does not answer.*\s+.*access keys",
            await cluster.CertsAsync("revoke alice"));
        Assert.Empty(await cluster.SendAsync(open, "PING"));
        await AssertOnlyBobAsync(cluster, 0, 1, 2);

        await Task.WhenAll(cluster.All.Select(member => cluster[member].StopAsync()));
        await cluster.StartMemberAsync(0);
        await AssertOnlyBobAsync(cluster, 0);
        await cluster.StartMemberAsync(3); // Two of four have no leader, so its log stays behind.
        await AssertOnlyBobAsync(cluster, 3);

        // A running member learns too, as after a partition that ends without a majority.
        await cluster.OfflineAsync("revoke bob");
        cluster.Copy("n0", "ca.crl");
        await cluster.UntilAsync(async () => !await cluster.ServesAsync(3, "bob"));
    }

    [Fact]
    public async Task A_member_is_cut_off_unless_the_majority_needs_it()
    {
        await using var cluster = await TlsCluster.StartAsync(3);
        Assert.Matches("^1 .*without n1, n2, the running voters", await cluster.CertsAsync("revoke n1 n2 --cut-off"));
        Assert.Matches("^1 .*has logged in with", await cluster.CertsAsync("revoke root"));
        Assert.Matches("^1 .*n2 still uses", await cluster.CertsAsync("revoke n2"));
        await cluster.OfflineAsync("member n2");
        Assert.Matches("^1 .*n2 still uses", await cluster.CertsAsync("revoke n2 --earlier"));
        Assert.Matches("^0 ", await cluster.CertsAsync("revoke n2 --cut-off"));
        await cluster.UntilAsync(() => Task.FromResult(Links() == 0));

        await cluster.OfflineAsync("member n2");
        Assert.Matches("^1 .*n2 does not answer", await cluster.CertsAsync("revoke n2 --earlier"));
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

    [Fact]
    public async Task An_open_connection_cannot_write_once_its_member_has_applied_the_revocation()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        await using var alice = await cluster.RedisAsync(0, "alice");
        await using var bob = await cluster.RedisAsync(0, "bob");
        await cluster.UntilAsync(async () => await cluster.SendAsync(alice, "SET k before") == "+OK\r\n");

        Assert.Null(await RevocationKeeper.StoreAsync(cluster.Keys!, Caller.Anonymous, [IdOf(cluster, "alice")]));
        Assert.Empty(await cluster.SendAsync(alice, "SET k after"));
        Assert.Matches("before", await cluster.SendAsync(bob, "GET k"));
    }

    /// <summary>A log up to format 7 can have such a deletion.</summary>
    [Fact]
    public async Task A_revocation_that_is_deleted_from_the_log_is_stored_again()
    {
        await using var cluster = await TlsCluster.StartAsync(1);
        await cluster.OfflineAsync("revoke alice");
        cluster.Copy("n0", "ca.crl");
        await StoredAsync(1);

        var deletion = new AccessChange(AccessAction.DeleteRole) { Role = "synod:revoked-certificates" };
        await cluster.Keys!.WriteAsync(Caller.Anonymous, deletion.ToCommand());
        await StoredAsync(2);

        Task StoredAsync(int times) =>
            cluster.UntilAsync(() => Task.FromResult(cluster.Log.CountOf("action=CertificateRevoke") == times));
    }

    /// <summary>The formula is part of the stored data, so it is repeated here.</summary>
    private static ulong IdOf(TlsCluster cluster, string user)
    {
        var serial = File.ReadAllText($"{cluster.Certs}/issued/{user}").Trim();
        return BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes("/" + serial)));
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
