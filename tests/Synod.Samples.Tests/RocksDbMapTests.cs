using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Samples.Tests;

/// <summary>The map of the RocksDB sample, without a node.</summary>
public sealed class RocksDbMapTests : IDisposable
{
    private const int SliceBytes = 100;
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-map-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_snapshot_replaces_the_map_with_the_first_command_after_it()
    {
        var old = Open("n1");
        Put(old, 1, "a", "old");
        using var peer = Open("n2");
        for (var i = 1UL; i <= 50; i++)
        {
            Put(peer, i, $"key {i}", "new");
        }
        Build(old, peer).Dispose(); // A refused snapshot changes nothing.
        Assert.Equal("old", old.Get("a"));

        // A crash before the first command: the old state is still there.
        var built = Build(old, peer);
        Assert.Equal(peer.EffectSum, built.EffectSum);
        old.Dispose();
        built.Dispose();
        old = Open("n1");
        Assert.Equal((new Slot(1), 1, "old"), (old.DurableUpTo, old.Count(), old.Get("a")));

        built = Build(old, peer);
        old.Dispose();
        Put(built, 51, "key 51", "new");
        built.Dispose();
        using var reopened = Open("n1");
        Assert.Equal((new Slot(51), 51, null), (reopened.DurableUpTo, reopened.Count(), reopened.Get("a")));
    }

    private RocksDbMap Open(string name) => new(Path.Combine(_directory, name));

    private static void Put(RocksDbMap map, ulong slot, string key, string value) =>
        map.Apply(new Slot(slot), RocksDbMap.Put(key, value), wantOutcome: false);

    private static RocksDbMap Build(RocksDbMap present, RocksDbMap peer)
    {
        var cursor = peer.OpenSnapshot();
        var builder = present.BuildFromSnapshot(peer.FormatVersion)!;
        for (var hasMore = true; hasMore;)
        {
            var slice = new ByteWriter();
            hasMore = cursor.WriteSlice(slice, SliceBytes);
            Assert.Null(builder.Take(slice.Memory));
        }
        Assert.Equal(cursor.Written, builder.Taken);
        cursor.Close();
        return Assert.IsType<RocksDbMap>(builder.Finish());
    }
}
