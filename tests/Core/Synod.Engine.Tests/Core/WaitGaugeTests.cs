using Synod.Engine.Core;
using Synod.Paxos;

namespace Synod.Engine.Tests;

public sealed class WaitGaugeTests
{
    private readonly WaitGauge _gauge = new(stepMax: TimeSpan.FromMilliseconds(200));
    private Instant _now = new(1_000_000_000);

    [Fact]
    public void A_pause_of_the_whole_process_counts_as_one_step()
    {
        Sample(100, done: 0, asked: 1);
        Sample(60_000, done: 0, asked: 1);
        Assert.Equal(200, _gauge.Wait.TotalMilliseconds);
    }

    [Fact]
    public void The_wait_holds_while_a_backlog_lasts_and_ends_with_it()
    {
        Sample(100, done: 0, asked: 1);
        Sample(100, done: 0, asked: 5);
        Sample(100, done: 0, asked: 9);
        Assert.Equal(200, Sample(100, done: 1, asked: 9)?.TotalMilliseconds);
        Assert.Null(Sample(100, done: 8, asked: 9));
        Assert.Equal(200, _gauge.Wait.TotalMilliseconds);
        Sample(100, done: 9, asked: 9);
        Assert.Equal(TimeSpan.Zero, _gauge.Wait);
    }

    [Fact]
    public void Work_that_keeps_up_never_waits_although_some_is_always_open()
    {
        for (var number = 1UL; number < 50; number++)
        {
            Assert.Equal(TimeSpan.Zero, Sample(100, done: number, asked: number + 1));
            Assert.Equal(TimeSpan.Zero, _gauge.Wait);
        }
    }

    private TimeSpan? Sample(int afterMilliseconds, ulong done, ulong asked) =>
        _gauge.Sample(_now += TimeSpan.FromMilliseconds(afterMilliseconds), done, asked);
}
