using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public sealed class RegisterProposerTests
{
    private static readonly Value Red = Value.FromText("red");
    private readonly BallotCounter _ballots = new(new NodeId(1), 1, 0);
    private readonly BallotCounter _otherBallots = new(new NodeId(2), 1, 0);
    private readonly RegisterProposer _proposer = new(Acceptors.Three);
    private readonly RegisterProposer _other = new(Acceptors.Three);
    private readonly Acceptors _acceptors = new(Acceptors.Three);

    [Fact]
    public void A_change_sees_the_value_of_the_previous_change()
    {
        Assert.Equal("a", _acceptors.Append(_proposer, _ballots.Next(), "a", [0, 1]));
        Assert.Equal("ab", _acceptors.Append(_other, _otherBallots.Next(), "b", [1, 2]));
        Assert.Equal("abc", _acceptors.Append(_proposer, _ballots.Next(_other.Ballot), "c", [2, 0]));
    }

    [Checklist("17")]
    [Fact]
    public void The_highest_ballot_wins_whatever_the_order_of_the_promises()
    {
        _acceptors.Append(_proposer, _ballots.Next(), "old", [0, 1]);
        // Only one acceptor gets the newer value.
        _acceptors.Send(_other, _other.Prepare(_otherBallots.Next(_proposer.Ballot)), 1, 2);
        _acceptors.Send(_other, _other.Propose(Value.FromText("new"), default), 2);
        foreach (var places in (int[][])[[0, 2], [2, 0]])
        {
            var third = new RegisterProposer(Acceptors.Three);
            _acceptors.Send(third, third.Prepare(_ballots.Next(_other.Ballot)), places);
            Assert.Equal((Value.FromText("new"), _other.Ballot), (third.Value!.Value, third.ValueBallot));
        }
    }

    [Checklist("15")]
    [Fact]
    public void A_repeated_answer_counts_once_and_the_answer_of_a_stranger_never()
    {
        var prepare = _proposer.Prepare(_ballots.Next());
        var promise = _acceptors.Answer(0, prepare);
        Assert.Equal(Progress.None, _proposer.Step(promise));
        Assert.Equal(Progress.None, _proposer.Step(promise));
        Assert.Equal(Progress.None, _proposer.Step(promise with { From = new NodeId(9) }));
        Assert.Equal(Progress.Prepared, _proposer.Step(_acceptors.Answer(1, prepare)));
        var accept = _proposer.Propose(Red, default);
        var accepted = _acceptors.Answer(0, accept);
        Assert.Equal(Progress.None, _proposer.Step(accepted));
        Assert.Equal(Progress.None, _proposer.Step(accepted));
        Assert.Equal(Progress.Chosen, _proposer.Step(_acceptors.Answer(1, accept)));
        Assert.Equal(Progress.None, _proposer.Step(_acceptors.Answer(2, accept)));
    }

    [Checklist("18")]
    [Fact]
    public void Late_answers_to_an_abandoned_ballot_change_nothing()
    {
        var first = _proposer.Prepare(_ballots.Next());
        var late = _acceptors.Answer(0, first);
        _proposer.Abandon();
        Assert.Equal((Progress.None, ProposerPhase.Idle), (_proposer.Step(late), _proposer.Phase));
        var second = _proposer.Prepare(_ballots.Next());
        Assert.Equal(Progress.None, _proposer.Step(late));
        Assert.Equal(Progress.None, _proposer.Step(_acceptors.Answer(1, second)));
        Assert.Equal(ProposerPhase.Preparing, _proposer.Phase);
    }

    [Checklist("5")]
    [Fact]
    public void Nothing_is_proposed_before_phase_1_is_complete_and_only_once_after_it()
    {
        Assert.Throws<InvariantViolatedException>(() => _proposer.Propose(Red, default));
        var prepare = _proposer.Prepare(_ballots.Next());
        _acceptors.Send(_proposer, prepare, 0);
        Assert.Throws<InvariantViolatedException>(() => _proposer.Propose(Red, default));
        _acceptors.Send(_proposer, prepare, 1);
        _proposer.Propose(Red, default);
        Assert.Throws<InvariantViolatedException>(() => _proposer.Propose(Red, default));
    }

    [Checklist("P2", "3", "40")]
    [Fact]
    public void After_an_accept_without_answers_the_next_change_begins_with_a_new_ballot()
    {
        _acceptors.Append(_proposer, _ballots.Next(), "a", [0, 1], _ballots.Next());
        var prepared = _proposer.Ballot;
        // The Accept reaches one acceptor, and its answer is lost.
        _acceptors.Answer(0, _proposer.Propose(Value.FromText("ab"), _ballots.Next()));
        _proposer.Abandon();
        Assert.Null(_proposer.Value);
        Assert.Throws<InvariantViolatedException>(() => _proposer.Propose(Value.FromText("ac"), default));
        Assert.Throws<InvariantViolatedException>(() => _proposer.Prepare(prepared));
        // The value that one acceptor holds may be chosen, so the next change is applied to it.
        Assert.Equal("abc", _acceptors.Append(_proposer, _ballots.Next(), "c", [0, 2]));
    }

    [Checklist("40")]
    [Fact]
    public void The_next_change_of_a_proposer_needs_one_round_trip()
    {
        _acceptors.Append(_proposer, _ballots.Next(), "a", [0, 1], _ballots.Next());
        Assert.Equal((ProposerPhase.Prepared, Value.FromText("a")), (_proposer.Phase, _proposer.Value!.Value));
        Assert.Equal(
            Progress.Chosen, _acceptors.Send(_proposer, _proposer.Propose(Value.FromText("ab"), default), 1, 2));
        Assert.All(_acceptors.States[1..], state => Assert.Equal(Value.FromText("ab"), state.AcceptedValue));
        Assert.Equal(ProposerPhase.Chosen, _proposer.Phase);
    }

    [Checklist("40")]
    [Fact]
    public void A_prepared_ballot_is_refused_after_another_proposer_has_prepared()
    {
        _acceptors.Append(_proposer, _ballots.Next(), "a", [0, 1], _ballots.Next());
        Assert.Equal("ab", _acceptors.Append(_other, _otherBallots.Next(_proposer.Ballot), "b", [0, 1, 2]));
        var accept = _proposer.Propose(Value.FromText("lost"), default);
        Assert.Equal(Progress.Refused, _acceptors.Send(_proposer, accept, 0, 1, 2));
        Assert.Equal(_other.Ballot, _proposer.HighestRefusal);
        _proposer.Abandon();
        Assert.Equal("abc", _acceptors.Append(_proposer, _ballots.Next(_proposer.HighestRefusal), "c", [0, 1]));
    }

    [Checklist("29")]
    [Fact]
    public void One_refusal_of_three_does_not_end_an_attempt_and_two_do()
    {
        _acceptors.Answer(1, _other.Prepare(new Ballot(5, new NodeId(2), 1)));
        var prepare = _proposer.Prepare(_ballots.Next());
        Assert.Equal(Progress.None, _acceptors.Send(_proposer, prepare, 1, 1));
        _acceptors.Answer(2, new Prepare(new Ballot(7, new NodeId(2), 1)));
        Assert.Equal(Progress.Refused, _acceptors.Send(_proposer, prepare, 2));
        Assert.Equal(new Ballot(7, new NodeId(2), 1), _proposer.HighestRefusal);
    }

    [Fact]
    public void An_acceptor_that_has_accepted_still_counts_if_it_refuses_a_late_copy()
    {
        var prepare = _proposer.Prepare(_ballots.Next());
        _acceptors.Send(_proposer, prepare, 0, 1);
        var accept = _proposer.Propose(Red, default);
        Assert.Equal(Progress.None, _acceptors.Send(_proposer, accept, 0));
        // Now a1 promises a higher ballot, and refuses a late copy of the Prepare. So does a3, but a2 can still accept.
        foreach (var place in (int[])[0, 2])
        {
            _acceptors.Answer(place, new Prepare(new Ballot(9, new NodeId(2), 1)));
            Assert.Equal(Progress.None, _acceptors.Send(_proposer, prepare, place));
        }
        Assert.Equal(Progress.Chosen, _acceptors.Send(_proposer, accept, 1));
    }

    [Checklist("19")]
    [Fact]
    public void With_a_larger_phase_1_quorum_the_next_ballot_is_prepared_after_the_value_is_chosen()
    {
        var four = new Configuration(
            1, [.. Enumerable.Range(1, 4).Select(i => new NodeId((uint)i))],
            QuorumSystem.Flexible(4, phase1Size: 3, phase2Size: 2));
        var (acceptors, proposer) = (new Acceptors(four), new RegisterProposer(four));
        var prepare = proposer.Prepare(_ballots.Next());
        Assert.Equal(Progress.None, acceptors.Send(proposer, prepare, 0, 1));
        Assert.Equal(Progress.Prepared, acceptors.Send(proposer, prepare, 2));
        var accept = proposer.Propose(Red, _ballots.Next());
        Assert.Equal(Progress.Chosen, acceptors.Send(proposer, accept, 0, 1));
        Assert.Equal(ProposerPhase.Chosen, proposer.Phase);
        Assert.Equal(Progress.None, acceptors.Send(proposer, accept, 3));
        Assert.Equal((ProposerPhase.Prepared, accept.Next), (proposer.Phase, proposer.Ballot));
    }

    [Checklist("19")]
    [Fact]
    public void With_a_smaller_phase_1_quorum_the_next_ballot_waits_until_the_value_is_chosen()
    {
        var all = new Configuration(1, Acceptors.Three.Voters, QuorumSystem.Flexible(3, phase1Size: 1, phase2Size: 3));
        var proposer = new RegisterProposer(all);
        Assert.Equal(Progress.Prepared, _acceptors.Send(proposer, proposer.Prepare(_ballots.Next()), 0));
        var accept = proposer.Propose(Red, _ballots.Next());
        Assert.Equal(Progress.None, _acceptors.Send(proposer, accept, 0, 1));
        Assert.Equal(ProposerPhase.Proposing, proposer.Phase);
        Assert.Equal(Progress.Chosen, _acceptors.Send(proposer, accept, 2));
        Assert.Equal(ProposerPhase.Prepared, proposer.Phase);
    }

    [Checklist("17", "P1")]
    [Fact]
    public void Two_values_under_one_ballot_are_an_alarm()
    {
        var used = new Ballot(1, new NodeId(2), 1);
        _acceptors.Answer(0, new Accept(used, Red, default));
        _acceptors.Answer(1, new Accept(used, Value.FromText("blue"), default));
        var prepare = _proposer.Prepare(_ballots.Next(used));
        _acceptors.Send(_proposer, prepare, 0);
        Assert.Throws<InvariantViolatedException>(() => _acceptors.Send(_proposer, prepare, 1));
    }

    [Fact]
    public void An_empty_value_is_a_value_and_no_value_is_null()
    {
        _acceptors.Send(_proposer, _proposer.Prepare(_ballots.Next()), 0, 1);
        Assert.Null(_proposer.Value);
        _acceptors.Send(_proposer, _proposer.Propose(new Value(default), default), 0, 1);
        _acceptors.Send(_proposer, _proposer.Prepare(_ballots.Next()), 0, 1);
        Assert.Equal(0, _proposer.Value!.Value.Length);
    }
}
