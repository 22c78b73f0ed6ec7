using Synod.KeyValue.Outcomes;

namespace Synod.KeyValue.Tests;

/// <summary>An outcome above this member's limit: the answer is missing, but the effect is the same.</summary>
public class OutcomeLimitTests
{
    private readonly TestStore _store = new();
    private readonly TestStore _unlimited = new();

    [Fact]
    public void A_write_whose_answer_is_too_large_has_the_same_effect_as_on_other_members()
    {
        foreach (var store in (TestStore[])[_store, _unlimited])
        {
            store.Run(new Put("a", new string('x', 1000)));
            store.Run(new Put("b", new string('y', 1000)));
        }
        _store.Store.OutcomeBytesMax = 1500;
        Operation[] writes =
        [
            new Txn([], [new Get("a"), new Get("b"), new Put("c", "1")], []),
            new Txn([], [new Get("a", "z"), new Delete("c")], []),
            new Delete("a", "z", Prev: true),
        ];
        foreach (var write in writes)
        {
            Assert.StartsWith("error DoneWithoutAnswer", _store.Answer(write), StringComparison.Ordinal);
            Assert.DoesNotContain("error", _unlimited.Answer(write), StringComparison.Ordinal);
            Assert.Equal(_unlimited.Store.EffectSum, _store.Store.EffectSum);
        }
        Assert.Equal(0, _store.Store.KeyCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_names_long_values_instead_of_copying_all_for_a_caller_that_can_read_them(bool writes)
    {
        _store.Run(new Put("a", new string('x', 1 << 20)));
        var gets = Enumerable.Repeat<Operation>(new Get("a"), 100);
        var command = new Txn([], [.. writes ? gets.Prepend(new Put("b", "1")) : gets], []).ToCommand();
        _store.Store.DefersNextRanges = true;
        var before = GC.GetAllocatedBytesForCurrentThread();
        var outcome = writes ? _store.Store.Apply(new(100), command, true) : _store.Store.ReadTransaction(command);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
        var named = Assert.IsType<TxnOutcome>(Assert.IsType<ErrorOutcome>(outcome).Uncopied);
        Assert.Equal(100, named.Responses.Count(static response => response.Versions is not null));
    }

    [Fact]
    public void The_limit_applies_to_each_outcome_separately()
    {
        _store.Run(new Put("a", new string('x', 1000)));
        _store.Store.OutcomeBytesMax = 1500;
        var one = new Txn([], [new Get("a")], []).ToCommand();
        var two = new Txn([], [new Get("a"), new Get("a")], []).ToCommand();
        for (var round = 0; round < 3; round++)
        {
            Assert.IsType<TxnOutcome>(_store.Store.ReadTransaction(one));
            var refused = Assert.IsType<ErrorOutcome>(_store.Store.ReadTransaction(two));
            Assert.Equal(StoreError.AnswerTooLarge, refused.Error);
        }
    }
}
