using Synod.Paxos.Transactions;

namespace Synod.Paxos.Tests.Registers;

/// <summary>Unfinished transactions must not make their primary register grow without a limit.</summary>
public sealed class CommitRecordLimitTests
{
    private TransactionState _state;

    [Theory]
    [InlineData(TransactionState.RecordsMax, 1)]
    [InlineData(3, TransactionState.RecordBytesMax / 2)]
    public void A_register_with_too_many_records_takes_no_intent_until_one_is_forgotten(int records, int bytesEach)
    {
        for (var round = 1; round <= records; round++)
        {
            Assert.Equal(StepAnswer.Done, Step(StepKind.Lock, round));
            Assert.Equal(StepAnswer.Done, Step(StepKind.Commit, round, new Value(new byte[bytesEach])));
        }

        Assert.Equal((StepAnswer.Busy, Id(1)), (Step(StepKind.Lock, 99), _state.Obstacle?.Transaction));
        Step(StepKind.Forget, 1);

        Assert.Equal((null, bytesEach), (_state.KeysOf(Id(1)), _state.KeysOf(Id(2))?.Length));
        Assert.Equal(StepAnswer.Done, Step(StepKind.Lock, 99));
    }

    private static Ballot Id(int round) => new((ulong)round, new NodeId(1), 1);

    private StepAnswer Step(StepKind kind, int round, Value? data = null)
    {
        var answer = _state.Step(new TransactionStep(kind, Id(round), Data: data), out var next, out _);
        _state = next;
        return answer;
    }
}
