namespace Synod.Registers.Tests.Cluster;

/// <summary>Only one node at a time moves the registers to new members. Two would move each value twice.</summary>
public sealed class RescanTests
{
    private const int Keys = 4000;

    private static readonly int[] Members = [1, 2, 4];

    /// <summary>After a long pause another node has begun. It stops after its first page of 1,024 keys.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(600, 0)]
    [InlineData(1500, 1024)]
    public void The_other_nodes_leave_the_rescan_to_a_preferred_node_that_is_late(int pause, int examinedByOthers)
    {
        var preferred = FindPreferred();
        var cluster = new TestCluster(3, new RegisterOptions { RescanPerSecondMax = 2000 }, spares: 1);
        for (var i = 0; i < Keys; i++)
        {
            cluster.Begin(1, $"key{i}", "set a");
        }
        cluster.Run(() => cluster[1].RequestsInProgress == 0);
        cluster.Pass(1000);

        cluster.ChangeMembers(Members);
        cluster.Suspend(preferred, pause, isNoticed: false);
        cluster.CompleteChange();

        Assert.Equal(Keys, cluster[preferred].Membership.Examined);
        Assert.Equal(
            examinedByOthers, Members.Where(node => node != preferred).Sum(node => cluster[node].Membership.Examined));
    }

    [Fact]
    public void The_catch_up_after_a_rescan_waits_for_the_values_in_the_queue()
    {
        var cluster = new TestCluster(3, new RegisterOptions { CatchUpEvery = TimeSpan.FromSeconds(30) }, spares: 1);
        cluster.Change(1, "key", "set a");
        cluster.Network.Measured = static (_, _) => new(default, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2));

        cluster.ChangeMembers(Members);
        cluster.CompleteChange();
        var completed = cluster.Now;
        cluster.Run(() => cluster[4].Counters.CatchUpsBegun > 0);

        Assert.InRange((cluster.Now - completed).TotalSeconds, 1.5, 2.5);
    }

    private static int FindPreferred()
    {
        var cluster = new TestCluster(3, spares: 1);
        cluster.Change(1, "key", "set a");
        cluster.ChangeMembers(Members);
        cluster.CompleteChange();
        return Members.Single(node => cluster[node].Membership.Examined > 0);
    }
}
