namespace Synod.Registers.Tests.Cluster;

/// <summary>A directory keeps its data format until a client has changed a part of a long value.</summary>
public sealed class PatchFormatTests
{
    /// <summary>The maintenance of S3 writes each bucket again, and a read of several keys can lock them.</summary>
    [Theory]
    [InlineData("big 2000", false)]
    [InlineData("get", false)]
    [InlineData("add a", true)]
    public void Only_another_payload_raises_the_data_format(string change, bool raises)
    {
        var cluster = new TestCluster();
        cluster.Change(1, "key", "big 2000");
        cluster.Change(1, "another", "big 2000");

        cluster.Change(1, "key", change);
        cluster[1].Submit(new TestChanges(change, "another", "key"));
        cluster.Pass(100);

        Assert.Equal(raises ? [1, 2, 3] : [], cluster.PatchFormats);
    }

    [Fact]
    public void The_journal_has_no_patch_before_the_data_format_allows_it()
    {
        var cluster = new TestCluster();
        cluster.Kill(3);
        cluster.Change(1, "key", "big 2000");
        cluster.Change(1, "key", "add a");

        cluster.Kill(2);
        cluster.Restart(2);

        Assert.Equal(0, cluster[2].Table.ResolvedBytes);
    }
}
