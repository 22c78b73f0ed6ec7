namespace Synod.Objects.RocksDb.Tests;

/// <summary>After a temporary error, the node opens the database again. After any other, it stays closed.</summary>
public sealed class ErrorTextTests
{
    [Theory]
    [InlineData("IO error: While open a file for appending: 000009.sst: Too many open files", true)]
    [InlineData("IO error: While open a file for appending: 000009.sst: No file descriptors available", true)]
    [InlineData("IO error: Failed to rename: OPTIONS-000020.dbtmp to: OPTIONS-000021: Sharing violation.", true)]
    [InlineData("IO error: While open a file for appending: 000009.sst: Permission denied", false)]
    public void The_temporary_errors_of_each_system_are_known(string text, bool isTemporary) =>
        Assert.Equal(isTemporary, new RocksDbException(text).IsTemporary);
}
