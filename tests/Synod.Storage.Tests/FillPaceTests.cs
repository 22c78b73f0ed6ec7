using Synod.Storage.Disks;

namespace Synod.Storage.Tests;

public sealed class FillPaceTests
{
    private const long SegmentBytes = 64 << 20;

    [Fact]
    public void A_journal_that_is_idle_or_waits_for_the_segment_gets_it_at_full_speed() =>
        Assert.Equal(FillPace.LargeStepBytes, FillPace.NextStep(SegmentBytes / 2, 1, FillPace.PauseMax, TimeSpan.Zero));

    [Fact]
    public void Zeros_that_are_ahead_of_a_busy_journal_pause_for_a_limited_time()
    {
        Assert.Equal(0, FillPace.NextStep(SegmentBytes / 2, 1, TimeSpan.Zero, TimeSpan.Zero));
        Assert.Equal(FillPace.SmallStepBytes, FillPace.NextStep(SegmentBytes / 2, 1, TimeSpan.Zero, FillPace.PauseMax));
    }

    [Theory]
    [InlineData(4 << 10, FillPace.SmallStepBytes)]
    [InlineData(64 << 10, FillPace.SmallStepBytes)]
    [InlineData(4 << 20, FillPace.LargeStepBytes)]
    public void The_segment_is_ready_before_a_busy_journal_has_written_half_as_much(int writeBytes, int largestStep)
    {
        var (filled, written, largest) = (0L, 0L, 0);
        while (filled < SegmentBytes)
        {
            var step = FillPace.NextStep(filled, written, TimeSpan.Zero, TimeSpan.Zero);
            filled += step;
            written += step == 0 ? writeBytes : 0;
            largest = Math.Max(largest, step);
        }
        Assert.InRange(written, SegmentBytes / 3, (SegmentBytes / 2) - 1);
        Assert.Equal(largestStep, largest);
    }
}
