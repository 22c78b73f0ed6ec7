using Synod.Storage.Disks;

namespace Synod.Paxos.Durable.Tests;

/// <summary>The choice between the two syncs of macOS, with the error numbers of that system.</summary>
public sealed class FileSyncTests
{
    private const int Interrupted = 4;
    private const int InputOutputError = 5;
    private const int NotSupported = 45;

    [Fact]
    public void A_failed_full_sync_is_reported_although_a_plain_one_would_succeed()
    {
        var error = Assert.Throws<IOException>(() => FileSync.Run(static () => InputOutputError, static () => 0));
        Assert.Equal(InputOutputError, error.HResult);
        Assert.StartsWith("F_FULLFSYNC", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_system_without_a_full_sync_gets_the_plain_one()
    {
        var error = Assert.Throws<IOException>(
            () => FileSync.Run(static () => NotSupported, static () => InputOutputError));
        Assert.StartsWith("fsync", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_interrupted_sync_is_repeated()
    {
        var results = new Queue<int>([Interrupted, 0]);
        FileSync.Run(results.Dequeue, static () => InputOutputError);
        Assert.Empty(results);
    }
}
