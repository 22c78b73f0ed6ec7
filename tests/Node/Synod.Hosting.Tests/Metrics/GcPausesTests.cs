using Synod.Hosting.Metrics;

namespace Synod.Hosting.Tests.Metrics;

public sealed class GcPausesTests
{
    [Fact]
    public async Task A_collection_is_a_pause()
    {
        var pauses = GcPauses.Shared;
        // The runtime tells of it later, on a thread of its own.
        var patience = DateTime.UtcNow + TimeSpan.FromSeconds(30);
        while (pauses.Longest == TimeSpan.Zero && DateTime.UtcNow < patience)
        {
            GC.Collect();
            await Task.Delay(20);
        }
        Assert.True(pauses.Longest > TimeSpan.Zero);
    }
}
