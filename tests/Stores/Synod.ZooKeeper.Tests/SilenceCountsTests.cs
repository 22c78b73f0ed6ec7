using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper.Tests;

/// <summary>A count that is too high ends a session early, and one that is too low keeps its locks.</summary>
public sealed class SilenceCountsTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly Session s_heard = new(1, [], 4000, 1);
    private static readonly Session s_silent = new(2, [], 4000, 2) { IsSilent = true };

    private readonly SilenceCounts _counts = new() { Now = s_second * 100 };

    [Fact]
    public void A_new_keeper_counts_a_silent_session_from_half_its_time_and_keeps_known_counts()
    {
        Assert.False(_counts.IsComplete);
        _counts.Begin([s_heard, s_silent]);
        _counts.Now += s_second;

        _counts.Begin([s_heard, s_silent]);

        Assert.True(_counts.IsComplete);
        Assert.Equal((s_second, (s_silent.Life / 2) + s_second), (_counts.Of(1), _counts.Of(2)));
    }

    [Fact]
    public void A_keeper_that_renews_without_verdicts_ends_all_counts()
    {
        _counts.Raise(1, s_second);

        _counts.Begin(null);

        Assert.Null(_counts.Of(1));
    }

    [Fact]
    public void A_record_never_lowers_a_count()
    {
        _counts.Raise(1, s_second);
        _counts.Raise(1, s_second * 3);
        _counts.Raise(1, s_second * 2);

        Assert.Equal(s_second * 3, _counts.Of(1));
    }

    [Fact]
    public void After_lost_commands_a_silent_session_is_counted_from_zero()
    {
        _counts.Raise(2, s_second * 3);

        _counts.Restart([s_heard, s_silent]);

        Assert.Equal((null, TimeSpan.Zero), (_counts.Of(1), _counts.Of(2)));
    }

    [Fact]
    public void Replicas_notice_a_difference_in_any_field_of_a_session()
    {
        Session[] sessions =
        [
            s_heard, s_heard with { Id = 9 }, s_heard with { Password = [1] }, s_heard with { Timeout = 9 },
            s_heard with { Attachment = 9 }, s_heard with { Sequence = 9 }, s_heard with { IsSilent = true },
        ];

        Assert.Distinct(sessions.Select(static session => session.Sum));
    }
}
