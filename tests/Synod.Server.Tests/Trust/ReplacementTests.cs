using System.Text.RegularExpressions;
using Synod.Server.Trust;

namespace Synod.Server.Tests.Trust;

[Trait("Category", "Slow")]
public sealed class ReplacementTests
{
    [Fact]
    public async Task Each_step_waits_for_the_last_member_or_client_and_revocations_stay()
    {
        await using var cluster = await TlsCluster.StartAsync(2);
        await cluster.OfflineAsync("user carol");
        cluster.Copy("old", "ca.crt", "bob.crt", "bob.key", "carol.crt", "carol.key");
        var oldKey = await File.ReadAllTextAsync($"{cluster.Certs}/ca.key");
        await cluster.CertsAsync("revoke alice");
        await using var bob = await cluster.RedisAsync(1, "bob");

        Assert.Matches("^4 Step 1", await cluster.CertsAsync("replace-authority --begin"));
        cluster.Copy("n0", "ca.crt");
        await ExpectAsync(@"^4 Step 1.*\s+n1: .*\s+Then", " --begin");
        cluster.Copy("n1", "ca.crt");
        await ExpectAsync("^4 Step 2");
        cluster.Copy("n0", "n0.crt", "n0.key");
        cluster.Copy("n1", "n1.crt");
        await ExpectAsync(@"^4 Step 2.*\s+n1: [\s\S]*n1 does not take its new files");
        cluster.Copy("n1", "n1.key");
        await ExpectAsync(@"^4 Step 3.*\s+bob: .*\s+carol: .*\s+root: ");
        await ExpectAsync(@"^4 Step 3.*\s+bob: .*\s+The members");

        // One client still has only the old authority. Another reads only the first of the file, as keytool does.
        Assert.True(await cluster.ServesAsync(1, "carol", "old"));
        cluster.Copy("java", "bob.crt", "bob.key");
        using var first = CertificateFiles.Read($"{cluster.Certs}/ca.crt");
        await File.WriteAllTextAsync($"{cluster.Certs}/../java/ca.crt", first.ExportCertificatePem());
        Assert.True(await cluster.ServesAsync(1, "bob", "java"));
        Assert.Matches("^0 .* 2 certificates", await cluster.CertsAsync("revoke carol"));
        Assert.False(await cluster.ServesAsync(1, "carol", "old"));
        Assert.Matches("^0 .* 3 certificates", await cluster.CertsAsync("revoke")); // The file still has alice.

        // Too early, so it does not count.
        await ExpectAsync(@"^4 Step 3[\s\S]*refused.*connected with an old certificate: bob\.", " --clients-ready");
        bob.Close();
        await ExpectAsync(@"^4 Step 3.*\s+The members");
        await ExpectAsync("^4 Step 4", " --clients-ready");
        await ExpectAsync("^4 Step 4");
        cluster.Copy("n0", "ca.crt", "n0.crt");
        await ExpectAsync(@"^4 Step 4.*\s+n1: ");
        cluster.Copy("n1", "ca.crt", "n1.crt");
        await ExpectAsync("^0 The authority is replaced");
        await ExpectAsync("^0 No replacement");

        // Another cluster can still need the old authority.
        var kept = Assert.Single(Directory.GetDirectories(cluster.Certs, "replaced-*"));
        Assert.Equal(oldKey, await File.ReadAllTextAsync($"{kept}/ca.key"));
        Assert.Matches("^0 ", await TlsCluster.SynodAsync("certs", "user", "dave", "--directory", kept));
        Assert.Matches("^0 ", await TlsCluster.SynodAsync("certs", "revoke", "bob", "--directory", kept));

        Assert.True(await cluster.ServesAsync(1, "bob"));
        Assert.True(await cluster.ServesAsync(1, "bob", "java"));
        cluster.Copy("old", "ca.crt");
        Assert.False(await cluster.ServesAsync(1, "bob", "old"));
        Assert.False(await cluster.ServesAsync(1, "alice"));
        Assert.False(await cluster.ServesAsync(1, "carol"));

        Task ExpectAsync(string pattern, string flags = "") => cluster.UntilAsync(
            async () => Regex.IsMatch(await cluster.CertsAsync("replace-authority" + flags), pattern));
    }

    [Theory]
    [InlineData("user bob", "ca.key", "bob.key")]
    [InlineData("member n1", "ca.key", "ca.crl")]
    [InlineData("revoke bob", "ca.key", "bob.key")]
    [InlineData("user bob", "ca.crt", "ca.crl")]
    [InlineData("user bob", "bob.crt", "ca.crl")]
    [InlineData("revoke bob", "ca.crl", "bob.key")]
    [InlineData("revoke bob", "issued/bob", "ca.crl")]
    public async Task A_wrong_file_is_named_in_one_line(string words, string file, string content)
    {
        await using var cluster = await TlsCluster.StartAsync(0);
        File.Copy($"{cluster.Certs}/{content}", $"{cluster.Certs}/{file}", overwrite: true);
        Assert.Matches(
            $"^1 synod: {Regex.Escape(Path.GetFullPath(file, cluster.Certs))} .*$", await cluster.OfflineAsync(words));
    }
}
