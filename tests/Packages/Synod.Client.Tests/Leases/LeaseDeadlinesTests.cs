using Synod.Primitives.Leases;

namespace Synod.Client.Tests.Leases;

public sealed class LeaseDeadlinesTests
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromHours(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(0, 61)] // The machine has slept.
    [InlineData(61, -5)] // The wall clock was set back.
    public async Task A_lease_ends_when_either_clock_has_passed_its_time(int monotonicMinutes, int wallMinutes)
    {
        var clocks = new Clocks();
        using CancellationTokenSource lease = new(), longer = new(), first = new();
        LeaseDeadlines.CancelAfter(lease, TimeToLive, new LeaseStart(clocks));
        LeaseDeadlines.CancelAfter(longer, 2 * TimeToLive, new LeaseStart(clocks));
        LeaseDeadlines.CancelAfter(first, TimeSpan.FromMilliseconds(1), LeaseStart.Now);
        await EndOfAsync(first);
        Assert.False(lease.IsCancellationRequested);

        (clocks.MonotonicMinutes, clocks.WallMinutes) = (monotonicMinutes, wallMinutes);

        await EndOfAsync(lease);
        Assert.False(longer.IsCancellationRequested);
        await longer.CancelAsync();
    }

    [Fact]
    public void An_answer_from_before_the_sleep_extends_no_lease()
    {
        var clocks = new Clocks();
        var sent = new LeaseStart(clocks);
        clocks.WallMinutes = 61;
        using var lease = new CancellationTokenSource();

        LeaseDeadlines.CancelAfter(lease, TimeToLive, sent);

        Assert.True(lease.IsCancellationRequested);
    }

    private static Task<TaskCanceledException> EndOfAsync(CancellationTokenSource lease) =>
        Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(WaitMax, lease.Token));

    private sealed class Clocks : TimeProvider
    {
        public int MonotonicMinutes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public int WallMinutes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => MonotonicMinutes * 60L;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddMinutes(WallMinutes);
    }
}
