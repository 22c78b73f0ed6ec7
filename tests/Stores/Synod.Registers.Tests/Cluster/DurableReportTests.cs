using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A crash could take back a value that is not on the disk, after a client has seen it.</summary>
public sealed class DurableReportTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Reads_and_scans_wait_for_the_disk_of_each_acceptor_that_they_count(int reader)
    {
        var cluster = new TestCluster();
        cluster.Network.Isolate(new NodeId(3));
        cluster.Change(2, "key", "get");
        cluster.Change(2, "key", "set a");
        cluster.StalledDisks.Add(1);
        cluster.Begin(2, "key", "set b");
        cluster.Run(() => cluster[1].Table.Find("key"u8).AcceptedValue!.Value.Span.IndexOf("b"u8) >= 0);
        var (read, scan) = (new TestRead("key"), new TestScan("", "", 10));

        cluster[reader].Submit(read);
        cluster[reader].Submit(scan);
        cluster.Pass(300);
        Assert.Equal((false, false), (read.HasEnded, scan.HasEnded));

        cluster.StalledDisks.Clear();
        cluster.Run(() => read.HasEnded && scan.HasEnded);
        Assert.Equal(("b", "key"), (read.Text, Assert.Single(scan.Keys!)));
    }
}
