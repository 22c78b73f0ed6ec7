using System.Diagnostics;

namespace Synod.Api.Etcd.Tests;

/// <summary>Waits for conditions.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Waits until the condition holds. Fails after <see cref="Deadlines.Call"/>.</summary>
    public static async Task HoldsAsync(Func<Task<bool>> condition)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            Assert.True(watch.Elapsed < Deadlines.Call, "The condition did not become true in time.");
            await Task.Delay(Pause);
        }
    }
}
