namespace Synod.KeyValue.Tests;

/// <summary>
/// Repeated deletions of an interval. Deleted keys stay in the index until compaction, but are not visited again.
/// </summary>
public class RepeatedDeletionTests
{
    [Fact]
    public void Each_deletion_of_a_transaction_finds_exactly_the_keys_put_since_the_one_before()
    {
        var store = new TestStore();
        for (var i = 0; i < 1000; i++)
        {
            store.Run(new Put($"k{i:d4}", "v"));
        }
        for (var round = 0; round < 20; round++)
        {
            var key = $"k{round * 47:d4}";
            store.Run(new Put(key, "again"));
            var expected = round == 0 ? 1000 : 1;
            Assert.StartsWith($"txn True (deleted {expected} ", store.Answer(
                new Txn(new Delete("k", "l"), new Delete("k", "l"), new Delete("\0", "\0"))), StringComparison.Ordinal);
            Assert.Equal(0, store.Store.KeyCount);
        }
    }
}
