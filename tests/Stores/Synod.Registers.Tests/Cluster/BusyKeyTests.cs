using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Queues;

namespace Synod.Registers.Tests.Cluster;

public sealed class BusyKeyTests
{
    private const int Keys = 200;

    /// <summary>A first change cannot be forwarded, so it needs both phases.</summary>
    [Fact]
    public void A_node_that_keeps_changing_a_key_does_not_outbid_the_first_change_of_another()
    {
        var cluster = new TestCluster(5);
        var random = new Random(1);
        cluster.Network.Delay = () => random.Next(3);
        foreach (var key in Enumerable.Range(0, Keys).Select(static i => $"key{i}"))
        {
            cluster.Change(1, key, "set a");
            var busy = cluster.Begin(1, key, "set b");
            cluster.Pass(random.Next(6));
            var first = cluster.Begin(2, key, "set c");
            var began = cluster.Now;
            cluster.Run(() =>
            {
                if (busy.HasEnded)
                {
                    busy = cluster.Begin(1, key, "set b");
                }
                return first.HasEnded;
            });
            Assert.Null(first.Failure);
            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(30));
        }
    }

    /// <summary>The first change has written nothing, so it gets a new number and is forwarded again.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_node_awaits_no_outcome_of_a_change_that_it_has_taken_back(int members)
    {
        var patience = new RegisterOptions().ForwardPatience;
        for (var seed = 0; seed < 10; seed++)
        {
            var cluster = new TestCluster(members);
            var random = new Random(seed);
            cluster.Network.Delay = () => random.Next(3);
            var preferred = Enumerable.Range(1, members)
                .MaxBy(static node => KeyOwners.WeightOf(new NodeId((uint)node), KeyHash.Of("key"u8)));
            var other = (preferred % members) + 1;
            cluster.Change(other, "key", "set a");
            cluster.Change(preferred, "key", "set a");
            cluster.Pass(milliseconds: 5);
            var began = cluster.Now;
            cluster.Network.Passes = (from, to, _) =>
                from.Number != preferred || to.Number != other || cluster.Now - began > patience * 1.1;

            var busy = cluster.Begin(preferred, "key", "get");
            TestChange[] changes = [cluster.Begin(other, "key", "get"), cluster.Begin(other, "key", "append c")];
            cluster.Run(() =>
            {
                busy = busy.HasEnded ? cluster.Begin(preferred, "key", "get") : busy;
                return Array.TrueForAll(changes, static change => change.HasEnded);
            });

            Assert.InRange(cluster.Now - began, patience, patience * 3);
            Assert.Equal("ac", cluster.Read(other, "key"));
        }
    }

    /// <summary>Otherwise each new number would overtake the changes that have arrived since the last one.</summary>
    [Fact]
    public void One_overtaken_change_does_not_make_all_later_ones_travel_twice()
    {
        const int Changes = 1000;
        for (var lossAt = 10; lossAt < 30; lossAt++)
        {
            var cluster = new TestCluster(5);
            cluster.Network.Delay = static () => 1;
            var preferred = Enumerable.Range(1, 5)
                .MaxBy(static node => KeyOwners.WeightOf(new NodeId((uint)node), KeyHash.Of("key"u8)));
            var other = (preferred % 5) + 1;
            cluster.Change(other, "key", "set a");
            cluster.Change(preferred, "key", "set a");
            List<TestChange> changes = [];
            cluster.Network.Passes = (from, to, _) =>
                from.Number != preferred || to.Number != other || changes.Count < lossAt || changes.Count > lossAt + 55;
            for (var step = 0; step < Changes; step++)
            {
                changes.Add(cluster.Begin(other, "key", step % 2 == 0 ? "get" : "set b"));
                cluster.Begin(preferred, "key", "get");
                cluster.Step();
            }
            cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));

            Assert.InRange(cluster[other].Counters.Forwarded, Changes / 2, Changes * 5 / 4);
        }
    }

    [Fact]
    public void A_change_does_not_wait_for_a_node_that_freezes_between_its_phases()
    {
        var cluster = new TestCluster(5);
        cluster.Change(1, "key", "set a");
        cluster.Begin(2, "key", "set b");
        cluster.Network.Passes = static (_, to, _) => to != new NodeId(2);
        cluster.Pass(milliseconds: 5);
        cluster.Network.Isolate(new NodeId(2), silently: true);
        var began = cluster.Now;

        cluster.Change(3, "key", "set c");

        Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(10));
    }
}
