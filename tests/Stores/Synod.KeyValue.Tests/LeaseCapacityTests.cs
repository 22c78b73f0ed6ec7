using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Tests;

public sealed class LeaseCapacityTests
{
    /// <summary>No replica could read a snapshot with one more.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_full_store_grants_no_further_lease()
    {
        var store = new TestStore();
        for (var id = 1; id <= LeaseLimits.LeasesMax; id++)
        {
            store.RunUnwatched(new Grant(id, 10).ToCommand());
        }

        Assert.Equal(StoreError.TooManyLeases, Assert.IsType<ErrorOutcome>(store.Run(new Grant(-1, 10))).Error);
        Assert.Equal(LeaseLimits.LeasesMax, store.Store.LeaseCount);
    }

    [Fact]
    public void Ended_leases_leave_their_memory_to_later_ones()
    {
        var table = new LeaseTable(new VersionTable());
        GrantAndEnd(1);
        var bytes = table.AllocatedBytes;

        for (var id = 2; id < 2000; id++)
        {
            GrantAndEnd(id);
        }

        Assert.Equal(bytes, table.AllocatedBytes);

        void GrantAndEnd(long id)
        {
            table.Add(id, 10, Slot.Zero);
            table.Add(-id, 10, Slot.Zero);
            table.Remove(table.Find(id));
            table.Remove(table.Find(-id));
        }
    }
}
