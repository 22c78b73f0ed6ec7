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

    private Ballot HigherBallot => new(_cluster[_leader].Promised.Round + 1, _cluster[Other].Self, 1);

    private int VotesOfLeader =>
        _cluster.Sent.Count(sent => sent.From == _leader && sent.Which.Kind == MessageKind.Accepted);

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
        ProposeAndVote(Other, HigherBallot);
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

    [Theory]
    [InlineData(3, 2, 3, 0)]
    [InlineData(5, 3, 3, 0)]
    [InlineData(5, 4, 2, 1)]
    public void The_leader_sends_one_vote_if_two_nodes_are_a_quorum_of_phase_2(
        int nodes, int phase1Size, int phase2Size, int votes)
    {
        Start(nodes, QuorumSystem.Flexible(nodes, phase1Size, phase2Size));
        _cluster.Sent.Clear();
        Forward("w");
        _cluster.Run(Moment);
        Assert.Equal(votes, VotesOfLeader);
        Assert.Equal(votes, _cluster.TextsOf(Follower).Length);
    }

    [Fact]
    public void The_leader_sends_no_vote_for_a_chosen_slot()
    {
        Start();
        _cluster.Drops = (_, _, _) => false;
        ForwardWhileLeaderIsStalled();
        Assert.Equal(["w"], _cluster.TextsOf(_leader));
        AssertNoVoteAfterStall();
    }

    [Fact]
    public void A_replaced_leader_sends_no_vote()
    {
        Start();
        _cluster.RereadEvery = 0; // The bytes of an idle proposer omit its next slot, which would hide a fault.
        ForwardWhileLeaderIsStalled();
        var nack = new Nack(_cluster[_leader].Promised, HigherBallot);
        _cluster[_leader].Step(_cluster.Now, _cluster[Other].Sender, nack, _cluster.OutputOf(_leader));
        _cluster.Drops = (_, _, _) => true;
        AssertNoVoteAfterStall();
    }

    [Fact]
    public void A_vote_waits_for_the_acceptance_under_its_own_ballot()
    {
        Start();
        var (ballot, chosen) = (HigherBallot, _cluster[_leader].ChosenUpTo);
        ProposeAndVote(Other, ballot);
        _cluster.Drops = (_, _, _) => true;
        var accept = new Accept(ballot, chosen.Next, new Decree(DecreeKind.Command, Value.FromText("x")), chosen);
        _cluster[Follower].Step(_cluster.Now, _cluster[Other].Sender, accept, _cluster.OutputOf(Follower));
        _cluster.Run(Moment);
        Assert.Equal(["x"], _cluster.TextsOf(Follower));
    }

    [Fact]
    public void A_vote_under_the_ballot_of_another_incarnation_is_dropped()
    {
        Start();
        ProposeAndVote(_leader, new Ballot(_cluster[_leader].Promised.Round, _cluster[_leader].Self, 2));
        Assert.Contains(_cluster.Events[Follower], e => e.Kind == ReplicaEventKind.InvalidMessageDropped);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_voter_adds_its_own_vote(bool isVoter)
    {
        var (leader, self) = (new Sender(new NodeId(1), 1, 1), new NodeId(3));
        var configuration = new Configuration(
            1, [new(leader.Node, 1, true), new(new NodeId(2), 1, true), new(self, 1, isVoter)],
            QuorumSystem.Majority(isVoter ? 3 : 2), default);
        var (replica, output) = (new Replica(self, configuration, new()), new ReplicaOutput());
        var (ballot, slot) = (new Ballot(1, leader.Node, 1), new Slot(1));
        replica.Step(default, leader, new Accept(ballot, slot, Decree.NoOp, Slot.Zero), output);
        replica.Persisted(default, output.LastRecord, output);
        replica.Step(default, leader, new Accepted(ballot, slot, slot), output);
        Assert.Equal(isVoter ? slot : Slot.Zero, replica.ChosenUpTo);
    }

    private void ForwardWhileLeaderIsStalled()
    {
        _cluster.Stalled[_leader] = true;
        Forward("w");
        _cluster.Run(Moment);
    }

    private void AssertNoVoteAfterStall()
    {
        _cluster.Sent.Clear();
        _cluster.Stalled[_leader] = false;
        _cluster.Run(Moment);
        Assert.Equal(0, VotesOfLeader);
    }

    private void Start(int nodes = 3, QuorumSystem? quorums = null)
    {
        _cluster = new ReplicaCluster(nodes, quorums: quorums) { RereadEvery = 1 };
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
