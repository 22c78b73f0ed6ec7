using Synod.Hosting.Threads;

namespace Synod.Hosting.Tests.Threads;

public sealed class BurstTests
{
    [Fact]
    public void A_full_burst_leaves_further_calls_to_their_caller()
    {
        var calls = "";
        using (Burst.Begin())
        {
            Assert.True(Burst.TryDelay(() => calls += "a", delayedMax: 1));
            Assert.False(Burst.TryDelay(() => calls += "b", delayedMax: 1));
        }
        Assert.Equal("a", calls);
    }

    [Fact]
    public void Wakes_wait_for_the_end_of_the_outermost_burst_and_happen_once()
    {
        var wakes = 0;
        Action wake = () => wakes++;
        using (Burst.Begin())
        {
            using (Burst.Begin())
            {
                Assert.True(Burst.TryDelay(wake));
            }
            Assert.True(Burst.TryDelay(wake));
            Assert.Equal(0, wakes);
        }
        Assert.Equal(1, wakes);
        Assert.False(Burst.TryDelay(wake));
        Burst.Begin().Dispose();
        Assert.Equal(1, wakes);
    }

    [Fact]
    public void A_wake_can_have_a_burst_of_its_own()
    {
        var wakes = new List<string>();
        using (Burst.Begin())
        {
            Burst.TryDelay(() =>
            {
                wakes.Add("first");
                using var inner = Burst.Begin();
                Burst.TryDelay(() => wakes.Add("inner"));
            });
            Burst.TryDelay(() => wakes.Add("second"));
        }
        Assert.Equal(["first", "second", "inner"], wakes);
    }
}
