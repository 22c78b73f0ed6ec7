using Synod.Hosting.Limits;

namespace Synod.Hosting.Tests;

public sealed class HeapBallastTests
{
    [Theory]
    [InlineData(192, 0)]
    [InlineData(1024, 0)]
    [InlineData(1536, 16)]
    [InlineData(4096, 96)]
    [InlineData(1 << 20, 96)]
    public void Only_ample_memory_has_ballast(long memoryMegabytes, int ballastMegabytes) =>
        Assert.Equal(ballastMegabytes << 20, HeapBallast.BytesFor(memoryMegabytes << 20));
}
