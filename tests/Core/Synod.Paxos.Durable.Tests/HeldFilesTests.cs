using Synod.Primitives;
using Synod.Storage.Disks;

namespace Synod.Paxos.Durable.Tests;

/// <summary>Another program, such as a virus scanner, holds a file. Only Windows refuses anything then.</summary>
public sealed class HeldFilesTests : IDisposable
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int DiskFull = unchecked((int)0x80070070);

    private readonly string _path = Directory.CreateTempSubdirectory("synod-test-").FullName;

    public void Dispose() => Directory.Delete(_path, recursive: true);

    [Fact]
    public void A_refused_operation_is_repeated_until_it_succeeds()
    {
        var refusals = new Queue<Exception>([new IOException("", SharingViolation), new UnauthorizedAccessException()]);
        Assert.Equal(7, HeldFiles.Retry(() => refusals.TryDequeue(out var e) ? throw e : 7, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_lasting_refusal_is_reported() => Assert.Throws<UnauthorizedAccessException>(
        () => HeldFiles.Retry<int>(() => throw new UnauthorizedAccessException(), TimeSpan.FromMilliseconds(30)));

    [Fact]
    public void Another_error_is_not_repeated()
    {
        var attempts = 0;
        Assert.Throws<IOException>(() => HeldFiles.Retry(
            () => ++attempts == 1 ? throw new IOException("", DiskFull) : 7, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_program_that_reads_the_lock_file_is_not_taken_for_another_node()
    {
        if (!OperatingSystem.IsWindows())
        {
            return; // Elsewhere, only a reader that asks for a lock is in the way.
        }
        new LockedDirectory(_path).Dispose();
        var scan = Scan(Path.Combine(_path, FileDisk.LockFile));
        Assert.Null(Record.Exception(() => new LockedDirectory(_path).Dispose()));
        scan.Join();
    }

    [Theory]
    [InlineData(DiskOperation.ReplaceWhole)]
    [InlineData(DiskOperation.Delete)]
    internal void A_disk_outlasts_a_program_that_reads_its_file(DiskOperation operation)
    {
        using var directory = new LockedDirectory(_path);
        var (disk, file) = (directory.OpenDisk(), Path.Combine(_path, "a"));
        File.WriteAllBytes(file, [1]);
        var scan = Scan(file);

        disk.Submit(new DiskRequest(1, operation, "a", 0, new byte[] { 2 }, 0));
        disk.TryWait();

        scan.Join();
        Assert.True(disk.TryTakeCompletion(out var completion));
        Assert.Null(completion.Error);
        byte[]? expected = operation == DiskOperation.Delete ? null : [2];
        Assert.Equal(expected, File.Exists(file) ? File.ReadAllBytes(file) : null);
    }

    private static Thread Scan(string file)
    {
        var scanner = File.OpenRead(file);
        var scan = new Thread(() =>
        {
            Thread.Sleep(100); // The scan takes this long. The result does not depend on it.
            scanner.Dispose();
        });
        scan.Start();
        return scan;
    }
}
