namespace Synod.Registers.Tests.Cluster;

/// <summary>A full store answers a read of several unchanged keys after a pause of the network.</summary>
public sealed class FullStoreReadTests
{
    private readonly TestCluster _cluster = new();

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void It_needs_no_memory_for_an_absent_key(int pauseMs)
    {
        _cluster.Change(1, "a", "set x");
        _cluster.Kill(3); // Tombstones stay while a member is down, so they use up the reserve.
        foreach (var key in Enumerable.Range(0, 70).Select(static i => $"{i}".PadRight(16_000)))
        {
            _cluster.Change(1, key, "set x");
            _cluster.Change(1, key, "delete");
        }

        _cluster[1].BytesMax = 1;

        Assert.Equal("x", ReadAfterPause(pauseMs, "a", "absent"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void It_needs_no_space_on_the_disks(int pauseMs)
    {
        _cluster.Change(1, "a", "set x");
        _cluster.Change(1, "b", "big 200000");
        Array.ForEach([1, 2, 3], _cluster.FillDisk);
        for (var i = 0; _cluster[1].DiskTrouble?.Contains("segment", StringComparison.Ordinal) != true; i++)
        {
            _cluster.Change(1, $"filler {i}", "big 10000");
            _cluster.Pass(2);
        }

        // So many locks of the long value would use up the reserve for deletions.
        for (var reads = 0; reads < 90; reads++)
        {
            Assert.Equal("x", ReadAfterPause(pauseMs, "a", "b"));
        }
    }

    private string ReadAfterPause(int milliseconds, params string[] keys)
    {
        _cluster.Pass(10);
        var read = new TestComputation(isReadOnly: true, keys);
        _cluster.Network.Passes = static (_, _, _) => false;
        _cluster[1].Submit(read);
        _cluster.Pass(milliseconds);
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => read.HasEnded);
        return read.FirstText;
    }
}
