using Synod.Hosting.Serving;

namespace Synod.Hosting.Tests.Serving;

public sealed class StallRuleTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private bool _blocksOthers = true;

    [Theory]
    [InlineData(0, 10)]
    [InlineData(1, 10)]
    [InlineData(StallRule.ProgressBytesMin / 11, 10)]
    [InlineData(StallRule.ProgressBytesMin / 8, 120)]
    public void Progress_keeps_scarce_memory_until_the_limit_of_the_transfer(int bytesPerSecond, int seconds)
    {
        var rule = new StallRule(() => _blocksOthers) { TransferMax = 120 * Second };
        Assert.Equal(seconds, SecondsUntilBroken(rule, bytesPerSecond));
        rule.Restart();
        Assert.False(rule.IsBroken);
    }

    [Fact]
    public void A_stalled_client_stays_longer_while_no_other_one_needs_its_memory()
    {
        _blocksOthers = false;
        Assert.Equal(30, SecondsUntilBroken(new StallRule(() => _blocksOthers) { StalledMax = 30 * Second }, 0));
    }

    [Fact]
    public async Task A_pause_of_the_process_counts_as_one_check()
    {
        var (rule, transfer, time) = (new StallRule(() => true), new TaskCompletionSource(), new PausedTime());
        var waiting = rule.TryWaitAsync(transfer.Task, time);
        time.Seconds = 1000;
        transfer.SetResult();
        Assert.True(await waiting);
        Assert.Equal(Second, rule.Stalled);
    }

    private static int SecondsUntilBroken(StallRule rule, int bytesPerSecond) => Enumerable.Range(1, 1000).First(_ =>
    {
        rule.Moved(bytesPerSecond);
        rule.Waited(Second);
        return rule.IsBroken;
    });

    /// <summary>A clock whose timers never fire.</summary>
    private sealed class PausedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
