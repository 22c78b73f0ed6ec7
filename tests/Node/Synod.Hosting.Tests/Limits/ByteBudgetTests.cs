using Synod.Hosting.Limits;
using Synod.Node.Limits;

namespace Synod.Hosting.Tests.Limits;

public sealed class ByteBudgetTests
{
    [Fact]
    public async Task A_budget_can_try_force_and_wait()
    {
        var budget = new ByteBudget(100);
        Assert.True(budget.TryTake(100));
        Assert.False(budget.TryTake(1));
        Assert.Equal(150, budget.Take(50));

        var waiting = budget.WaitAsync(default);
        budget.Return(49);
        Assert.False(waiting.IsCompleted);
        budget.Return(1);
        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void A_budget_follows_its_share_and_reports_to_it()
    {
        var ledger = new MemoryLedger(1000);
        var share = ledger.Claim("first", "answers", 1000, 0);
        var budget = new ByteBudget(share);
        Assert.True(budget.TryTake(600));

        ledger.Claim("second", "answers", 1000, 0);
        ledger.Claim("third", "answers", 1000, 0);
        Assert.Equal((true, 333, 600), (budget.IsFull, budget.BytesMax, share.Used!()));
    }

    [Fact]
    public async Task No_waiter_is_lost_when_bytes_are_returned_at_the_same_time()
    {
        var budget = new ByteBudget(0);
        for (var i = 0; i < 20_000; i++)
        {
            budget.Take(1);
            var returned = Task.Run(() => budget.Return(1));
            await budget.WaitAsync(default).WaitAsync(TimeSpan.FromMinutes(1));
            await returned;
        }
    }
}
