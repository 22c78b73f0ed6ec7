using System.Text;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A read of several registers compares all their ballots with a quorum at once.</summary>
public sealed class SnapshotTests
{
    private static readonly string[] Keys = ["key:00000000", "key:00000001", "missing"];

    /// <summary>The other peers are asked only after a long time.</summary>
    private static readonly RegisterOptions Options = new()
    {
        ReadPatience = TimeSpan.FromMilliseconds(50),
        CatchUpEvery = TimeSpan.FromHours(1),
    };

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 4)]
    public void One_peer_is_asked_once_and_several_peers_twice(int voters, int questions)
    {
        var cluster = new TestCluster(voters, Options).Filled(2);
        var sent = Record(cluster);

        Assert.Equal("a,a,", Read(cluster, Begin(cluster)));

        Assert.Equal(questions, sent.Count(static kind => kind == MessageKind.CompareBallots));
        Assert.DoesNotContain(MessageKind.Query, sent);
    }

    [Fact]
    public void Before_the_gate_each_register_is_read_alone()
    {
        var cluster = new TestCluster(3, Options) { IsGateOpen = false }.Filled(2);
        var sent = Record(cluster);

        Assert.Equal("a,a,", Read(cluster, Begin(cluster)));

        Assert.DoesNotContain(MessageKind.CompareBallots, sent);
    }

    [Theory]
    [InlineData(1, "a,b,")]
    [InlineData(2, "a,a,b")]
    public void A_change_that_this_node_has_missed_is_read(int changed, string expected)
    {
        var cluster = new TestCluster(3, Options).Filled(2);
        cluster.Without(1, () => cluster.Change(2, Keys[changed], "set b"));

        Assert.Equal(expected, Read(cluster, Begin(cluster)));
    }

    /// <summary>The peer's answer is about the earlier ballot, so it proves nothing about the later value.</summary>
    [Fact]
    public void A_register_that_changes_here_during_the_question_is_read_alone()
    {
        var cluster = new TestCluster(3, Options).Filled(2);
        var answers = new List<(Paxos.NodeId From, byte[] Packet)>();
        cluster.Network.Passes = (from, _, packet) =>
        {
            var isAnswer = Costs.FirstKindOf(packet) == MessageKind.BallotsCompared;
            if (isAnswer)
            {
                answers.Add((from, packet.ToArray()));
            }
            return !isAnswer;
        };
        var snapshot = Begin(cluster);
        cluster.Run(() => answers.Count == 1);
        cluster.Change(1, Keys[0], "set b");
        var sent = Record(cluster);

        cluster.Network.Forge(answers[0].From, new Paxos.NodeId(1), answers[0].Packet);

        Assert.Equal("b,a,", Read(cluster, snapshot));
        Assert.Contains(MessageKind.Query, sent);
    }

    [Fact]
    public void A_value_that_only_one_disk_has_is_not_read()
    {
        var cluster = new TestCluster(3, Options).Filled(2);
        cluster.StalledDisks.UnionWith([1, 3]);
        cluster.Begin(2, Keys[0], "set b");
        cluster.Pass(10);

        var snapshot = Begin(cluster);
        cluster.Pass(100);

        Assert.Null(snapshot.Text);
        cluster.StalledDisks.Clear();
        Assert.Equal("b,a,", Read(cluster, snapshot));
    }

    [Fact]
    public void A_silent_peer_is_replaced_by_the_other_one()
    {
        var cluster = new TestCluster(3, Options).Filled(2);
        var asked = 0U;
        cluster.Network.Passes = (_, to, packet) =>
        {
            Assert.NotEqual(MessageKind.Query, Costs.FirstKindOf(packet));
            if (asked == 0 && Costs.FirstKindOf(packet) == MessageKind.CompareBallots)
            {
                asked = to.Number;
            }
            return to.Number != asked;
        };

        Assert.Equal("a,a,", Read(cluster, Begin(cluster)));
    }

    private static List<MessageKind> Record(TestCluster cluster)
    {
        List<MessageKind> sent = [];
        cluster.Network.Passes = (_, _, packet) =>
        {
            sent.Add(Costs.FirstKindOf(packet));
            return true;
        };
        return sent;
    }

    private static Snapshot Begin(TestCluster cluster)
    {
        var snapshot = new Snapshot();
        cluster[1].Submit(snapshot);
        return snapshot;
    }

    private static string? Read(TestCluster cluster, Snapshot snapshot)
    {
        cluster.Run(() => snapshot.Text is not null);
        return snapshot.Text;
    }

    private sealed class Snapshot() : ComputeRequest([.. SnapshotTests.Keys.Select(Encoding.UTF8.GetBytes)])
    {
        private IReadOnlyList<RegisterView> _states = [];

        public string? Text { get; private set; }

        public override bool IsReadOnly => true;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            _states = states;
            return null;
        }

        public override void Done() => Text = string.Join(
            ',', _states.Select(static state => Encoding.UTF8.GetString(state.Payload.GetValueOrDefault().Span)));

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
