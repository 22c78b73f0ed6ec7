using Synod.Contracts;
using Synod.Hosting.Http;

namespace Synod.Hosting.Tests.Http;

public sealed class InlineBudgetTests
{
    private readonly InlineBudget _budget = new();

    [Theory]
    [InlineData(1)]
    [InlineData(19)]
    [InlineData(100)]
    public void Work_without_a_pause_spends_the_budget_and_then_the_others_get_their_time(int millisecondsEach)
    {
        var (now, each) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(millisecondsEach));
        while (!_budget.IsSpent(now))
        {
            Assert.True(now < ThreadPolicy.ParsingMax);
            _budget.Add(now, now += each);
        }
        now += ThreadPolicy.ParsingPeriod - ThreadPolicy.ParsingMax;
        Assert.True(_budget.IsSpent(now - TimeSpan.FromTicks(1)));
        Assert.False(_budget.IsSpent(now));
    }

    [Fact]
    public void Work_for_a_third_of_the_time_never_spends_it()
    {
        for (var at = 0; at < 1000; at += 3)
        {
            Assert.False(_budget.IsSpent(TimeSpan.FromMilliseconds(at)));
            _budget.Add(TimeSpan.FromMilliseconds(at), TimeSpan.FromMilliseconds(at + 1));
        }
    }
}
