using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class RemovedMemberTests
{
    [Fact]
    public void A_node_that_is_removed_while_its_disk_stalls_ends_its_requests_in_time()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RequestTimeout = TimeSpan.FromMilliseconds(100) }, spares: 1);
        cluster.StalledDisks.Add(1);
        var change = cluster.Begin(1, "key", "set a");
        cluster.Step();
        cluster.ChangeMembers(2, 3, 4);
        cluster.Run(() => change.HasEnded, stepsMax: 300);
        Assert.Equal(RegisterFailure.NoQuorum, change.Failure);
    }
}
