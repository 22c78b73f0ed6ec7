using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A round takes longer than the longest back-off, and the reports of a quorum prove no value.</summary>
public sealed class WriteBackTests
{
    private const int Seeds = 20;

    [Fact]
    public void The_readers_of_seven_nodes_do_not_keep_outbidding_each_other()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var cluster = new TestCluster(7);
            var random = new Random(seed);
            cluster.Change(1, "key", "set a");
            cluster.Pass(10);
            cluster.Network.Passes = static (_, to, _) => to == new NodeId(2);
            cluster.Begin(1, "key", "set b");
            cluster.Pass(10);
            cluster.Network.Passes = static (_, _, _) => true;
            cluster.Restart(1);
            cluster.Network.Delay = () => random.Next(150);
            cluster.Network.Measured = static (_, _) =>
                default(LinkDelay) with { RoundTrip = TimeSpan.FromMilliseconds(150) };

            KeepReading(cluster, [1, 2, 3, 4, 5, 6, 7], static () => { });
        }
    }

    /// <summary>The reader's own report is always older than that of the writer.</summary>
    [Fact]
    public void A_read_insists_on_its_round_beside_a_writer()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var cluster = new TestCluster(3);
            var random = new Random(seed);
            cluster.Change(1, "key", "set a");
            cluster.Kill(3);
            cluster.Network.Delay = () => random.Next(70, 80);
            cluster.Network.Measured = static (_, _) =>
                default(LinkDelay) with { RoundTrip = TimeSpan.FromMilliseconds(140) };
            var change = cluster.Begin(1, "key", "set b");

            KeepReading(cluster, [2], () =>
            {
                if (change.HasEnded)
                {
                    change = cluster.Begin(1, "key", "set b");
                }
            });

            Assert.True(cluster[2].Counters.ReadsWrittenBack > 0);
        }
    }

    /// <summary>Each round of the writer has a new ballot, also if its change leaves the version as it is.</summary>
    [Theory]
    [InlineData("set b")]
    [InlineData("get")]
    public void A_read_ends_beside_changes_that_write_nothing(string text)
    {
        var cluster = new TestCluster(5);
        cluster.Change(1, "key", "set a");
        cluster.Pass(20);
        cluster.Kill(5);
        cluster.Network.PlaceAt(15, 60, 0, 0, 0);
        var change = cluster.Begin(1, "key", text);

        KeepReading(cluster, [4], () =>
        {
            if (change.HasEnded)
            {
                change = cluster.Begin(1, "key", text);
            }
        });
    }

    /// <summary>The writer uses several ballots while one Prepare of the reader is on its way.</summary>
    [Theory]
    [InlineData(2, 0, 30)]
    [InlineData(0, 2, 30)]
    [InlineData(0, 2, 5)]
    public void A_distant_read_ends_beside_a_writer_with_a_near_quorum(params int[] distances)
    {
        var cluster = new TestCluster(3);
        cluster.Change(1, "key", "set a");
        cluster.Pass(20);
        cluster.Network.PlaceAt(distances);
        var change = cluster.Begin(1, "key", "set b");

        KeepReading(cluster, [3], () =>
        {
            if (change.HasEnded)
            {
                change = cluster.Begin(1, "key", "set b");
            }
        });
    }

    private static void KeepReading(TestCluster cluster, int[] readers, Action eachStep)
    {
        var reads = new Dictionary<int, TestRead>();
        var end = cluster.Now + TimeSpan.FromSeconds(6);
        cluster.Run(() =>
        {
            eachStep();
            foreach (var node in readers)
            {
                var last = reads.GetValueOrDefault(node);
                Assert.Null(last?.Failure);
                if (cluster.Now < end && last is null or { HasEnded: true })
                {
                    reads[node] = new TestRead("key");
                    cluster[node].Submit(reads[node]);
                }
            }
            return reads.Values.All(static read => read.HasEnded);
        });
    }
}
