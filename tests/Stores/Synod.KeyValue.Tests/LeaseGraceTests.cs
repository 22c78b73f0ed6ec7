using Synod.KeyValue.Leases;

namespace Synod.KeyValue.Tests;

public sealed class LeaseGraceTests
{
    [Fact]
    public void A_lease_whose_record_was_cleared_long_ago_gets_its_whole_grace()
    {
        var store = new TestStore();
        var schedule = store.Store.LeaseSchedule;
        store.Run(new Lead(1));
        store.Run(new Grant(7, 10));
        store.Run(new Checkpoint(1, 0, 7));
        schedule.Advance(60_000_000);

        store.Run(new Lead(2));
        schedule.Restart();
        schedule.RecordSoon(all: true);
        schedule.TakeDue([], []);
        schedule.Advance(5_000_000);

        Assert.Equal(LeaseState.Alive, schedule.Renew(7).State);
    }
}
