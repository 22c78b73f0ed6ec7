namespace Synod.EndToEnd.Tests.Disks;

/// <summary>A file system of its own for a node's data. While it is frozen, every write blocks its thread.</summary>
internal sealed class FreezingDisk : IAsyncDisposable
{
    private readonly string _directory;
    private bool _isFrozen;

    private FreezingDisk(string directory) => _directory = directory;

    /// <param name="node">The node, which does not run yet.</param>
    /// <param name="imageDirectory">Where the sparse file of the disk is kept.</param>
    public static async Task<FreezingDisk> MountAsync(NodeUnderTest node, string imageDirectory)
    {
        RunningCommand.Need("mkfs.ext4", "e2fsprogs");
        Assert.True(Environment.IsPrivilegedProcess, "mounting a file system needs root: run ./test.sh --system");
        var image = Path.Combine(imageDirectory, $"{node.Name}.img");
        Directory.CreateDirectory(node.DataDirectory);
        await RunAsync("mkfs.ext4", "-q", image, "1G");
        await RunAsync("mount", "-o", "loop", image, node.DataDirectory);
        return new FreezingDisk(node.DataDirectory);
    }

    public Task FreezeAsync()
    {
        _isFrozen = true;
        return RunAsync("fsfreeze", "--freeze", _directory);
    }

    public Task ThawAsync()
    {
        _isFrozen = false;
        return RunAsync("fsfreeze", "--unfreeze", _directory);
    }

    /// <summary>A process that waits for a frozen file system cannot even be killed.</summary>
    public async ValueTask DisposeAsync()
    {
        await (_isFrozen ? ThawAsync() : Task.CompletedTask);
        await RunAsync("umount", "--lazy", _directory);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        var result = await RunningCommand.RunAsync(program, arguments);
        Assert.True(result.ExitCode == 0, result.Everything);
    }
}
