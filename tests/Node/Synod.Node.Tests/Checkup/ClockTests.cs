using Synod.Node.Checkup;

namespace Synod.Node.Tests.Checkup;

public sealed class ClockTests
{
    /// <summary>The receiver's wall clock showed this at its start.</summary>
    private static readonly TimeSpan Origin = TimeSpan.FromDays(20_000);

    [Theory]
    [InlineData(0, 0.001, 0.001, 0)]
    [InlineData(0, 5, 0.001, 0)]
    [InlineData(0, 0.001, 5, 0)]
    [InlineData(3600, 0.04, 0.04, 3599.96)]
    [InlineData(-3600, 0.04, 0.04, -3599.96)]
    [InlineData(1.5, 0.001, 2, 0)]
    public void Only_a_difference_that_the_delay_cannot_explain_counts(
        double ahead, double there, double back, double counted) =>
        Assert.Equal(counted, Estimate(ahead, there, back, before: 0), precision: 3);

    [Fact]
    public void A_late_report_keeps_the_estimate_and_a_quick_one_corrects_it()
    {
        Assert.Equal(1.5, Estimate(1.5, there: 0.001, back: 4, before: 1.5), precision: 3);
        Assert.Equal(0, Estimate(0, there: 0.001, back: 0.001, before: 1.5), precision: 2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(101)]
    public void A_reading_without_a_possible_echo_gives_no_estimate(int echo) =>
        Assert.Null(new ClockReading(Origin, Seconds(1), Seconds(echo), default).OriginAfter(Seconds(100), Origin));

    [Theory]
    [InlineData("n3", 0.0, 0.0, 3600.0)]
    [InlineData("n1", 0.0, -3600.0, -3600.0)]
    [InlineData("n2", 0.0, -1.2, 0.1, 0.0)]
    [InlineData("n2", 0.0, 5.0)]
    [InlineData("n2 n3", 0.0, 5.0, -5.0)]
    [InlineData("", 0.0, 0.9, 0.1)]
    public void The_clock_that_differs_from_the_median_is_named(string named, params double[] offsets)
    {
        var members = offsets.Select(
            static (offset, i) => new CheckedMember($"n{i + 1}", null) { ClockOffset = Seconds(offset) });
        Assert.Equal(named, string.Join(' ', CheckRules.Warnings([.. members]).Select(static each => each.Member)));
    }

    [Fact]
    public void Of_only_two_clocks_both_are_named() => Assert.StartsWith(
        "n2: its clock is 5.0 s behind the clock of n1.",
        Assert.Single(CheckRules.Warnings(
        [
            new("n1", null) { ClockOffset = TimeSpan.Zero }, new("n2", null) { ClockOffset = Seconds(-5) },
            new("n3", null),
        ])).Text,
        StringComparison.Ordinal);

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    /// <summary>The receiver has sent a report at 100 s, and the sender has held its echo for 2 s.</summary>
    private static double Estimate(double ahead, double there, double back, double before)
    {
        var sentAt = Seconds(100 + there + 2);
        var reading = new ClockReading(Origin + sentAt + Seconds(ahead), Seconds(7), Seconds(100), Seconds(2));
        return (reading.OriginAfter(sentAt + Seconds(back), Origin + Seconds(before))!.Value - Origin).TotalSeconds;
    }
}
