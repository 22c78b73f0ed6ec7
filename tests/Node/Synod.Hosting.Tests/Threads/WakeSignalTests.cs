using Synod.Hosting.Threads;

namespace Synod.Hosting.Tests.Threads;

/// <summary>All implementations behave alike. The portable one is tested on Linux too.</summary>
public sealed class WakeSignalTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    public static TheoryData<string> Kinds =>
        SocketPoller.IsSupported ? ["futex", "event", "poller"]
        : FutexWakeSignal.IsSupported ? ["futex", "event"]
        : ["event"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_signal_before_the_wait_ends_it_at_once(string kind)
    {
        using var signal = Create(kind);
        signal.Set();
        var begun = Environment.TickCount64;
        signal.Wait(Long);
        Assert.True(Environment.TickCount64 - begun < Long.TotalMilliseconds);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_wait_ends_by_itself_when_its_time_is_over(string kind)
    {
        using var signal = Create(kind);
        signal.Set();
        signal.Reset();
        var begun = Environment.TickCount64;
        // A POSIX signal may end a wait early.
        while (Environment.TickCount64 - begun < 20)
        {
            signal.Wait(TimeSpan.FromMilliseconds(5));
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Kinds))]
    public async Task What_was_written_before_a_signal_is_seen_after_the_wait(string kind)
    {
        const int Rounds = 20_000;
        using var signal = Create(kind);
        using var answered = new SemaphoreSlim(0);
        var posted = 0;
        var sleeper = Task.Factory.StartNew(() =>
        {
            for (var seen = 0; seen < Rounds;)
            {
                signal.Reset();
                if (Volatile.Read(ref posted) is var now && now != seen)
                {
                    seen = now;
                    answered.Release();
                    continue;
                }
                signal.Wait(Long);
            }
        }, TaskCreationOptions.LongRunning);
        for (var i = 1; i <= Rounds; i++)
        {
            Volatile.Write(ref posted, i);
            signal.Set();
            Assert.True(answered.Wait(Long), $"signal {i} was lost");
        }
        await sleeper;
    }

    private static WakeSignal Create(string kind) => kind switch
    {
        "event" => new EventWakeSignal(),
        "futex" => new FutexWakeSignal(),
        _ => SocketPoller.TryCreate()!,
    };
}
