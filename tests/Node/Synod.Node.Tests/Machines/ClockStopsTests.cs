using Synod.Node.Machines;

namespace Synod.Node.Tests.Machines;

public sealed class ClockStopsTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(-60_000)]
    public void A_suspension_is_noticed_once_also_after_the_wall_clock_was_set_back(int setBy)
    {
        var time = new Clocks();
        var stops = new ClockStops(time);
        Assert.False(stops.HasStopped());
        time.Lead += setBy;
        Assert.False(stops.HasStopped());
        time.Lead += 100;
        Assert.True(stops.HasStopped());
        Assert.False(stops.HasStopped());
    }

    [Fact]
    public void A_delay_between_the_readings_is_no_stop()
    {
        var time = new Clocks();
        var stops = new ClockStops(time);
        foreach (var delay in (int[])[0, 50, 0, 50])
        {
            time.Delay = delay;
            Assert.False(stops.HasStopped());
        }
    }

    /// <summary>All times are milliseconds.</summary>
    private sealed class Clocks : TimeProvider
    {
        private long _now;

        public long Lead { get; set; }

        public long Delay { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _now += Delay;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddMilliseconds(GetTimestamp() + Lead);
    }
}
