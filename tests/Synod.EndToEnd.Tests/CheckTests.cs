using System.Text.Json.Nodes;
using Synod.EndToEnd.Tests.Security;

namespace Synod.EndToEnd.Tests;

/// <summary><c>synod check</c> against real processes. Findings about backups and the machine are left aside.</summary>
public sealed class CheckTests(ITestOutputHelper output)
{
    private const string LeftAside = "disk_space,disk_slow,slow,no_backup";

    [Fact]
    public async Task One_member_lists_the_findings_of_all_and_names_a_member_that_does_not_answer()
    {
        await using var cluster = await TestCluster.StartAsync(
            output, 3, static _ => ["--initial-cluster-state=new", "--insecure", PlainPort()]);
        var asked = $"--endpoints {cluster.Nodes[0].ClientUrl}";
        await ExpectAsync(asked, "founding n1, founding n2, founding n3, no_tls n1, no_tls n2, no_tls n3, no_users");
        Assert.Matches(@"founding +n3: its flags could .*\n +Remedy: ", (await CheckAsync(asked)).Output);

        var accepted = await CheckAsync($"{asked} --ignore founding,no_tls --ignore no_users");
        Assert.Equal((0, "Nothing was found.\n"), (accepted.ExitCode, accepted.Everything));

        await cluster.Nodes[2].KillAsync();
        await ExpectAsync($"{asked} --ignore founding,no_tls", "down n3, no_users");
        cluster.Nodes[2].Start();
        await ExpectAsync($"{asked} --ignore no_tls,no_users", "founding n1, founding n2");

        await cluster.Nodes[0].KillAsync();
        var silent = await CheckAsync(asked);
        Assert.Equal((1, ""), (silent.ExitCode, silent.Output));
        Assert.EndsWith("the cluster was not checked\n", silent.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_needs_a_user_and_lists_a_certificate_that_members_would_refuse()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, count: 3);
        var anonymous = await CheckAsync($"--endpoints {secured.First.ClientUrl}");
        Assert.Equal((1, ""), (anonymous.ExitCode, anonymous.Output));
        Assert.Contains("pass --user", anonymous.Error, StringComparison.Ordinal);
        await ExpectAsync(
            $"--endpoints {secured.First.ClientUrl} --user alice:alice-secret",
            "authority_key n1, authority_key n2, authority_key n3");
        File.Delete($"{secured.Files}/ca.key");
        await ExpectAsync($"--endpoints {secured.First.ClientUrl} --user alice:alice-secret", "");

        var renewed = secured.Cluster.Nodes[1];
        File.Copy($"{secured.Files}/bob.key", $"{secured.Files}/n2.key", overwrite: true);
        File.Copy($"{secured.Files}/bob.crt", $"{secured.Files}/n2.crt", overwrite: true);

        await renewed.WaitForLineAsync(" WARN ", "previous TLS files stay in use", "members would refuse");
        await ExpectAsync(
            $"--endpoints {secured.Https} {secured.CertificateOf("alice")}", "certificate_refused n2");
        Assert.Equal(1, await secured.Cluster.MetricAsync(renewed, "synod_tls_files_refused"));
        await secured.First.KillAsync();
        await secured.Cluster.Nodes[2].KillAsync();
        secured.Cluster.Nodes[2].Start(secured.Flags);
        await secured.Cluster.WaitUntilReadyAsync(secured.Cluster.Nodes[2]);
    }

    private static string PlainPort() =>
        $"--listen-client-http-urls=http://0.0.0.0:{TestPorts.Take()}";

    private static async Task<CommandResult> CheckAsync(string options) => await RunningCommand.RunAsync(
        await SynodExecutable.PathAsync(), ["check", "--ignore", LeftAside, .. options.Split(' ')]);

    private Task ExpectAsync(string options, string expected) => TestCluster.WaitAsync(expected, async () =>
    {
        var result = await CheckAsync($"--json {options}");
        output.WriteLine(result.Everything);
        var found = result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => JsonNode.Parse(line)!)
            .Select(static each => $"{each["check"]} {each["member"]}".Trim());
        return string.Join(", ", found) == expected && result.ExitCode == (expected.Length == 0 ? 0 : 1);
    });
}
