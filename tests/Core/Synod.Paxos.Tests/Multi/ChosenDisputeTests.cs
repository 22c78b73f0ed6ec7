using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>One member with damaged memory: the members vote on the slot, and only the outvoted one stops.</summary>
public sealed class ChosenDisputeTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly Decree Damaged = new(DecreeKind.Command, Value.FromText("damaged"));

    [Checklist("21")]
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void One_damaged_answer_ends_no_member(int count)
    {
        var cluster = new ReplicaCluster(count);
        cluster.RunUntil(() => cluster.Leaders.Count() == 1, Deadline);
        var leader = cluster.Leaders.Single();
        cluster.Propose(leader, "sound");
        cluster.RunUntil(() => Enumerable.Range(0, count).All(i => cluster.TextsOf(i).Length == 1), Deadline);
        var slot = cluster.Applied[0].Single(decree => decree.Decree.Kind == DecreeKind.Command).Slot;

        var faulty = (leader + 1) % count;
        var healthy = (leader + 2) % count;
        cluster.Inject(healthy, (replica, output) => replica.Step(
            cluster.Now, new Sender(cluster.Configuration.Voters[faulty], 1, 1), new Learn(slot, Damaged), output));
        cluster.Run(TimeSpan.FromSeconds(1));
        Assert.Contains(cluster.Events[healthy], e => e.Kind == ReplicaEventKind.DecreeContradicted);
        Assert.Contains(
            cluster.Sent, sent => sent.From == healthy && sent.Which.To == cluster.Configuration.Voters[faulty] &&
            sent.Which.Kind == MessageKind.Learn);
        cluster.Propose(leader, "later");
        cluster.RunUntil(() => Enumerable.Range(0, count).All(i => cluster.TextsOf(i).Length == 2), Deadline);
    }

    [Checklist("21")]
    [Fact]
    public void A_quorum_of_others_with_another_decree_ends_this_node()
    {
        var replica = new Replica(new NodeId(1), Configuration.OfMajority(5), new ReplicaOptions());
        var output = new ReplicaOutput();
        var sound = new Learn(new Slot(1), Decree.NoOp);
        replica.Step(new Instant(1), From(2), new Learn(new Slot(1), Damaged), output);
        replica.Step(new Instant(1), From(3), sound, output);
        Assert.Equal([new NodeId(2), new NodeId(4), new NodeId(5)], Asked(output));
        replica.Step(new Instant(1), From(3), sound, output); // One vote for each member.
        replica.Step(new Instant(1), From(4), sound, output);
        Assert.Equal(3, Asked(output).Length); // It asks the others once.
        Assert.Throws<InvariantViolatedException>(() => replica.Step(new Instant(1), From(5), sound, output));
    }

    /// <summary>Otherwise two members that disagree on several slots would ask each other without end.</summary>
    [Fact]
    public void Two_members_that_disagree_on_many_slots_stop_asking()
    {
        var replicas = new[] { 1u, 2u }.Select(
            n => new Replica(new NodeId(n), Configuration.OfMajority(3), new ReplicaOptions())).ToArray();
        var outputs = new[] { new ReplicaOutput(), new ReplicaOutput() };
        for (var slot = 1u; slot <= 5; slot++)
        {
            replicas[0].Step(new Instant(1), From(3), new Learn(new Slot(slot), Decree.NoOp), outputs[0]);
            replicas[1].Step(new Instant(1), From(3), new Learn(new Slot(slot), Damaged), outputs[1]);
        }
        for (var slot = 1u; slot <= 5; slot++)
        {
            replicas[0].Step(new Instant(1), From(2), new Learn(new Slot(slot), Damaged), outputs[0]);
        }
        var rounds = 0;
        for (var to = 1; outputs[1 - to].Learns.Count > 0; to = 1 - to)
        {
            Assert.True(++rounds < 5);
            Learn[] learns = [.. outputs[1 - to].Learns];
            outputs[1 - to].Clear();
            foreach (var learn in learns)
            {
                replicas[to].Step(new Instant(1), From(2u - (uint)to), learn, outputs[to]);
            }
        }
    }

    private static NodeId[] Asked(ReplicaOutput output) =>
        [.. output.Outgoing.Where(sent => sent.Kind == MessageKind.CatchUp).Select(sent => sent.To)];

    private static Sender From(uint node) => new(new NodeId(node), 1, 1);
}
