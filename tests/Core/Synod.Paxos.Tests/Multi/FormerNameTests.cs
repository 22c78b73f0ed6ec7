#pragma warning disable CS0618 // The obsolete members are what is tested.
using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

public sealed class FormerNameTests
{
    /// <summary>Logs and metrics show these names.</summary>
    [Fact]
    public void A_value_with_two_names_is_printed_with_the_present_one()
    {
        Assert.Equal("TransferLeadership", $"{MessageKind.HandOver}");
        Assert.Equal("LeadershipTransferred", $"{ReplicaEventKind.LeadershipHandedOver}");
        Assert.Equal("InvalidMessageDropped", $"{ReplicaEventKind.StrangeMessageDropped}");
        Assert.Equal("ChosenReportForgotten", $"{ReplicaEventKind.ClaimForgotten}");
    }

    [Fact]
    public void The_former_names_transfer_the_leadership()
    {
        var cluster = new ReplicaCluster(3);
        cluster.RunUntil(() => cluster.Leaders.Count() == 1, TimeSpan.FromSeconds(30));
        cluster.Run(TimeSpan.FromSeconds(1));
        var leader = cluster[cluster.Leaders.Single()];
        var successor = cluster[(cluster.Leaders.Single() + 1) % 3];
        var output = new ReplicaOutput();

        Assert.True(leader.HandOver(cluster.Now, successor.Self, output));
        var message = Assert.Single(output.HandOvers);
        successor.Step(cluster.Now, new Sender(leader.Self, 1, 1), message, output);
        successor.Finish(cluster.Now, draw: 0, output);
        Assert.Contains(output.Events, e => e.Kind == ReplicaEventKind.CampaignStarted);
    }
}
