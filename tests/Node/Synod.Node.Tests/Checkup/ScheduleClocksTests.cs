using Synod.Node.Checkup;

namespace Synod.Node.Tests.Checkup;

public sealed class ScheduleClocksTests
{
    /// <summary>Each digit is a clock. The right time is 5.</summary>
    [Theory]
    [InlineData("955", "999", "955")]
    [InlineData("95", "9", "95")]
    [InlineData("9", "995", "95")]
    [InlineData("1", "151", "15")]
    [InlineData("5", "99", "59")]
    [InlineData("5", "", "5")]
    public void Learners_on_one_machine_do_not_outvote_the_others(string voters, string learners, string counted) =>
        Assert.Equal(Clocks(counted), ClockRules.ForSchedules(Clocks(voters), Clocks(learners)));

    private static List<TimeSpan> Clocks(string hours) =>
        [.. hours.Select(static hour => TimeSpan.FromHours(hour - '0'))];
}
