using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public sealed class RegisterReaderTests
{
    private readonly RegisterProposer _proposer = new(Acceptors.Three);
    private readonly Acceptors _acceptors = new(Acceptors.Three);
    private readonly RegisterReader _reader = new(Acceptors.Three);

    [Fact]
    public void An_empty_register_is_known_after_a_quorum_of_empty_reports()
    {
        Assert.Equal(ReadProgress.None, _reader.Step(_acceptors.Report(2)));
        Assert.Equal(ReadProgress.None, _reader.Step(_acceptors.Report(2)));
        Assert.Equal(ReadProgress.Known, _reader.Step(_acceptors.Report(0)));
        Assert.Null(_reader.Value);
    }

    [Checklist("35")]
    [Fact]
    public void A_read_returns_only_a_value_that_is_chosen()
    {
        _acceptors.Append(_proposer, new Ballot(1, new NodeId(1), 1), "a", [0, 1]);
        Assert.Equal(ReadProgress.None, _reader.Step(_acceptors.Report(2)));
        Assert.Equal(ReadProgress.None, _reader.Step(_acceptors.Report(0)));
        Assert.True(_reader.HasQuorum);
        Assert.Equal(ReadProgress.Known, _reader.Step(_acceptors.Report(1)));
        Assert.Equal(Value.FromText("a"), _reader.Value);
    }

    [Checklist("35")]
    [Fact]
    public void A_value_that_one_acceptor_holds_is_not_returned_and_the_older_one_neither()
    {
        _acceptors.Append(_proposer, new Ballot(1, new NodeId(1), 1), "a", [0, 1, 2]);
        _acceptors.Answer(1, new Accept(new Ballot(2, new NodeId(2), 1), Value.FromText("ab"), default));
        _reader.Step(_acceptors.Report(0));
        _reader.Step(_acceptors.Report(1));
        Assert.Equal(ReadProgress.Undecided, _reader.Step(_acceptors.Report(2)));
    }

    [Fact]
    public void A_read_ends_as_soon_as_the_missing_reports_cannot_prove_the_value()
    {
        var five = Configuration.OfMajority(5);
        var (acceptors, reader) = (new Acceptors(five), new RegisterReader(five));
        acceptors.Answer(0, new Accept(new Ballot(1, new NodeId(1), 1), Value.FromText("a"), default));
        Assert.Equal(ReadProgress.None, reader.Step(acceptors.Report(0)));
        Assert.Equal(ReadProgress.None, reader.Step(acceptors.Report(1)));
        Assert.Equal(ReadProgress.None, reader.Step(acceptors.Report(2)));
        Assert.Equal(ReadProgress.Undecided, reader.Step(acceptors.Report(3)));
    }

    [Checklist("19", "35")]
    [Theory]
    [InlineData(3, 1, 2)] // One acceptance chooses a value, but only all reports show that there is no later one.
    [InlineData(1, 3, 2)] // One report shows that there is no later value, but only all show that this one is chosen.
    public void A_read_needs_a_phase_1_quorum_and_a_phase_2_quorum_of_holders(
        int phase1Size, int phase2Size, int reportsThatAreNotEnough)
    {
        var configuration = new Configuration(
            1, Acceptors.Three.Voters, QuorumSystem.Flexible(3, phase1Size, phase2Size));
        var reader = new RegisterReader(configuration);
        _acceptors.Append(new RegisterProposer(configuration), new Ballot(1, new NodeId(1), 1), "a", [0, 1, 2]);
        for (var place = 0; place < reportsThatAreNotEnough; place++)
        {
            Assert.Equal(ReadProgress.None, reader.Step(_acceptors.Report(place)));
        }
        Assert.Equal(ReadProgress.Known, reader.Step(_acceptors.Report(reportsThatAreNotEnough)));
    }

    [Checklist("17")]
    [Fact]
    public void Two_values_under_one_ballot_are_an_alarm()
    {
        var ballot = new Ballot(1, new NodeId(1), 1);
        _reader.Step(new Report(new NodeId(1), ballot, Value.FromText("a")));
        Assert.Throws<InvariantViolatedException>(
            () => _reader.Step(new Report(new NodeId(2), ballot, Value.FromText("b"))));
    }
}
