using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Tests.Proofs;

public sealed class ProbeTests
{
    private readonly List<TaskCompletionSource<bool>> _attempts = [];
    private Instant _now;

    [Fact]
    public void A_success_answers_the_questions_of_one_second()
    {
        var probe = new Probe(Attempt);
        Ask(probe, milliseconds: 10);
        _attempts[0].SetResult(true);

        Ask(probe, 900);
        Assert.True(probe.IsProved);
        Assert.Single(_attempts);

        Ask(probe, 200);
        Assert.Equal(2, _attempts.Count);
        Assert.True(probe.DelaysAnswer(_now));
    }

    [Fact]
    public void A_late_success_proves_nothing()
    {
        var probe = new Probe(Attempt);
        Ask(probe, 2100);
        _attempts[0].SetResult(true);

        Ask(probe, 10);
        Assert.False(probe.IsProved);

        _attempts[1].SetResult(true);
        Ask(probe, 10);
        Assert.True(probe.IsProved);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(2, 3)]
    [InlineData(4, 2)]
    public void A_step_that_hangs_is_repeated_only_when_it_must_be_lost(int? seconds, int attempts)
    {
        var probe = new Probe(Attempt) { LostAfter = seconds is { } time ? () => TimeSpan.FromSeconds(time) : null };

        Ask(probe, 5000);

        Assert.Equal(attempts, _attempts.Count);
        Assert.False(probe.IsProved);
        Assert.False(probe.DelaysAnswer(_now));
    }

    [Fact]
    public void A_quick_failure_is_repeated_within_the_same_question()
    {
        var probe = new Probe(Attempt);
        Ask(probe, 10);
        _attempts[0].SetResult(false);

        Ask(probe, 300);

        Assert.Equal(2, _attempts.Count);
        Assert.True(probe.DelaysAnswer(_now));
    }

    [Fact]
    public void An_old_failure_does_not_shorten_the_next_question()
    {
        var probe = new Probe(Attempt) { LostAfter = static () => TimeSpan.Zero };
        Ask(probe, 2010);
        Assert.False(probe.IsOpen);
        _now += TimeSpan.FromHours(1);

        Ask(probe, 1000);

        Assert.True(probe.DelaysAnswer(_now));
    }

    private Task<bool> Attempt()
    {
        _attempts.Add(new TaskCompletionSource<bool>());
        return _attempts[^1].Task;
    }

    private void Ask(Probe probe, int milliseconds)
    {
        for (var passed = 0; passed < milliseconds; passed += 10)
        {
            probe.Want(_now);
            probe.Turn(_now);
            _now += TimeSpan.FromMilliseconds(10);
        }
    }
}
