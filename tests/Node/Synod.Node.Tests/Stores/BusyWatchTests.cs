using Synod.Node.Stores.Registers;
using Synod.Paxos;

namespace Synod.Node.Tests.Stores;

public sealed class BusyWatchTests
{
    private readonly BusyWatch _watch = new();
    private Instant _now = new(1_000_000_000);

    [Fact]
    public void Long_turns_in_a_row_are_reported_once_a_minute() =>
        Assert.Equal(2, Reports(turns: 3000, millisecondsEach: 30));

    [Fact]
    public void A_few_short_turns_between_long_ones_do_not_prevent_the_report() => Assert.Equal(
        1, Enumerable.Range(0, 100).Sum(_ => Reports(1, millisecondsEach: 30) + Reports(3, millisecondsEach: 1)));

    [Fact]
    public void Short_turns_and_single_pauses_are_not_reported()
    {
        for (var round = 0; round < 5; round++)
        {
            Assert.Equal(0, Reports(turns: 1000, millisecondsEach: 2) + Reports(turns: 1, millisecondsEach: 9000));
        }
    }

    private int Reports(int turns, int millisecondsEach)
    {
        var reports = 0;
        for (var turn = 0; turn < turns; turn++)
        {
            var began = _now;
            _now += TimeSpan.FromMilliseconds(millisecondsEach);
            reports += _watch.Take(began, _now) ? 1 : 0;
        }
        return reports;
    }
}
