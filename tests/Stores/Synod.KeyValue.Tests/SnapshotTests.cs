using Synod.Contracts.Messages;
using Synod.KeyValue.Snapshots;

namespace Synod.KeyValue.Tests;

/// <summary>Snapshots that are written in slices while commands are applied, and stores installed from them.</summary>
public class SnapshotTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(8, 40, 300)]
    [InlineData(60, 30, 400)]
    [InlineData(800, 4, 1500)]
    public void The_installed_store_equals_the_store_when_the_cursor_was_opened(int keyCount, int seeds, int commands)
    {
        var leasesSeen = 0;
        for (var seed = 0; seed < seeds; seed++)
        {
            var operations = new RandomOperations((seed * 104729) + keyCount, keyCount);
            var store = new TestStore();
            var still = new TestStore();
            for (var step = 0; step < commands; step++)
            {
                var command = operations.Next().ToCommand();
                store.RunUnwatched(command);
                still.RunUnwatched(command);
                operations.RevisionNow = store.Store.CurrentRevision;
            }
            leasesSeen += still.Store.LeaseCount;
            var cursor = store.Store.OpenCursor();
            var written = new TestStore(Install(cursor, sliceBytes: 64, () =>
            {
                store.RunUnwatched(operations.Next().ToCommand());
                operations.RevisionNow = store.Store.CurrentRevision;
            }));
            AssertSame(still, written);
            operations.RevisionNow = still.Store.CurrentRevision;
            for (var step = 0; step < 200; step++)
            {
                var operation = operations.Next();
                Assert.Equal(still.Answer(operation), written.Answer(operation));
                operations.RevisionNow = still.Store.CurrentRevision;
            }
            AssertSame(still, written);
        }
        Assert.True(leasesSeen > seeds / 2, $"{leasesSeen} leases");
    }

    [Fact]
    public void A_snapshot_with_a_key_whose_lease_is_missing_is_refused()
    {
        var store = new TestStore();
        store.Run(new Grant(7, 60));
        store.Run(new Put("key", "value", 7));
        var slices = Slices(store.Store.OpenCursor(), 1 << 20, () => { });
        var whole = new StoreInstaller();
        var without = new StoreInstaller();
        foreach (var slice in slices)
        {
            Assert.Null(whole.Take(slice));
            Assert.Null(slice[0] == (byte)StoreSlice.Leases ? null : without.Take(slice));
        }
        Assert.Equal(1, whole.Finish()!.LeaseCount);
        Assert.Null(without.Finish());
    }

    [Fact]
    public void The_bytes_depend_neither_on_reclaiming_nor_on_slices()
    {
        var operations = new RandomOperations(5, 40);
        var eager = new TestStore();
        var lazy = new TestStore();
        for (var step = 0; step < 500; step++)
        {
            var command = operations.Next().ToCommand();
            eager.RunUnwatched(command);
            lazy.RunUnwatched(command);
            while (eager.Store.Reclaim(1000))
            {
            }
            operations.RevisionNow = eager.Store.CurrentRevision;
        }
        Assert.Equal(Records(eager.Store.OpenCursor(), 1 << 20), Records(lazy.Store.OpenCursor(), 1 << 20));
    }

    [Fact]
    public void An_open_cursor_keeps_compacted_versions_until_it_is_closed()
    {
        var store = new TestStore();
        for (var i = 0; i < 100; i++)
        {
            store.Run(new Put("key", $"value {i}"));
        }
        var cursor = store.Store.OpenCursor();
        store.Run(new CompactAt(store.Store.CurrentRevision));
        Assert.False(store.Store.Reclaim(1000));
        cursor.Close();
        while (store.Store.Reclaim(1000))
        {
        }
        Assert.Equal("compacted", store.Events(50));
        var after = store.Store.OpenCursor();
        Install(after, 1 << 20, () => { });
        Assert.Equal(2, after.Written); // The event at the compacted revision, and the version before it.
    }

    [Fact]
    public void Truncated_and_reordered_slices_are_refused_without_an_exception()
    {
        var store = new TestStore();
        for (var i = 0; i < 20; i++)
        {
            store.Run(new Put($"key {i}", "value"));
        }
        store.Run(new CompactAt(10));
        var cursor = store.Store.OpenCursor();
        var slices = Slices(cursor, 1 << 20, () => { });
        Assert.Equal([1, 2, 3, 4], slices.Select(slice => slice[0]));
        Assert.NotNull(new StoreInstaller().Take(slices[1]));
        for (var length = 0; length < slices[3].Length; length++)
        {
            var installer = new StoreInstaller();
            Assert.All(slices.Take(3), slice => Assert.Null(installer.Take(slice)));
            var error = installer.Take(slices[3].AsMemory(0, length));
            Assert.True(error is not null || installer.Taken < cursor.Written);
        }
    }

    internal static OrderedStore Install(StoreCursor cursor, int sliceBytes, Action between)
    {
        var installer = new StoreInstaller();
        foreach (var slice in Slices(cursor, sliceBytes, between))
        {
            Assert.Null(installer.Take(slice));
        }
        Assert.Equal(cursor.Written, installer.Taken);
        return installer.Finish()!;
    }

    internal static List<byte[]> Slices(StoreCursor cursor, int sliceBytes, Action between)
    {
        var slices = new List<byte[]>();
        var more = true;
        while (more)
        {
            var writer = new ByteWriter();
            more = cursor.WriteSlice(writer, sliceBytes);
            slices.Add(writer.Span.ToArray());
            between();
        }
        cursor.Close();
        return slices;
    }

    private static IEnumerable<string> LeasesOf(OrderedStore store) =>
        store.Leases().Select(lease => $"{lease}").Order();

    private static byte[] Records(StoreCursor cursor, int sliceBytes) =>
        [.. Slices(cursor, sliceBytes, () => { })
            .Select(slice => slice[0] == 1 ? slice.AsSpan(0, 25).ToArray() : slice).SelectMany(slice => slice)];

    private static void AssertSame(TestStore expected, TestStore actual)
    {
        Assert.Equal(expected.Store.EffectSum, actual.Store.EffectSum);
        Assert.Equal(expected.Store.CurrentRevision, actual.Store.CurrentRevision);
        Assert.Equal(expected.Store.CompactedRevision, actual.Store.CompactedRevision);
        Assert.Equal(expected.Store.KeyCount, actual.Store.KeyCount);
        Assert.Equal(LeasesOf(expected.Store), LeasesOf(actual.Store));
        for (long revision = 0; revision <= expected.Store.CurrentRevision + 1; revision++)
        {
            var all = new Get("\0", "\0") { Revision = revision };
            Assert.Equal(expected.Read(all), actual.Read(all));
        }
        Assert.Equal(expected.Events(-1), actual.Events(-1));
        for (var revision = expected.Store.CompactedRevision; revision <= expected.Store.CurrentRevision; revision++)
        {
            Assert.Equal(expected.Events(revision, 3), actual.Events(revision, 3));
        }
    }
}
