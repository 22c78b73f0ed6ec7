using Synod.Registers.Requests;
using Synod.Registers.Tests.Cluster;

namespace Synod.Registers.Tests.Storage;

public sealed class FullDiskTests
{
    [Fact]
    public void A_node_starts_on_a_full_disk_and_serves_reads_and_deletions()
    {
        var cluster = new TestCluster(1);
        cluster.FillDisk(1);
        cluster.Change(1, "key", "set a");
        for (var i = 0; cluster[1].DiskTrouble is null; i++)
        {
            cluster.Change(1, $"filler {i}", "big 10000");
            cluster.Pass(2);
        }
        cluster.Kill(1);
        cluster.Restart(1);
        cluster.Run(() => cluster[1].DiskTrouble is not null);

        var write = cluster.Begin(1, "key", "set b");
        cluster.Run(() => write.HasEnded);
        Assert.Equal(RegisterFailure.NoSpace, write.Failure);
        Assert.Equal("a", cluster.Read(1, "key"));
        Assert.Equal("1", cluster.Change(1, "key", "delete"));
    }
}
