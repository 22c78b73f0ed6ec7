namespace Synod.KeyValue.Tests;

/// <summary>The store compared with <see cref="ReferenceStore"/> on random commands and reads.</summary>
public class ReferenceStoreTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(8, 60, 400)]
    [InlineData(40, 40, 500)]
    [InlineData(300, 8, 700)]
    [InlineData(3000, 2, 1500)]
    public void Every_answer_equals_that_of_the_reference_store(int keyCount, int seeds, int commands)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            var operations = new RandomOperations((seed * 7919) + keyCount, keyCount);
            var store = new TestStore();
            var reference = new ReferenceStore();
            for (var step = 0; step < commands; step++)
            {
                var operation = operations.Next();
                Same(seed, step, operation, reference.Answer(operation), store.Answer(operation));
                operations.RevisionNow = store.Store.CurrentRevision;
                Assert.Equal(reference.Revision, store.Store.CurrentRevision);
                Assert.Equal(reference.Compacted, store.Store.CompactedRevision);
                var get = operations.Get();
                Same(seed, step, get, reference.Read(get), store.Read(get));
                if (step % 16 == 0)
                {
                    Assert.Equal(reference.Leases(), store.Leases());
                    CompareHistories(seed, step, operations.Revision(), reference, store);
                }
            }
        }
    }

    [Fact]
    public void The_effect_sum_does_not_depend_on_whether_an_outcome_is_wanted()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var operations = new RandomOperations(seed, 50);
            var one = new TestStore();
            var other = new TestStore();
            for (var step = 0; step < 300; step++)
            {
                var command = operations.Next().ToCommand();
                one.Run(command);
                other.RunUnwatched(command);
                Assert.Equal(one.Store.EffectSum, other.Store.EffectSum);
                operations.RevisionNow = one.Store.CurrentRevision;
            }
            Assert.Equal(one.Keys(), other.Keys());
        }
    }

    private static void CompareHistories(int seed, int step, long from, ReferenceStore reference, TestStore store)
    {
        // An event at the compacted revision can lack its previous version, so the comparison starts one revision
        // later.
        from = from == reference.Compacted ? from + 1 : from;
        Same(seed, step, new CompactAt(from), reference.Events(from), store.Events(from));
    }

    private static void Same(int seed, int step, Operation operation, string expected, string actual)
    {
        if (expected != actual)
        {
            Assert.Fail($"seed {seed} step {step}: {operation}\n reference: {expected}\n store: {actual}");
        }
    }
}
