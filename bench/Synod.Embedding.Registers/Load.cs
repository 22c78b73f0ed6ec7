using System.Diagnostics;
using Synod.Client;

namespace Synod.Embedding.Registers;

/// <summary>The result of a closed loop. Its pause is the longest time of a caller between two successes.</summary>
internal sealed record Load(long Done, long Failed = 0, double PauseMs = 0)
{
    /// <summary>A freeze begins after this time. Pauses that end before it do not count.</summary>
    public const int LeadSeconds = 1;

    private const int Keys = 100_000;

    public static byte[] Value { get; } = new byte[64];

    public static string NextKey() => $"key{Random.Shared.Next(Keys)}";

    public static async Task<Load> RunAsync(double seconds, Func<Task> change)
    {
        var time = Stopwatch.StartNew();
        long done = 0, failed = 0;
        double lastMs = 0, pauseMs = 0;
        while (time.Elapsed.TotalSeconds < seconds)
        {
            var sinceMs = lastMs;
            try
            {
                await change();
                done++;
                lastMs = time.Elapsed.TotalMilliseconds;
            }
            catch (Exception e) when (e is SynodException or TimeoutException)
            {
                failed++;
            }
            if (time.Elapsed.TotalSeconds >= LeadSeconds)
            {
                pauseMs = Math.Max(pauseMs, time.Elapsed.TotalMilliseconds - sinceMs);
            }
        }
        return new(done, failed, pauseMs);
    }
}
