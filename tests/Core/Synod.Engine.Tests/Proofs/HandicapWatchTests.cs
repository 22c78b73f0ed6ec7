using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Tests.Proofs;

public sealed class HandicapWatchTests
{
    [Fact]
    public void An_overload_is_confirmed_after_two_minutes_although_each_third_verdict_is_clean() =>
        Assert.Equal(120, SecondsUntilConfirmed(static second => second % 3 != 2));

    [Fact]
    public void A_burst_every_twenty_seconds_is_no_lasting_overload() =>
        Assert.Null(SecondsUntilConfirmed(static second => second % 20 < 5));

    /// <summary>It takes one verdict a second, for ten minutes.</summary>
    private static int? SecondsUntilConfirmed(Func<int, bool> isOverloaded)
    {
        var watch = new HandicapWatch();
        for (var second = 0; second < 600; second++)
        {
            var verdict = new MemberVerdict([], [], []) { AskedAt = new Instant(1) + TimeSpan.FromSeconds(second) };
            watch.Take(verdict, isOverloaded(second) ? Handicap.Overload : Handicap.None, areOthersWide: true);
            if (watch.IsConfirmed(HandicapWatch.ConfirmedAfter))
            {
                return second;
            }
        }
        return null;
    }
}
