namespace Synod.Engine.Tests;

public sealed class DiskWaitTests
{
    private static readonly TimeSpan StepMax = TimeSpan.FromMilliseconds(200);

    [Theory]
    [InlineData(50, 100, 5000)]
    [InlineData(1, 5000, 200)]
    public void A_long_turn_of_the_core_is_no_wait_for_the_disk(int turns, int millisecondsEach, int waited)
    {
        var log = new ScriptedLog();
        log.Host.BeginTurn(log.Now, StepMax);
        log.Lead();
        log.Host.EndTurn(log.Now);

        for (var turn = 0; turn < turns; turn++)
        {
            log.Now += TimeSpan.FromMilliseconds(millisecondsEach);
            log.Host.BeginTurn(log.Now, StepMax);
        }

        Assert.Equal(TimeSpan.FromMilliseconds(waited), log.Now - log.Host.OldestUnsynced);
    }
}
