using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>Unless a test says otherwise, the leader gets no votes. So only a follower can count a quorum.</summary>
public sealed class LeaderVoteTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(20);

    private ReplicaCluster _cluster = null!;
    private int _leader;

    private int Follower => (_leader + 1) % _cluster.Count;

    private int Other => (_leader + 2) % _cluster.Count;

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_forwarded_command_needs_one_round_trip_if_two_nodes_are_a_quorum(int nodes, int roundTrips)
    {
        Start(nodes);
        _cluster.Drops = (_, _, _) => false;
        _cluster.Delays = (_, _, _) => Moment / 2;
        Forward("w");
        var time = _cluster.RunUntil(() => _cluster.TextsOf(Follower).Length == 1, Deadline);
        Assert.Equal(roundTrips, (int)(time / Moment));
    }

    [Checklist("18")]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Both_votes_count_only_after_they_are_durable(bool isLeaderSlow)
    {
        Start();
        _cluster.Stalled[isLeaderSlow ? _leader : Follower] = true;
        Forward("w");
        _cluster.Run(Moment);
        Assert.Empty(_cluster.TextsOf(Follower));
        Array.Clear(_cluster.Stalled);
        _cluster.Run(Moment);
        Assert.Equal(["w"], _cluster.TextsOf(Follower));
    }

    [Checklist("34")]
    [Fact]
    public void Reads_at_all_nodes_wait_for_a_slot_that_only_the_follower_has_learned()
    {
        Start();
        Forward("w");
        _cluster.Run(Moment);
        Assert.Equal(_cluster[_leader].ChosenUpTo.Next, _cluster[Follower].ChosenUpTo);
        Assert.All([_leader, Follower, Other], node => Assert.Equal(_cluster[Follower].ChosenUpTo, ReadIndexAt(node)));
    }

    [Fact]
    public void Reads_do_not_wait_for_the_disk_of_the_leader()
    {
        Start();
        _cluster.Stalled[_leader] = true;
        Forward("w");
        _cluster.Run(Moment);
        Assert.Equal(_cluster[_leader].ChosenUpTo, ReadIndexAt(Other));
    }

    [Fact]
    public void With_several_open_slots_the_leader_keeps_its_votes_and_reads_do_not_wait()
    {
        Start();
        Forward("v");
        Forward("w");
        _cluster.Run(Moment);
        Assert.Empty(_cluster.TextsOf(Follower));
        Assert.Equal(_cluster[_leader].ChosenUpTo, ReadIndexAt(Other));
    }

    [Checklist("15")]
    [Fact]
    public void The_follower_checks_the_quorum_itself()
    {
        Start(nodes: 5);
        ProposeAndVote(_leader, _cluster[_leader].Promised);
        Assert.Empty(_cluster.TextsOf(Follower));
    }

    [Checklist("16")]
    [Fact]
    public void Votes_under_different_ballots_are_no_quorum()
    {
        Start();
        ProposeAndVote(Other, new Ballot(_cluster[_leader].Promised.Round + 1, _cluster[Other].Self, 1));
        Assert.Empty(_cluster.TextsOf(Follower));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_command_survives_the_loss_of_either_voter(bool isLeaderLost)
    {
        Start();
        var drops = _cluster.Drops;
        _cluster.Drops = (from, to, kind) => to == Other || drops(from, to, kind);
        Forward("w");
        _cluster.Run(Moment);
        Assert.Equal(["w"], _cluster.TextsOf(Follower));
        _cluster.Kill(isLeaderLost ? _leader : Follower);
        _cluster.Drops = (_, _, _) => false;
        _cluster.RunUntil(() => _cluster.TextsOf(Other) is ["w"], Deadline);
    }

    private void Start(int nodes = 3)
    {
        _cluster = new ReplicaCluster(nodes) { RereadEvery = 1 };
        _cluster.RunUntil(() => _cluster.Applied.All(decrees => decrees.Count > 0), Deadline);
        _cluster.Run(TimeSpan.FromSeconds(1));
        _leader = _cluster.Leaders.Single();
        _cluster.Drops = (_, to, kind) => kind == MessageKind.Learn || (to == _leader && kind == MessageKind.Accepted);
    }

    private void Forward(string text) =>
        _cluster[Follower].ForwardToLeader(_cluster.Now, Value.FromText(text), _cluster.OutputOf(Follower));

    private void ProposeAndVote(int voter, Ballot ballot)
    {
        var slot = _cluster[_leader].ChosenUpTo.Next;
        _cluster.Propose(_leader, "w");
        _cluster.Run(Moment);
        _cluster[Follower].Step(
            _cluster.Now, _cluster[voter].Sender, new Accepted(ballot, slot, slot), _cluster.OutputOf(Follower));
        _cluster.Run(Moment);
    }

    private Slot ReadIndexAt(int node)
    {
        _cluster.Read(node, 1);
        _cluster.Run(Moment);
        return Assert.Single(_cluster.Reads[node]).Index;
    }
}
