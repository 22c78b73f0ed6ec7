using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class MembershipTests
{
    private static readonly TimeSpan RemoveAfter = TimeSpan.FromMilliseconds(50);

    [Checklist("38")]
    [Fact]
    public void Values_survive_the_replacement_of_all_members_one_by_one()
    {
        var cluster = new TestCluster(3, spares: 3);
        for (var i = 0; i < 400; i++)
        {
            cluster.Begin(1 + i % 3, $"key{i}", $"set {i}");
        }
        cluster.Run(() => Enumerable.Range(1, 3).All(node => cluster[node].RequestsInProgress == 0));
        int[][] steps = [[2, 3, 4], [3, 4, 5], [4, 5, 6]];
        foreach (var members in steps)
        {
            cluster.ChangeMembers(members);
            cluster.CompleteChange();
            cluster.Kill(members[0] - 1);
        }
        for (var i = 0; i < 400; i++)
        {
            Assert.Equal($"{i}", cluster.Read(4 + i % 3, $"key{i}"));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_needs_no_timer_when_a_peer_adopts_the_configuration_later(bool waitsForDisk)
    {
        var cluster = new TestCluster(3);
        cluster.Change(1, "key", "set a");
        var next = new Configuration(2, [new NodeId(1), new NodeId(2)], QuorumSystem.Majority(2));
        Assert.True(cluster[1].Configure(next, cluster.Configuration));
        cluster.StalledDisks.Add(2);
        Assert.True(!waitsForDisk || cluster[2].Configure(next, cluster.Configuration));
        var write = cluster.Begin(1, "key", "append b");
        cluster.Pass(20);
        Assert.False(write.HasEnded);

        Assert.True(waitsForDisk || cluster[2].Configure(next, cluster.Configuration));
        cluster.StalledDisks.Clear();
        cluster.Pass(50);

        Assert.Equal("ab", write.Outcome);
    }

    [Checklist("38")]
    [Fact]
    public void Three_members_become_five_and_three_again()
    {
        var cluster = new TestCluster(3, spares: 2);
        cluster.Change(1, "key", "set a");
        cluster.ChangeMembers(1, 2, 3, 4, 5);
        Assert.Equal("ab", cluster.Change(5, "key", "append b"));
        cluster.CompleteChange();
        cluster.Kill(1);
        cluster.Kill(2);
        Assert.Equal("abc", cluster.Change(3, "key", "append c"));
        cluster.ChangeMembers(3, 4, 5);
        cluster.CompleteChange();
        cluster.Kill(3);
        Assert.Equal("abcd", cluster.Change(4, "key", "append d"));
    }

    /// <summary>Otherwise the voters could never change again, because each change waits for the one before.</summary>
    [Checklist("38")]
    [Theory]
    [InlineData(2, 3)]
    [InlineData(2, 1)]
    [InlineData(4, 3)]
    [InlineData(4, 5)]
    public void A_change_by_one_voter_needs_only_a_majority_of_the_new_voters(int before, int after)
    {
        var cluster = new TestCluster(before, spares: 1);
        cluster.Change(1, "key", "set a");
        cluster.ChangeMembers([.. Enumerable.Range(1, after)]);
        foreach (var node in Enumerable.Range(1 + before / 2, before / 2))
        {
            cluster.Kill(node);
        }
        cluster.CompleteChange();
        Assert.Equal("ab", cluster.Change(1, "key", "append b"));
    }

    [Fact]
    public void Requests_in_progress_continue_under_the_new_configuration()
    {
        var cluster = new TestCluster(3, spares: 1);
        var changes = new List<TestChange>();
        for (var i = 0; i < 30; i++)
        {
            changes.Add(cluster.Begin(1 + i % 2, "key", $"append {i % 10}"));
            cluster.Step();
        }
        cluster.ChangeMembers(1, 2, 4);
        cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
        Assert.All(changes, static change => Assert.Null(change.Failure));
        Assert.Equal(30, cluster.Read(4, "key")!.Length);
    }

    [Fact]
    public void A_removed_node_takes_no_requests()
    {
        var cluster = new TestCluster(3, spares: 1);
        cluster.ChangeMembers(2, 3, 4);
        var change = cluster.Begin(1, "key", "set a");
        cluster.Run(() => change.HasEnded);
        Assert.Equal(RegisterFailure.NotServing, change.Failure);
        Assert.False(cluster[1].IsServing);
    }

    [Checklist("38")]
    [Fact]
    public void An_interrupted_rescan_writes_no_register_twice()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RescanPerSecondMax = 4000 }, spares: 1);
        for (var i = 0; i < 4000; i++) // Four pages.
        {
            cluster.Begin(1 + i % 3, $"key{i}", "set a");
        }
        cluster.Run(() => Enumerable.Range(1, 3).All(node => cluster[node].RequestsInProgress == 0));
        cluster.ChangeMembers(1, 2, 4);
        int[] members = [1, 2, 4];
        cluster.Run(() => members.Any(node => cluster[node].Membership.Rewritten > 2000));
        var busy = members.Single(node => cluster[node].Membership.Rewritten > 0);
        var before = cluster[busy].Membership.Rewritten;
        Assert.False(cluster[busy].Membership.IsComplete);
        cluster.Kill(busy);
        cluster.Restart(busy);
        cluster.CompleteChange();
        // Writes that were in progress can be repeated.
        Assert.InRange(before + members.Sum(node => cluster[node].Membership.Rewritten), 4000, 5100);
    }

    [Checklist("38")]
    [Fact]
    public void A_node_takes_no_part_in_an_older_configuration_not_even_after_a_restart()
    {
        var cluster = new TestCluster(3, spares: 1);
        var first = cluster.Configuration;
        cluster.ChangeMembers(1, 2, 4);
        cluster.CompleteChange();
        Assert.False(cluster[1].Configure(first));
        cluster.Kill(1);
        cluster.Restart(1);
        Assert.False(cluster[1].Configure(first));
        Assert.Null(cluster.Read(1, "key"));
    }

    /// <summary>Removed members are asked until all registers are written. They could bring a value back.</summary>
    [Checklist("38")]
    [Fact]
    public void Deleted_registers_stay_until_the_change_of_members_is_complete()
    {
        var options = new RegisterOptions { RemoveAfter = RemoveAfter, RescanPerSecondMax = 300 };
        var cluster = new TestCluster(3, options, spares: 1);
        for (var i = 0; i < 600; i++)
        {
            cluster.Begin(1 + i % 3, $"key{i:000}", "set a");
        }
        cluster.Run(() => Enumerable.Range(1, 3).All(node => cluster[node].RequestsInProgress == 0));
        cluster.ChangeMembers(1, 2, 4);
        cluster.Change(1, "key000", "delete");
        var deleted = cluster.Now;
        cluster.Run(() => cluster.Now - deleted > RemoveAfter * 8);
        Assert.False(cluster[1].Membership.IsComplete);
        Assert.Equal(600, cluster[1].Count);
        cluster.CompleteChange();
        cluster.Run(() => cluster[1].Count == 599);
    }

    [Checklist("38", "42")]
    [Fact]
    public void Versions_continue_above_those_that_only_removed_members_knew()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RemoveAfter = RemoveAfter }, spares: 3);
        for (var i = 0; i < 50; i++)
        {
            cluster.Change(1, "key", "set a");
        }
        cluster.Change(1, "key", "delete");
        cluster.Run(() => Enumerable.Range(1, 3).All(node => cluster[node].Count == 0));
        int[][] steps = [[2, 3, 4], [3, 4, 5], [4, 5, 6]];
        foreach (var members in steps)
        {
            cluster.ChangeMembers(members);
            cluster.CompleteChange();
            cluster.Kill(members[0] - 1);
        }
        cluster.Change(6, "key", "set b");
        var read = new TestRead("key");
        cluster[5].Submit(read);
        cluster.Run(() => read.HasEnded);
        Assert.True(read.State!.Value.Version > 51, $"version {read.State.Value.Version}");
    }

    /// <summary>The first promise waits for the ballot mark. The mark then covers later promises.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Acceptors_answer_only_when_their_state_is_durable(bool isPrepared)
    {
        var cluster = new TestCluster();
        if (isPrepared)
        {
            cluster.Change(1, "key", "set old");
        }
        var answers = new List<MessageKind>();
        cluster.Network.Passes = (from, _, packet) =>
        {
            var kind = (MessageKind)packet.Span[RegisterPacketHeader.Length];
            if (from != new NodeId(1) && kind is MessageKind.Promise or MessageKind.Accepted)
            {
                answers.Add(kind);
            }
            return true;
        };
        cluster.StalledDisks.UnionWith([2, 3]);
        var change = cluster.Begin(1, "key", "set a");
        var began = cluster.Now;
        cluster.Run(() => cluster.Now - began > TimeSpan.FromSeconds(1));
        Assert.Empty(answers);
        cluster.StalledDisks.Clear();
        cluster.Run(() => change.HasEnded);
        Assert.Equal(isPrepared ? MessageKind.Accepted : MessageKind.Promise, answers[0]);
    }
}
