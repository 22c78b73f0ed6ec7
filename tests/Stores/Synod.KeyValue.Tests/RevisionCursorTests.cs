using Synod.Contracts.Messages;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Snapshots;

namespace Synod.KeyValue.Tests;

/// <summary>A cursor in the order of revisions, and an import of what it reads.</summary>
public sealed class RevisionCursorTests
{
    private sealed record Version(
        long Revision, long Place, string Key, string Value, long Created, long Number, long Lease);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(8, 40, 300)]
    [InlineData(300, 10, 1500)]
    public void Versions_come_in_revision_order_and_again_after_a_rewind_while_commands_are_applied(
        int keyCount, int seeds, int commands)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            var (store, operations) = Written((seed * 7919) + keyCount, keyCount, commands);
            var cursor = store.Store.OpenRevisionCursor();
            var expected = All(store.Store);
            void Go()
            {
                store.RunUnwatched(operations.Next().ToCommand());
                operations.RevisionNow = store.Store.CurrentRevision;
            }
            while (cursor.Gather(5))
            {
                Go();
            }
            var first = Read(cursor, Go);
            cursor.Rewind();
            Assert.Equal(first, Read(cursor, Go));
            cursor.Close();
            Assert.Equal(first.OrderBy(version => (version.Revision, version.Place)), first);
            Assert.Equal(first.Count, first.DistinctBy(version => (version.Revision, version.Place)).Count());
            var now = first.GroupBy(version => version.Key).Select(group => group.Last())
                .Where(version => version.Number > 0)
                .OrderBy(version => version.Key, StringComparer.Ordinal);
            Assert.Equal(expected.Select(Of), now.Select(version => version with { Place = 0 }));
        }
    }

    [Fact]
    public void An_imported_store_has_the_same_keys_versions_and_revisions()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var (store, operations) = Written(seed, 20, 200);
            var imported = Import(store.Store, newestOnly: seed % 2 == 0);
            Assert.Equal(store.Store.CurrentRevision, imported.CurrentRevision);
            Assert.Equal(store.Store.LeaseCount, imported.LeaseCount);
            Assert.Equal(All(store.Store).Select(Of), All(imported).Select(Of));
            // A snapshot of the imported store installs the same keys.
            var cursor = imported.OpenCursor();
            var installer = new StoreInstaller();
            var more = true;
            while (more)
            {
                var slice = new ByteWriter();
                more = cursor.WriteSlice(slice, 1000);
                Assert.Null(installer.Take(slice.Span.ToArray()));
            }
            Assert.Equal(All(imported).Select(Of), All(installer.Finish()!).Select(Of));
        }
    }

    /// <summary>
    /// Imports the store as if from an etcd file. After a compaction in etcd only the newest version of a key is in the
    /// file, or none.
    /// </summary>
    private static OrderedStore Import(OrderedStore store, bool newestOnly)
    {
        var import = new StoreImport(store.CurrentRevision);
        var cursor = store.OpenRevisionCursor();
        Assert.All(cursor.Leases, lease => Assert.True(import.AddLease(lease.Id, lease.TtlSeconds)));
        while (cursor.Gather(1000))
        {
        }
        var versions = Read(cursor, () => { });
        cursor.Close();
        // No etcd client can put a key twice in one request, but these commands do. So the last request is imported
        // completely.
        var newest = versions.GroupBy(version => version.Key).Select(group => group.Last()).ToHashSet();
        foreach (var one in versions.Where(version => !newestOnly
            || version.Revision == store.CurrentRevision
            || (newest.Contains(version) && version.Number > 0)))
        {
            var key = Convert.FromHexString(one.Key);
            Assert.True(one.Number == 0
                ? import.Delete(one.Revision, key)
                : import.Put(one.Revision, one.Created, one.Number, one.Lease, key, Convert.FromHexString(one.Value)));
        }
        return import.Finish();
    }

    private static (TestStore Store, RandomOperations Operations) Written(int seed, int keyCount, int commands)
    {
        var operations = new RandomOperations(seed, keyCount);
        var store = new TestStore();
        for (var step = 0; step < commands; step++)
        {
            store.RunUnwatched(operations.Next().ToCommand());
            operations.RevisionNow = store.Store.CurrentRevision;
        }
        return (store, operations);
    }

    private static List<Version> Read(RevisionCursor cursor, Action between)
    {
        var versions = new List<Version>();
        while (cursor.MoveNext())
        {
            var one = cursor.Current;
            versions.Add(new Version(
                one.ModRevision, cursor.PlaceInRevision, Convert.ToHexString(one.Key), Convert.ToHexString(one.Value),
                one.CreateRevision, one.Version, one.Lease));
            between();
        }
        return versions;
    }

    private static Version Of(StoredKeyValue pair) => new(
        pair.ModRevision, 0, Convert.ToHexString(pair.Key.Span), Convert.ToHexString(pair.Value.Span),
        pair.CreateRevision, pair.Version, pair.Lease);

    private static List<StoredKeyValue> All(OrderedStore store)
    {
        var sink = new Sink([]);
        store.Range(new RangeQuery { Key = [0], RangeEnd = [0] }, ref sink);
        return sink.Pairs;
    }

    private readonly struct Sink(List<StoredKeyValue> pairs) : IKeyValueSink
    {
        public List<StoredKeyValue> Pairs => pairs;

        public void Take(in KeyValueView keyValue) => pairs.Add(new StoredKeyValue(keyValue));
    }
}
