using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>The rules of docs/internals/algorithms/changing-the-members.md, at one replica.</summary>
public sealed class ReconfigurationTests
{
    private static readonly Instant Now = new(1_000_000_000);
    private static readonly NodeId One = new(1), Two = new(2), Three = new(3), Four = new(4);
    private static readonly Configuration Old = Configuration.OfMajority(4);

    /// <summary>Node 2 has a new incarnation, node 3 is a learner, and node 4 is removed.</summary>
    private static readonly Configuration New = new(
        2, [new(One, 1, true), new(Two, 2, true), new(Three, 1, false)], QuorumSystem.Majority(2), default);

    private static readonly Decree Change = new(DecreeKind.Configuration, New.ToValue());
    private static readonly Decree Command = new(DecreeKind.Command, Value.FromText("x"));
    private static readonly Sender OldLeader = new(Four, 1, 1), NewVoter = new(Two, 2, 2);
    private static readonly Ballot OldBallot = new(5, Four, 1), NewBallot = new(6, Two, 2);

    private readonly ReplicaOutput _output = new();
    private Replica _replica = new(One, Old, new());

    [Checklist("36")]
    [Fact]
    public void A_configuration_ends_when_its_successor_is_chosen_and_later_decrees_are_void()
    {
        AcceptChangeAndCommand();
        Assert.Null(_replica.NextConfiguration);
        EnterNew();
        Assert.Equal(Change, Assert.Single(_output.Decrees).Decree);
        _replica.Step(Now, NewVoter, new Prepare(NewBallot, new Slot(2)), _output);
        Assert.Empty(Assert.Single(_output.Promises).Entries);
    }

    [Checklist("37")]
    [Fact]
    public void A_restart_keeps_the_old_votes_until_the_end_is_on_disk()
    {
        AcceptChangeAndCommand();
        EnterNew();
        var records = _output.Records.ToArray();
        Restart(records[..^1]);
        _replica.Step(Now, OldLeader, new Prepare(new Ballot(9, Four, 1), new Slot(1)), _output);
        Assert.Equal([Change, Command], Assert.Single(_output.Promises).Entries.Select(entry => entry.Decree));
        Restart(records);
        _replica.Step(Now, OldLeader, new Prepare(new Ballot(9, Four, 1), new Slot(1)), _output);
        Assert.Empty(_output.Outgoing);
        Assert.Equal(New.ToValue(), _replica.NextConfiguration!.ToValue());
    }

    [Checklist("37")]
    [Theory]
    [InlineData(3, 1, 2)] // A learner.
    [InlineData(4, 1, 2)] // A removed node.
    [InlineData(2, 1, 2)] // An earlier incarnation.
    [InlineData(2, 2, 1)] // An earlier configuration.
    [InlineData(2, 2, 3)] // A later configuration.
    public void Only_voters_of_the_configuration_count_in_either_phase(
        uint node, uint incarnation, ulong configuration)
    {
        var (other, slot) = (new Sender(new NodeId(node), incarnation, configuration), new Slot(2));
        var promise = CampaignInNew();
        var ballot = promise.Ballot;
        CountsOnlyForVoter(from => _replica.Step(Now, from, promise, _output), () => _replica.IsLeading);
        CountsOnlyForVoter(
            from => _replica.Step(Now, from, new Accepted(ballot, slot, slot), _output),
            () => _replica.ChosenUpTo == slot);

        void CountsOnlyForVoter(Action<Sender> vote, Func<bool> hasCounted)
        {
            _replica.Persisted(Now, _output.LastRecord, _output);
            vote(other);
            Assert.False(hasCounted());
            vote(NewVoter);
            Assert.True(hasCounted());
        }
    }

