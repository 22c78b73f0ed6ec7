using Synod.Hosting.Threads;

namespace Synod.Hosting.Tests.Threads;

public sealed class SharedTicksTests
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly SharedTicks _ticks = new(new MonotonicClock());

    [Fact]
    public async Task A_check_is_repeated_until_it_is_met()
    {
        var looks = 0;
        await _ticks.PollAsync(Often, () => ++looks == 3, default).WaitAsync(Patience);
        Assert.Equal(3, looks);
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_the_interval()
    {
        using var stop = new CancellationTokenSource();
        var polling = _ticks.PollAsync(TimeSpan.FromDays(1), static () => false, stop.Token);
        await _ticks.PollAsync(Often, static () => true, default).WaitAsync(Patience);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => polling.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_stop_waits_for_a_running_check()
    {
        using var stop = new CancellationTokenSource();
        using var mayReturn = new ManualResetEventSlim();
        var runs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var polling = _ticks.PollAsync(Often, Look, stop.Token);
        await runs.Task.WaitAsync(Patience);
        await stop.CancelAsync();
        Assert.False(polling.IsCompleted);
        mayReturn.Set();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => polling.WaitAsync(Patience));

        bool Look()
        {
            runs.SetResult();
            mayReturn.Wait(Patience);
            return false;
        }
    }

    [Fact]
    public async Task A_failing_check_ends_only_itself()
    {
        var failing = _ticks.PollAsync(Often, static () => throw new IOException(), default);
        var other = _ticks.PollAsync(Often, () => failing.IsCompleted, default);
        await Assert.ThrowsAsync<IOException>(() => failing.WaitAsync(Patience));
        await other.WaitAsync(Patience);
    }

    [Fact]
    public async Task The_thread_ends_with_the_last_check_and_a_later_check_gets_a_new_one()
    {
        Thread? first = null;
        await _ticks.PollAsync(Often, Look, default).WaitAsync(Patience);
        Assert.True(first!.Join(Patience));
        await _ticks.PollAsync(Often, static () => true, default).WaitAsync(Patience);

        bool Look()
        {
            first = Thread.CurrentThread;
            return true;
        }
    }
}
