using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

public sealed class AnsweredReadTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_read_that_the_leader_has_answered_is_not_answered_again_under_its_successor()
    {
        var cluster = new ReplicaCluster(3);
        cluster.RunUntil(() => cluster.Leaders.Any(), Deadline);
        var leader = cluster.Leaders.Single();
        var successor = (leader + 1) % 3;
        cluster.Read(leader, 7);
        cluster.RunUntil(() => cluster.Reads[leader].Count == 1, Deadline);

        cluster.RunUntil(() => cluster.TransferLeadership(leader, successor), Deadline);
        cluster.RunUntil(() => cluster.Leaders.SequenceEqual([successor]), Deadline);
        cluster.Run(TimeSpan.FromSeconds(1));

        Assert.Equal([7UL], cluster.Reads.SelectMany(static reads => reads).Select(static read => read.Request));
    }

    /// <summary>The earlier answer can lack writes that were acknowledged before the later reads began.</summary>
    [Fact]
    public void Only_the_first_answer_to_the_open_question_counts()
    {
        var (self, now, output) = (new NodeId(1), new Instant(1_000_000_000), new ReplicaOutput());
        var replica = new Replica(self, Configuration.OfMajority(3), new ReplicaOptions());
        replica.RequestRead(now, 1, output);
        replica.RequestRead(now, 2, output);

        foreach (var (request, slot) in new[] { (1UL, 3UL), (2UL, 4UL), (2UL, 5UL) })
        {
            replica.Step(now, new Sender(new NodeId(2), 1, 1), new ReadIndexed(request, new Slot(slot), self), output);
        }

        Assert.Equal([new ReadReady(2, new Slot(4), Instant.Never)], output.Reads);
    }
}
