namespace Synod.KeyValue.Tests;

/// <summary>The estimate of the bytes that a compaction would free.</summary>
public class HistoryBytesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void History_bytes_are_known_after_a_snapshot_too_and_are_zero_after_compaction(int seed)
    {
        var store = new TestStore();
        var operations = new RandomOperations(seed, keyCount: 12);
        for (var step = 0; step < 3000; step++)
        {
            store.Run(operations.Next());
            operations.RevisionNow = store.Store.CurrentRevision;
            if (step % 500 == 499)
            {
                ReclaimAll(store.Store);
                var copy = SnapshotTests.Install(store.Store.OpenCursor(), 1 << 20, () => { });
                // The store keeps a deletion before the compacted revision until the later put is compacted. A snapshot
                // omits it.
                Assert.InRange(copy.HistoryBytes, 0, store.Store.HistoryBytes);
                AssertNoneIsLeft(new TestStore(copy));
            }
        }
        AssertNoneIsLeft(store);
    }

    private static void AssertNoneIsLeft(TestStore store)
    {
        store.Run(new Put($"new at {store.Store.CurrentRevision}", "v"));
        store.Run(new CompactAt(store.Store.CurrentRevision));
        Assert.True(store.Store.HasWaste);
        ReclaimAll(store.Store);
        Assert.False(store.Store.HasWaste);
        Assert.Equal(0, store.Store.HistoryBytes);
    }

    [Fact]
    public void Overwritten_values_count_as_history_and_present_ones_do_not()
    {
        var store = new TestStore();
        store.Run(new Put("a", new string('x', 5000)));
        Assert.Equal(0, store.Store.HistoryBytes);
        store.Run(new Put("a", "y"));
        Assert.InRange(store.Store.HistoryBytes, 5000, 5200);
        store.Run(new Delete("a"));
        Assert.InRange(store.Store.HistoryBytes, 5000, 5400);
    }

    private static void ReclaimAll(OrderedStore store)
    {
        while (store.Reclaim(1000))
        {
            // In steps, as a node does it.
        }
    }
}
