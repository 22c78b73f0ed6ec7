using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;

namespace Synod.KeyValue.Tests;

/// <summary>
/// Many leases. These tests do not run in parallel with <see cref="MemoryTests"/>, whose allocation counts they would
/// disturb.
/// </summary>
[Collection(nameof(MemoryTests))]
public class LeaseLoadTests
{
    private readonly TestStore _store = new();

    [Fact]
    [Trait("Category", "Slow")]
    public void A_hundred_thousand_leases_are_renewed_and_expire_with_few_arrays()
    {
        const int Count = 100_000;
        for (var id = 1; id <= Count; id++)
        {
            _store.Run(new Grant(id * 7919L, 10 + (id % 50)));
            _store.Run(new Put($"key/{id}", "", id * 7919L));
        }
        var schedule = _store.Store.LeaseSchedule;
        schedule.Advance(9_000_000);
        for (var id = 1; id <= Count; id += 2)
        {
            Assert.Equal(LeaseState.Alive, schedule.Renew(id * 7919L).State);
        }
        Assert.Equal(Count, _store.Store.LeaseCount);
        Assert.InRange(_store.Store.Size.Arrays, 1, 2000);
        _store.Run(new Lead(1));
        var ended = 0;
        for (var second = 0; second <= 75; second++)
        {
            schedule.Advance(1_000_000);
            while (schedule.NextDue <= schedule.Now)
            {
                var due = new List<long>();
                schedule.TakeDue(due, []);
                ended += ((LeaseUpkeepOutcome)_store.Run(new Expire(1, [.. due]))).Ended;
            }
        }
        Assert.Equal(Count, ended);
        Assert.Equal(0, _store.Store.KeyCount);
    }
}
