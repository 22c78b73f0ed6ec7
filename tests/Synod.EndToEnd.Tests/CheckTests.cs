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
        await ExpectAsync($"{asked} --ignore no_tls,no_users", "settings_differ, founding n1, founding n2");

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
        await renewed.WaitForLastFormatAsync();
        File.Copy($"{secured.Files}/bob.key", $"{secured.Files}/n2.key", overwrite: true);
        File.Copy($"{secured.Files}/bob.crt", $"{secured.Files}/n2.crt", overwrite: true);

        Assert.Contains("n2 must not stop, because it could not return", await DrainAsync(secured.First, "n2"));
        await renewed.WaitForLineAsync(" WARN ", "previous TLS files stay in use", "members would refuse");
        await ExpectAsync(
            $"--endpoints {secured.Https} {secured.CertificateOf("alice")}", "certificate_refused n2");
        Assert.Equal(1, await secured.Cluster.MetricAsync(renewed, "synod_tls_files_refused"));
        await secured.First.KillAsync();
        await secured.Cluster.Nodes[2].KillAsync();
        secured.Cluster.Nodes[2].Start(secured.Flags);
        await secured.Cluster.WaitUntilReadyAsync(secured.Cluster.Nodes[2]);
    }

    [Fact]
    public async Task The_certificate_of_a_client_is_listed_by_every_member_until_it_is_renewed()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, count: 3);
        var asked = $"--endpoints {secured.Cluster.Nodes[1].ClientUrl} --user alice:alice-secret";

        foreach (var (days, expected) in new[] { (2, "client_certificate_ends"), (90, "") })
        {
            await SecuredCluster.SynodAsync($"certs user bob --directory {secured.Files} --days {days}");
            await CheckAsync($"--endpoints {secured.Https} {secured.CertificateOf("bob")}");
            await ExpectAsync($"{asked} --ignore authority_key", expected);
        }
    }

    [Fact]
    public async Task A_changed_file_awaits_a_restart_and_a_broken_one_prevents_the_drain()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (changed, file) = (cluster.Nodes[2], Path.Combine(cluster.TemporaryDirectory, "n3.yaml"));
        var asked = $"--endpoints {cluster.Nodes[0].ClientUrl} --ignore no_users";
        await changed.WaitForLastFormatAsync();
        await changed.KillAsync();
        await File.WriteAllTextAsync(file, "max-request-bytes: 1572864");
        changed.Start("--config-file", file);
        await ExpectAsync(asked, "");

        await File.WriteAllTextAsync(file, "max-request-bites: 2000000");
        Assert.Contains("could not return", await DrainAsync(cluster.Nodes[0], "n3"));
        await ExpectAsync(asked, "settings_refused n3");

        await File.WriteAllTextAsync(file, "max-request-bytes: 2000000");
        await ExpectAsync(asked, "restart_due n3");
        Assert.Contains("n3 is drained", await DrainAsync(cluster.Nodes[0], "n3"));
        await changed.TerminateAsync();
        changed.Start("--config-file", file);
        await ExpectAsync(asked, "settings_differ");
    }

    private static Task<string> DrainAsync(NodeUnderTest asked, string member) =>
        SecuredCluster.SynodAsync($"member drain {member} --endpoints {asked.ClientUrl} --user root:root-secret");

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