    [Checklist("37")]
    [Fact]
    public void A_leader_takes_one_change_and_nothing_after_it()
    {
        _replica.Step(Now, NewVoter, CampaignInNew(), _output);
        Assert.Equal(Proposal.NotLeading, _replica.ProposeConfiguration(Now, Numbered(4), _output));
        Assert.Equal(Proposal.Taken, _replica.ProposeConfiguration(Now, Numbered(3), _output));
        Assert.Equal(Proposal.Full, _replica.ProposeConfiguration(Now, Numbered(3), _output));
        Assert.Equal(Proposal.Full, _replica.Propose(Now, Command.Value, _output));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_chosen_configuration_that_is_not_the_direct_successor_changes_nothing(ulong number)
    {
        var decree = new Decree(DecreeKind.Configuration, Numbered(number).ToValue());
        _replica.Step(Now, OldLeader, new Learn(new Slot(1), decree), _output);
        Assert.Equal((new Slot(1), null), (_replica.ChosenUpTo, _replica.NextConfiguration));
    }

    [Checklist("37")]
    [Fact]
    public void A_removed_node_neither_campaigns_nor_answers()
    {
        _replica = new Replica(Four, Old, new());
        _replica.Step(Now, NewVoter, new Learn(new Slot(1), Change), _output);
        EnterNew();
        AssertSilentTowards(NewVoter, NewBallot);
    }

    [Checklist("12")]
    [Fact]
    public void A_new_incarnation_has_no_vote_in_the_configuration_of_the_earlier_one()
    {
        _replica = new Replica(Two, Old, new());
        _replica.Join(Old, incarnation: 2);
        AssertSilentTowards(OldLeader, OldBallot);
    }

    [Fact]
    public void A_replica_that_missed_a_change_takes_decrees_of_the_new_members_only_in_order()
    {
        _replica.Step(Now, NewVoter, new Heartbeat { ChosenUpTo = new Slot(2) }, _output);
        _replica.Finish(Now, 0, _output);
        Assert.Equal(Two, Assert.Single(_output.Outgoing, sent => sent.Kind == MessageKind.CatchUp).To);
        _replica.Step(Now, NewVoter, new Learn(new Slot(2), Command), _output);
        Assert.Empty(_output.Records);
        _replica.Step(Now, NewVoter, new Learn(new Slot(1), Change), _output);
        Assert.NotNull(_replica.NextConfiguration);
    }

    [Fact]
    public void A_replica_that_passes_through_a_configuration_asks_for_the_next_decrees_at_once()
    {
        var ahead = new Sender(Two, 2, 9);
        _replica.Step(Now, ahead, new Heartbeat { ChosenUpTo = new Slot(50) }, _output);
        _replica.Step(Now, ahead, new Learn(new Slot(1), Change), _output);
        _replica.Finish(Now, 0, _output);
        _replica.Reconfigure();
        _output.Clear();
        _replica.Finish(Now, 0, _output);
        Assert.Equal(new Slot(2), Assert.Single(_output.CatchUps).First);
    }

    [Fact]
    public void An_answer_for_a_replica_that_catches_up_ends_with_a_configuration()
    {
        AcceptChangeAndCommand();
        EnterNew();
        _replica.Step(Now, NewVoter, new Learn(new Slot(2), Command), _output);
        _replica.Step(Now, OldLeader, new CatchUp(new Slot(1), new Slot(2)), _output);
        Assert.Equal(new Learn(new Slot(1), Change, EndsAnswer: true), Assert.Single(_output.Learns));
    }

    [Fact]
    public void A_snapshot_of_a_later_configuration_voids_the_decrees_above_it()
    {
        _replica.Step(Now, OldLeader, new Learn(new Slot(4), Command), _output);
        Assert.True(_replica.InstallSnapshot(Now, new Slot(3), _output, New));
        EnterNew();
        _replica.Step(Now, NewVoter, new Learn(new Slot(4), Decree.NoOp), _output);
        Assert.Equal(Decree.NoOp, Assert.Single(_output.Decrees).Decree);
    }

    private static Configuration Numbered(ulong number) => new(number, Old.Voters, Old.Quorums);

    private void AcceptChangeAndCommand()
    {
        _replica.Step(Now, OldLeader, new Accept(OldBallot, new Slot(1), Change, Slot.Zero), _output);
        _replica.Step(Now, OldLeader, new Accept(OldBallot, new Slot(2), Command, Slot.Zero), _output);
    }

    private void EnterNew()
    {
        _replica.Step(Now, OldLeader, new Chosen(OldBallot, new Slot(2)), _output);
        _replica.Finish(Now, 0, _output);
        _replica.Reconfigure();
    }

    [Fact]
    public void The_last_of_the_most_learners_gets_an_answer_to_its_read()
    {
        var members = Enumerable.Range(1, Configuration.MembersMax)
            .Select(n => new ConfigurationMember(new NodeId((uint)n), 1, n == 1));
        var last = new NodeId(Configuration.MembersMax);
        _replica = new Replica(One, new Configuration(1, members, QuorumSystem.Majority(1), default), new());
        _replica.Campaign(Now, _output);
        for (var turn = 0; turn < 3; turn++)
        {
            _replica.Persisted(Now, _output.LastRecord, _output);
        }
        _replica.Step(Now, new Sender(last, 1, 1), new ReadIndex(7, _replica.Promised, last), _output);
        Assert.Contains(_output.Outgoing, sent => sent.Kind == MessageKind.ReadIndexed && sent.To == last);
    }

    /// <returns>A promise that completes phase 1.</returns>
    private Promise CampaignInNew()
    {
        AcceptChangeAndCommand();
        EnterNew();
        _replica.Campaign(Now, _output);
        _replica.Persisted(Now, _output.LastRecord, _output);
        Assert.True(_replica.Promised > OldBallot);
        return new Promise(_replica.Promised, new Slot(2), new Slot(2), Last: true, new Slot(1), []);
    }

    private void AssertSilentTowards(Sender leader, Ballot ballot)
    {
        _replica.Campaign(Now, _output);
        _replica.Step(Now, leader, new Prepare(ballot, new Slot(2)), _output);
        _replica.Step(Now, leader, new Accept(ballot, new Slot(2), Command, Slot.Zero), _output);
        _replica.Step(Now, leader, new Confirm(ballot, 1), _output);
        Assert.Empty(_output.Outgoing);
    }

    private void Restart(StateRecord[] records)
    {
        _replica = new Replica(One, Old, new());
        for (var i = 0; i < records.Length; i++)
        {
            _replica.Recover(records[i], (ulong)i + 1, _output);
        }
        _output.Clear();
    }
}
