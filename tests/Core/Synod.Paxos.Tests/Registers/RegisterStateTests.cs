using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public sealed class RegisterStateTests
{
    private static readonly NodeId Self = new(1);
    private static readonly Ballot Low = new(1, new NodeId(2), 1);
    private static readonly Ballot Middle = new(2, new NodeId(2), 1);
    private static readonly Ballot High = new(3, new NodeId(3), 1);
    private static readonly Value Red = Value.FromText("red");
    private static readonly Value Blue = Value.FromText("blue");

    private RegisterState _state;

    [Fact]
    public void A_promise_reports_what_was_accepted_and_an_empty_register_reports_nothing()
    {
        Assert.Equal(new Reply(ReplyKind.Promise, Self, Low, Ballot.None, Ballot.None, null), Step(new Prepare(Low)));
        Step(new Accept(Low, Red, Ballot.None));
        Assert.Equal(new Reply(ReplyKind.Promise, Self, High, Ballot.None, Low, Red), Step(new Prepare(High)));
    }

    [Checklist("8")]
    [Fact]
    public void A_lower_ballot_is_refused_with_the_promise_and_changes_nothing()
    {
        Step(new Prepare(High));
        var before = _state;
        var refusal = new Reply(ReplyKind.Nack, Self, Low, High, Ballot.None, null);
        Assert.Equal(refusal, Step(new Prepare(Low)));
        Assert.Equal(refusal, Step(new Accept(Low, Red, Ballot.None)));
        Assert.Equal(before, _state);
    }

    [Checklist("7")]
    [Fact]
    public void A_repeated_request_gets_the_same_answer_and_changes_nothing()
    {
        var (prepare, accept) = (new Prepare(Low), new Accept(Low, Red, Middle));
        var promise = Step(prepare);
        var promised = _state;
        Assert.Equal((promise, promised), (Step(prepare), _state));
        var accepted = Step(accept);
        var after = _state;
        Assert.Equal((accepted, after), (Step(accept), _state));
        // That the value was accepted stays true after a higher promise.
        Step(new Prepare(High));
        Assert.Equal((accepted, High), (Step(accept), _state.Promised));
    }

    [Checklist("8", "P4")]
    [Fact]
    public void An_accept_without_a_promise_is_also_a_promise()
    {
        Step(new Accept(Middle, Red, Ballot.None));
        Assert.Equal(new RegisterState(Middle, Middle, Red), _state);
        Assert.Equal(ReplyKind.Nack, Step(new Accept(Low, Blue, Ballot.None)).Kind);
    }

    [Checklist("5")]
    [Fact]
    public void An_accept_also_promises_the_next_ballot()
    {
        Step(new Accept(Low, Red, High));
        Assert.Equal(new RegisterState(High, Low, Red), _state);
        Assert.Equal(ReplyKind.Nack, Step(new Prepare(Middle)).Kind);
        Assert.Equal(ReplyKind.Accepted, Step(new Accept(High, Blue, Ballot.None)).Kind);
    }

    [Fact]
    public void A_next_ballot_that_is_lower_does_not_lower_the_promise()
    {
        Step(new Accept(High, Red, Low));
        Assert.Equal(High, _state.Promised);
    }

    [Checklist("9")]
    [Fact]
    public void A_second_value_under_an_accepted_ballot_is_an_alarm()
    {
        Step(new Accept(Low, Red, Ballot.None));
        Assert.Throws<InvariantViolatedException>(() => _state.Step(Self, new Accept(Low, Blue, Ballot.None), out _));
    }

    [Checklist("8", "20")]
    [Fact]
    public void A_state_is_read_as_it_was_written_and_one_with_a_lowered_promise_is_refused()
    {
        Assert.Equal(default, WriteAndRead(default));
        Assert.Equal(new RegisterState(High, Ballot.None, null), WriteAndRead(new(High, Ballot.None, null)));
        // An empty value is a value.
        var empty = new RegisterState(High, Low, new Value(default));
        Assert.Equal(empty, WriteAndRead(empty));
        Assert.Throws<InvariantViolatedException>(() => WriteAndRead(new(Low, High, Red)));
    }

    private static RegisterState WriteAndRead(RegisterState state)
    {
        var writer = new StateWriter();
        state.Write(writer);
        var reader = new StateReader(writer.Written.ToArray());
        var read = RegisterState.Read(ref reader);
        Assert.True(reader.IsAtEnd);
        return read;
    }

    private Reply Step(Prepare prepare) => _state.Step(Self, prepare, out _state);

    private Reply Step(Accept accept) => _state.Step(Self, accept, out _state);
}
