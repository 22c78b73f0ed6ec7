using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

/// <summary>Scheduled backups into folders that are full, hang, vanish, or cannot be synced.</summary>
[Trait("Category", "Root")]
public sealed class BackupFolderTests(ITestOutputHelper output) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("synod-backups-").FullName;

    private string[] Flags => ["--backup-dir", _folder, "--backup-schedule", "* * * * * *"];

    private string[] Finished => Directory.GetFiles(_folder, "*.backup");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_oldest_backups_make_room_on_the_disk_of_the_data()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        await node.KillAsync();
        await using var disk = await MountAsync(_folder, "400m");
        node.StartWith(
        [
            "serve", "--data-dir", $"{_folder}/data", "--listen-client-urls", node.ClientUrl, "--listen-peer-urls",
            node.PeerUrl, .. Flags,
        ]);
        for (var i = 0; i < 16; i++)
        {
            await cluster.PutEventuallyAsync($"long{i}", new string('x', 1 << 20));
        }

        await WaitForNewFilesAsync(20);

        Assert.InRange(Finished.Length, 2, 20);
        Assert.Matches(@"backup_room +default: its folder has room for only \d+ of the 28", await CheckAsync(cluster));
    }

    [Fact]
    public async Task A_member_starts_and_stops_beside_a_folder_that_hangs()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        await node.KillAsync();
        // No process answers for this file system, and only the node sees it.
        var mount = $"mount -i -t fuse -o fd=9,rootmode=40000,user_id=0,group_id=0 dead {_folder}";

        node.StartUnder(
            "unshare", "--mount", "sh", "-c",
            $"exec 9<>/dev/fuse && {mount} && exec \"$@\" --backup-dir {_folder}", "sh");

        await node.WaitForLineAsync("scheduled backups wait", $"{_folder} does not answer");
        await cluster.PutEventuallyAsync("key", "value");
        Assert.Matches("backup_failed .* does not answer", await CheckAsync(cluster));
        Assert.Equal(0, await node.TerminateAsync());
    }

    [Fact]
    public async Task A_share_that_is_not_mounted_is_a_finding_also_after_a_restart()
    {
        var share = await MountAsync(_folder, "40m");
        await using var cluster = await TestCluster.StartAsync(output, 1, Flags);
        var node = cluster.Nodes[0];
        await using (share)
        {
            await WaitForNewFilesAsync(1);
            await node.KillAsync();
        }

        node.Start(Flags);
        await node.WaitForLineAsync($"{_folder} is not mounted");

        Assert.Matches("backup_failed .* is not mounted", await CheckAsync(cluster));
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
        await using var again = await MountAsync(_folder, "40m");
        await WaitForNewFilesAsync(1);
        Assert.DoesNotContain("backup_failed", await CheckAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backups_count_in_a_folder_that_cannot_be_synced()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, [.. Flags, "--backup-keep", "1"]);
        await using var share = await TracedSyncs.RefuseDirectoryAsync(cluster.Nodes[0], _folder);

        await WaitForNewFilesAsync(3);

        Assert.False(cluster.Nodes[0].HasLine("a scheduled backup has failed"), cluster.Nodes[0].Log);
        Assert.InRange(Finished.Length, 1, 2);
    }

    private static async Task<string> CheckAsync(TestCluster cluster) => (await RunningCommand.RunAsync(
        await SynodExecutable.PathAsync(), "check", "--endpoints", cluster.Endpoints)).Everything;

    private static async Task<Mount> MountAsync(string folder, string size)
    {
        var result = await RunningCommand.RunAsync("mount", "-t", "tmpfs", "-o", $"size={size}", "tmpfs", folder);
        Assert.True(result.ExitCode == 0, result.Everything);
        return new Mount(folder);
    }

    private async Task WaitForNewFilesAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var before = Finished;
            await TestCluster.WaitAsync("a new backup", () => Task.FromResult(Finished.Except(before).Any()));
        }
    }

    private sealed class Mount(string folder) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await RunningCommand.RunAsync("umount", "--lazy", folder);
    }
}
