namespace Synod.Paxos.Tests;

public class InstantTests
{
    [Fact]
    public void A_sum_beyond_the_range_is_the_end_of_the_range()
    {
        var now = new Instant(1_000_000_000);
        Assert.Equal(new Instant(3_000_000_000), now + TimeSpan.FromSeconds(2));
        Assert.Equal(new Instant(-1_000_000_000), now + TimeSpan.FromSeconds(-2));
        foreach (var years in new[] { 292, 293, 600, 1_200, 20_000 })
        {
            var span = TimeSpan.FromDays(years * 366.0);
            Assert.Equal(Instant.Never, now + span);
            Assert.Equal(new Instant(long.MinValue), new Instant(-1_000_000_000) + -span);
        }
    }
}
