using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Reads go to as few peers as possible.</summary>
public sealed class QuorumTests
{
    private readonly TestCluster _cluster = new(
        options: new RegisterOptions { ReadPatience = TimeSpan.FromMilliseconds(20) });

    private readonly List<(MessageKind Kind, uint To)> _sent = [];

    public QuorumTests()
    {
        _cluster.Network.Passes = (from, to, packet) =>
        {
            if (from.Number == 1)
            {
                _sent.Add(((MessageKind)packet.Span[RegisterPacketHeader.Length], to.Number));
            }
            return true;
        };
    }

    [Fact]
    public void Reads_that_wait_together_keep_one_copy_of_a_long_value()
    {
        var text = new string('x', 5000);
        _cluster.Change(1, "long", $"ttl 1000000 {text}");
        _cluster.Pass(10);
        var reads = Enumerable.Range(0, 20).Select(static _ => new TestRead("long")).ToList();
        reads.ForEach(_cluster[1].Submit);
        _cluster.Run(() => reads.TrueForAll(static read => read.HasEnded));
        Assert.Equal(text, reads[0].Text);
        Assert.Single(reads.Select(static read => read.State!.Value.Payload).Distinct());
    }

    [Fact]
    public void Successive_reads_copy_a_long_value_once_and_see_its_change()
    {
        var text = new string('x', 5000);
        _cluster.Change(1, "long", $"set {text}");
        _cluster.Change(1, "other", $"set other{text}");
        _cluster.Pass(10);
        TestRead[] reads = [new("long"), new("long")];
        foreach (var read in reads)
        {
            _cluster[1].Submit(read);
            _cluster.Run(() => read.HasEnded);
        }
        Assert.Single(reads.Select(static read => read.State!.Value.Payload).Distinct());
        _cluster.Change(2, "long", $"set new{text}");
        Assert.Equal($"new{text}", _cluster.Read(1, "long"));
        Assert.Equal($"other{text}", _cluster.Read(1, "other"));
    }

    [Fact]
    public void Reads_on_a_node_that_is_behind_keep_one_copy_of_the_long_value_of_its_peers()
    {
        var text = new string('x', 5000);
        _cluster.Change(1, "long", $"set old{text}");
        _cluster.Pass(10);
        _cluster.Network.Isolate(new NodeId(3));
        _cluster.Change(1, "long", $"set {text}");
        _cluster.Network.Rejoin(new NodeId(3));
        var reads = Enumerable.Range(0, 20).Select(static _ => new TestRead("long")).ToList();
        reads.ForEach(_cluster[3].Submit);
        _cluster.Run(() => reads.TrueForAll(static read => read.HasEnded));
        Assert.Equal(text, reads[0].Text);
        Assert.Single(reads.Select(static read => read.State!.Value.Payload).Distinct());
    }

    [Checklist("30")]
    [Fact]
    public void A_refused_round_does_not_wait_for_a_peer_whose_link_is_down()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RefusalPatience = TimeSpan.FromSeconds(1) });
        cluster.Kill(3);
        cluster.Pass(10);
        var began = cluster.Now;
        for (var i = 0; i < 10; i++)
        {
            TestChange[] changes = [cluster.Begin(1, $"key {i}", "append x"), cluster.Begin(2, $"key {i}", "append x")];
            cluster.Run(() => Array.TrueForAll(changes, static change => change.HasEnded));
        }
        Assert.True(cluster[1].Counters.Refusals + cluster[2].Counters.Refusals > 0);
        Assert.InRange((cluster.Now - began).TotalMilliseconds, 0, 999);
    }

    [Fact]
    public void Reads_of_many_keys_share_one_packet()
    {
        var reads = Enumerable.Range(0, 20).Select(static i => new TestRead($"key{i}")).ToList();
        reads.ForEach(_cluster[1].Submit);
        _cluster.Run(() => reads.TrueForAll(static read => read.HasEnded));
        Assert.Equal([(MessageKind.Query, 2u)], _sent);
    }

    [Fact]
    public void A_silent_peer_is_not_asked_first_again()
    {
        _cluster.Network.Isolate(new NodeId(2), silently: true);
        _cluster.Read(1, "first");
        _cluster.Network.Rejoin(new NodeId(2));
        _sent.Clear();
        _cluster.Read(1, "second");
        Assert.Equal([(MessageKind.Query, 3u)], _sent);
    }
}
