using System.Text.RegularExpressions;
using Synod.EndToEnd.Tests.Basics;
using static Synod.EndToEnd.Tests.Security.SecuredCluster;

namespace Synod.EndToEnd.Tests.Security;

public sealed class UndoRightsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task An_undo_logs_in_to_each_store_over_TLS_and_has_only_the_rights_of_its_user()
    {
        await using var secured = new SecuredCluster();
        var ports = TestCluster.FreePorts(2);
        var (s3, tree) = ($"https://127.0.0.1:{ports[0]}", $"zookeepers://127.0.0.1:{ports[1]}");
        await secured.StartAsync(output, 1, "--listen-s3-urls", s3, "--listen-zookeeper-urls", tree);
        var backup = await BackUpAnotherClusterAsync(secured.Files);
        await secured.GrantAsync("a --bucket bucket --zookeeper /a --prefix etcd/a");
        foreach (var user in (string[])["root", "alice", "bob"])
        {
            await File.WriteAllLinesAsync(Path.Combine(secured.Files, user),
            [
                $"endpoints: {secured.Https}", $"redis-endpoints: {secured.Rediss}", $"s3-endpoints: {s3}",
                $"zookeeper-endpoints: {tree}", "cacert: ca.crt", $"cert: {user}.crt", $"key: {user}.key",
            ]);
        }

        foreach (var part in (string[])["--exact etcd/a", "--exact a/k", "--bucket bucket", "--zookeeper /a"])
        {
            Assert.Matches("(?i)nothing was changed: .*(denied|perm|NoAuth|listed)", await UndoAsync(part, "bob"));
        }
        Assert.Equal("1 2 1", CreatedIn(await UndoAsync("--exact etcd/a --zookeeper /a", "alice")
            + await UndoAsync("--prefix a/", "alice")));
        // The password counts before the certificate.
        Assert.Equal("4", CreatedIn(await UndoAsync("--bucket bucket --user alice:alice-secret", "bob")));
        var all = await UndoAsync("--prefix etcd/ --bucket bucket --zookeeper /", "root");
        Assert.Equal("2 1", CreatedIn(all));
        Assert.Contains("4  equal: the bucket", all, StringComparison.Ordinal);
        Assert.Equal("", await SynodAsync($"access-key list --profile {secured.Files}/root"));

        async Task<string> UndoAsync(string words, string user)
        {
            var text = await SynodAsync($"undo {backup} {words} --yes --profile {secured.Files}/{user}");
            output.WriteLine(text);
            return text;
        }

        static string CreatedIn(string text) =>
            string.Join(' ', Regex.Matches(text, @"(\d+)  created").Select(static each => each.Groups[1]));
    }

    private async Task<string> BackUpAnotherClusterAsync(string folder)
    {
        var clients = new NuGetClients(1);
        await using var open = await TestCluster.StartAsync(output, 1, clients.FlagsOf);
        await open.WaitUntilReadyAsync(open.Nodes[0]);
        foreach (var name in (string[])["a", "a/k", "b"])
        {
            await Task.WhenAll(clients.All.Select(client => client.WriteAsync(open.Nodes[0], name, "text")));
        }
        var backup = Path.Combine(folder, "backup");
        await TestCluster.WaitAsync("a backup is saved", async () =>
            (await SynodAsync($"backup {backup} --endpoints {open.Endpoints}"))
                .Contains("Saved", StringComparison.Ordinal));
        return backup;
    }
}
