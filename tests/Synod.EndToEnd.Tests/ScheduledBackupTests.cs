using Synod.EndToEnd.Tests.Security;

namespace Synod.EndToEnd.Tests;

/// <summary>Backups that need no operator: by a schedule, or by a script with a role and a pipe.</summary>
public sealed class ScheduledBackupTests(ITestOutputHelper output) : IDisposable
{
    private const string EverySecond = "* * * * * *";

    private readonly string _folder = Directory.CreateTempSubdirectory("synod-backups-").FullName;

    private string[] Finished => Directory.GetFiles(_folder, "*.backup");

    private string[] Unfinished => Directory.GetFiles(_folder, "*.unfinished-*");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Long")]
    public async Task Members_share_one_file_and_a_member_without_the_folder_learns_of_it()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        foreach (var node in cluster.Nodes.Skip(1))
        {
            await node.KillAsync();
            node.Start(Flags("0 0 29 2 *"));
        }

        foreach (var node in cluster.Nodes)
        {
            await cluster.WaitUntilReadyAsync(node);
            await WaitForMetricAsync(cluster, node, "synod_backup_overdue", 0);
        }

        Assert.Single(Finished);
        Assert.Single(cluster.Nodes, static node => node.HasLine("saved and verified"));
        var status = await ShellAsync($"synod status --endpoints {cluster.Endpoints}");
        Assert.Contains("The newest backup is", status.Error);
        Assert.Equal(1, (await cluster.Client().StatusAsync(cluster.Nodes[0].Endpoint, default)).Header.Revision);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_last_good_backup_restores_after_kills_and_a_new_empty_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, Flags(EverySecond));
        var node = cluster.Nodes[0];
        await FillAsync(cluster);
        await TestCluster.WaitAsync("a kill leaves half a file", async () =>
        {
            SpinWait.SpinUntil(() => Unfinished.Length > 0, TestCluster.Patience);
            await node.KillAsync();
            var hasHit = Unfinished.Length > 0;
            Assert.NotEmpty(Finished);
            node.Start(Flags(EverySecond));
            return hasHit;
        });
        await TestCluster.WaitAsync("the half file is deleted", () => Task.FromResult(Unfinished.Length == 0));
        await node.KillAsync();
        var last = Finished.Max()!;

        node.Wipe();
        node.Start(Flags(EverySecond));
        await WaitForNewFilesAsync();

        await AssertRestoresAsync(cluster, last);
    }

    [Fact]
    [Trait("Category", "Root")]
    public async Task The_last_good_backup_restores_after_a_full_target()
    {
        Assert.Equal("", (await ShellAsync($"mount -t tmpfs -osize=40m tmpfs {_folder}")).Everything);
        try
        {
            await using var cluster = await TestCluster.StartAsync(output, 1, Flags(EverySecond));
            await FillAsync(cluster);
            for (var i = 0; i < 40; i++)
            {
                await cluster.PutEventuallyAsync($"more{i}", new string('x', 1 << 20));
            }

            await cluster.Nodes[0].WaitForLineAsync("a scheduled backup has failed", "No space left");

            await WaitForMetricAsync(cluster, cluster.Nodes[0], "synod_backup_failing", 1);
            await AssertRestoresAsync(cluster, Assert.Single(Finished));
        }
        finally
        {
            await ShellAsync($"umount --lazy {_folder}");
        }
    }

    [Fact]
    public async Task The_reserved_role_allows_a_backup_into_a_pipe_but_no_write()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.AdministerAsync(
            "role add synod:backup", "user grant-role alice synod:backup", "role add backup",
            "user grant-role bob backup");
        var login = $"--endpoints {secured.First.ClientUrl} --user";
        var backup = $"synod backup - {login} alice:alice-secret";

        Assert.Contains("or synod:backup", (await ShellAsync($"synod backup - {login} bob:bob-secret")).Error);
        Assert.NotEqual(0, (await ShellAsync($"synod put other 1 {login} alice:alice-secret")).ExitCode);
        Assert.Contains("no backup was saved", (await ShellAsync($"exec 3> >(:); wait $!; {backup} >&3")).Error);
        Assert.Equal(1, await secured.Cluster.MetricAsync(secured.First, "synod_backup_overdue"));

        Assert.Contains("complete and undamaged", (await ShellAsync($"{backup} | synod backup verify -")).Output);
        Assert.Equal(0, await secured.Cluster.MetricAsync(secured.First, "synod_backup_overdue"));
    }

    [Fact]
    public async Task A_snapshot_of_the_only_store_satisfies_the_check_but_is_no_known_backup()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var asked = $"--endpoints {cluster.Endpoints}";
        Assert.Contains("no_backup", (await ShellAsync($"synod check {asked}")).Output);

        Assert.Equal(0, (await ShellAsync($"synod snapshot save {_folder}/keys.db {asked}")).ExitCode);

        Assert.DoesNotContain("no_backup", (await ShellAsync($"synod check {asked}")).Output);
        Assert.Equal(1, await cluster.MetricAsync(cluster.Nodes[0], "synod_backup_overdue"));
    }

    [Theory]
    [InlineData("--backup-keep 3", "--backup-keep: it needs --backup-dir")]
    [InlineData("--backup-dir d/b --backup-keep 0 --backup-schedule 6h", "(?s)outside the data.*at least 1.*no cron")]
    public async Task A_wrong_setting_is_named(string flags, string errors) =>
        Assert.Matches(errors, (await ShellAsync($"cd {_folder}; synod serve --data-dir d {flags}")).Error);

    private static async Task<CommandResult> ShellAsync(string line) => await RunningCommand.RunAsync(
        "bash", "-c", "synod() { \"$0\" \"$@\"; }; " + line, await SynodExecutable.PathAsync());

    private static Task WaitForMetricAsync(TestCluster cluster, NodeUnderTest node, string name, int value) =>
        TestCluster.WaitAsync($"{name} is {value}", async () => await cluster.MetricAsync(node, name) == value);

    /// <summary>Restores through a pipe. A cut one must leave the directory usable.</summary>
    private static async Task AssertRestoresAsync(TestCluster cluster, string file)
    {
        var node = cluster.Nodes[0];
        await node.KillAsync();
        node.Wipe();
        var restore = $"synod restore - --name n1 --data-dir {node.DataDirectory} "
            + $"--initial-cluster {cluster.InitialCluster}";
        Assert.Contains("nothing was restored", (await ShellAsync($"head -c -1 {file} | {restore}")).Error);
        Assert.Contains(
            "passwords and permissions are those of the file, so revoke again",
            (await ShellAsync($"cat {file} | {restore}")).Everything);
        node.Start();
        await cluster.WaitUntilReadyAsync(node);
        Assert.Equal("kept", await cluster.LocalValueAsync(node, "key"));
    }

    private string[] Flags(string schedule) =>
        ["--backup-dir", _folder, "--backup-schedule", schedule, "--backup-keep", "1"];

    private async Task FillAsync(TestCluster cluster)
    {
        for (var i = 0; i < 8; i++)
        {
            await cluster.PutEventuallyAsync($"long{i}", new string('x', 1 << 20));
        }
        await cluster.PutEventuallyAsync("key", "kept");
        await WaitForNewFilesAsync();
    }

    /// <summary>The second new file has begun after this call, and after the pruning of the first.</summary>
    private async Task WaitForNewFilesAsync()
    {
        for (var i = 0; i < 2; i++)
        {
            var before = Finished;
            await TestCluster.WaitAsync("a new backup", () => Task.FromResult(Finished.Except(before).Any()));
        }
    }
}
