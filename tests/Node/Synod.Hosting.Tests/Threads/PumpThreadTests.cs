using System.Collections.Concurrent;
using Synod.Hosting.Threads;
using Synod.Paxos;

namespace Synod.Hosting.Tests.Threads;

public sealed class PumpThreadTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_wake_is_followed_by_a_turn_however_often_the_pump_falls_asleep()
    {
        const int rounds = 20_000;
        var posted = 0;
        var seen = 0;
        using var answered = new SemaphoreSlim(0);
        using var pump = new PumpThread("test", new MonotonicClock(), _ =>
        {
            var now = Volatile.Read(ref posted);
            if (now != seen)
            {
                seen = now;
                answered.Release();
            }
            return Instant.Never;
        }, (_, e) => Assert.Fail(e.ToString()));
        pump.Start();
        for (var i = 1; i <= rounds; i++)
        {
            Volatile.Write(ref posted, i);
            pump.Wake();
            // After a lost wake the thread would sleep for ten seconds.
            Assert.True(answered.Wait(Deadline), $"no turn after wake {i}");
        }
        Assert.True(pump.Stop(Deadline));
    }

    [Fact]
    public void Turns_on_other_threads_never_overlap_and_miss_no_input()
    {
        const int inputs = 20_000;
        var (posted, inside) = (0, 0);
        using var allSeen = new ManualResetEventSlim();
        var faults = new ConcurrentQueue<Exception>();
        using var pump = new PumpThread("test", new MonotonicClock(), _ =>
        {
            Assert.Equal(1, Interlocked.Increment(ref inside));
            if (Volatile.Read(ref posted) == inputs)
            {
                allSeen.Set();
            }
            Interlocked.Decrement(ref inside);
            return Instant.Never;
        }, (_, e) => faults.Enqueue(e));
        pump.Start();
        Parallel.For(0, inputs, _ =>
        {
            Interlocked.Increment(ref posted);
            pump.TurnOrWake();
        });
        Assert.True(allSeen.Wait(Deadline));
        Assert.True(pump.Stop(Deadline));
        Assert.Empty(faults);
    }

    [Fact]
    public void Another_thread_runs_turns_only_between_start_and_stop_and_its_timer_is_kept()
    {
        var (caller, turnsOfCaller) = (Environment.CurrentManagedThreadId, 0);
        var hasTimerRun = false;
        using var pump = new PumpThread("test", new MonotonicClock(), now =>
        {
            if (Environment.CurrentManagedThreadId == caller)
            {
                turnsOfCaller++;
                return now;
            }
            Volatile.Write(ref hasTimerRun, turnsOfCaller > 0);
            return Instant.Never;
        }, (_, e) => Assert.Fail(e.ToString()));
        pump.TurnOrWake();
        Assert.Equal(0, turnsOfCaller);
        pump.Start();
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                pump.TurnOrWake();
                return turnsOfCaller > 0;
            },
            Deadline));
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref hasTimerRun), Deadline));
        Assert.True(pump.Stop(Deadline));
        pump.TurnOrWake();
        Assert.Equal(1, turnsOfCaller);
    }

    [Fact]
    public void A_timer_runs_a_turn_without_a_wake()
    {
        var clock = new MonotonicClock();
        var turns = 0;
        using var third = new ManualResetEventSlim();
        using var pump = new PumpThread("test", clock, now =>
        {
            if (++turns == 3)
            {
                third.Set();
            }
            return now + TimeSpan.FromMilliseconds(2);
        }, (_, e) => Assert.Fail(e.ToString()));
        pump.Start();
        Assert.True(third.Wait(Deadline));
        Assert.True(pump.Stop(Deadline));
    }

    [Fact]
    public void A_turn_that_throws_is_reported_once_and_is_the_last()
    {
        var turns = 0;
        var faults = new List<(string, string)>();
        using var faulted = new ManualResetEventSlim();
        using var pump = new PumpThread("core", new MonotonicClock(), _ =>
        {
            turns++;
            throw new InvalidOperationException("broken");
        }, (pump, e) =>
        {
            faults.Add((pump.Name, e.Message));
            faulted.Set();
        });
        pump.Start();
        Assert.True(faulted.Wait(Deadline));
        pump.Wake();
        Assert.True(pump.Stop(Deadline));
        Assert.Equal([("core", "broken")], faults);
        Assert.Equal(1, turns);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void What_was_set_up_before_the_stop_has_a_turn_after_it()
    {
        for (var round = 0; round < 500; round++)
        {
            var isClosing = false;
            var seen = false;
            using var pump = new PumpThread(
                "test", new MonotonicClock(), _ =>
                {
                    seen = Volatile.Read(ref isClosing);
                    return Instant.Never;
                }, (_, e) => Assert.Fail(e.ToString()));
            pump.Start();
            Volatile.Write(ref isClosing, true);
            Assert.True(pump.Stop(Deadline));
            Assert.True(seen, $"round {round}");
        }
    }

    /// <summary>
    /// Calls an action just before a reset, and records whether the thread slept without a signal afterwards.
    /// </summary>
    private sealed class WatchedSignal(Action beforeReset) : WakeSignal
    {
        private bool _isSet;

        public bool WasSleptOn { get; private set; }

        public override void Set() => _isSet = true;

        public override void Reset()
        {
            beforeReset();
            _isSet = false;
        }

        public override void Wait(TimeSpan timeout) => WasSleptOn |= !_isSet;

        public override void Dispose() => _isSet = false;
    }

    [Fact]
    public void A_stop_just_before_the_signal_is_reset_is_not_lost()
    {
        PumpThread? pump = null;
        using var signal = new WatchedSignal(() => pump!.Stop(TimeSpan.Zero));
        pump = new PumpThread(
            "test", new MonotonicClock(), _ => Instant.Never, (_, e) => Assert.Fail(e.ToString()), signal);
        pump.Start();
        Assert.True(pump.Stop(Deadline));
        Assert.False(signal.WasSleptOn);
        pump.Dispose();
    }

    [Fact]
    public void The_clock_never_runs_backwards()
    {
        var clock = new MonotonicClock();
        var last = clock.Now;
        for (var i = 0; i < 10_000; i++)
        {
            var now = clock.Now;
            Assert.True(now >= last);
            last = now;
        }
        Assert.True(last.Nanoseconds > 0);
    }
}
