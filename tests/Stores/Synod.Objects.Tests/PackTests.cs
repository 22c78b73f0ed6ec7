using Synod.Objects.Packing;
using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class PackTests : IDisposable
{
    /// <summary>A PersistentMapping with a reference to object 1, as ZODB stores it.</summary>
    private const string MappingWithReference =
        "80036370657273697374656E742E6D617070696E670A50657273697374656E744D617070696E670A71002E"
        + "80037D71015804000000646174617102"
        + "7D710358010000007871044308000000000000000171056" + "35A4F44422E74657374732E4D696E504F0A4D696E504F0A71068671075173732E";

    private readonly TestDatabase _objects = new();

    private static byte[] RecordOf(params ulong[] references)
    {
        var record = new List<byte>("c__main__\nThing\n."u8.ToArray());
        record.AddRange("("u8);
        foreach (var oid in references)
        {
            record.AddRange([(byte)'C', 8, .. BitConverter.GetBytes(oid).Reverse(), (byte)'N', 0x86, (byte)'Q']);
        }
        record.AddRange("t."u8);
        return [.. record];
    }

    private ulong Store(ulong oid, params ulong[] references)
    {
        var key = _objects.Begin();
        var seen = _objects.Database.Tables.NewestOf(oid, out _);
        Assert.IsType<VoteGranted>(_objects.Vote(key, writer => writer.Store(oid, seen, RecordOf(references))));
        return _objects.Commit(key);
    }

    [Fact]
    public void References_are_found_in_a_recorded_object()
    {
        var scanner = new PickleReferences();
        Assert.True(scanner.TryScan(Convert.FromHexString(MappingWithReference)));
        Assert.Equal([1UL], scanner.Found);
        Assert.True(scanner.TryScan(RecordOf(5, 7)));
        Assert.Equal([5UL, 7UL], scanner.Found);
        Assert.False(scanner.TryScan("x"u8));
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            var damaged = RecordOf(5, 7);
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            scanner.TryScan(damaged);
        }
    }

    /// <summary>Clients can encrypt their records.</summary>
    [Fact]
    public void Nothing_is_garbage_if_a_record_cannot_be_read()
    {
        Store(0, 1);
        Store(1, 2);
        Store(2);
        var time = _objects.Store(1, _objects.Commits[1].Tid, ".e encrypted");
        using var frozen = _objects.Database.Freeze();
        Assert.Throws<UnreadableRecordException>(() => new GarbageScan(frozen, time).Find().Count());
    }

    [Fact]
    public void Nothing_is_garbage_in_a_database_without_a_root()
    {
        Store(1, 2);
        var time = Store(2);
        using var frozen = _objects.Database.Freeze();
        Assert.Empty(new GarbageScan(frozen, time).Find());
    }

    [Fact]
    public void Packing_keeps_what_was_current_and_removes_what_cannot_be_reached()
    {
        Store(0, 1, 2);
        Store(1);
        Store(2, 3);
        Store(3);
        var old = Store(1, 3);
        Store(9);
        var time = Store(0, 1);
        var later = Store(1);
        Assert.True(_objects.Apply(ObjectCommands.Pack(time)));
        using (var frozen = _objects.Database.Freeze())
        {
            var garbage = new GarbageScan(frozen, time).Find().ToList();
            Assert.Equal([2UL, 9UL], garbage.Select(found => found.Oid)); // Object 1 has referred to 3 at the time of the pack.
            Assert.True(_objects.Apply(ObjectCommands.Collect(garbage)));
        }
        while (_objects.Database.RemoveOldRevisions(3))
        {
        }
        Assert.Equal(3, _objects.Database.Progress.Objects);
        var tables = _objects.Database.Tables;
        Assert.True(tables.TryGet(1, old, out _));
        Assert.True(tables.TryGet(1, later, out _));
        Assert.False(tables.TryGetBefore(1, old, out _, out _));
        Assert.False(tables.TryGetTransaction(_objects.Commits[0].Tid, out _));
        Assert.True(tables.TryGetTransaction(old, out _));
        Assert.False(_objects.Database.RemoveOldRevisions(3));
        Assert.Null(_objects.Load(9));
    }

    [Fact]
    public void Garbage_with_many_revisions_is_removed_in_smaller_batches()
    {
        var time = ((ulong[])[0, 1, 1, 1, 2, 2, 3, 3, 3, 3, 3, 3, 4, 5, 6, 7]).Max(oid => Store(oid));
        using var frozen = _objects.Database.Freeze();
        var scan = new GarbageScan(frozen, time);
        var batches = scan.Find().Chunk(3).SelectMany(objects => scan.Split(objects, revisionsMax: 5));
        Assert.Equal(
            ["1 2", "3", "4 5 6", "7"], batches.Select(static all => string.Join(' ', all.Select(each => each.Oid))));
    }

    [Fact]
    public void The_blob_of_an_object_that_cannot_be_reached_is_removed()
    {
        var key = _objects.Begin();
        _objects.Apply(ObjectCommands.AddChunk(key, 0, 0, "chunk"u8));
        _objects.Vote(key, writer =>
        {
            writer.Store(5, 0, RecordOf());
            writer.Blob(5, 0, 1);
        });
        var tid = _objects.Commit(key);
        Assert.Equal("chunk"u8, _objects.Database.Tables.BlobChunk(5, tid, 0).Span);
        _objects.Apply(ObjectCommands.Pack(tid));
        Assert.True(_objects.Apply(ObjectCommands.Collect([(5, tid)])));
        using var frozen = _objects.Database.Freeze();
        Assert.False(frozen.TryFindFirstKey("x"u8, out _));
        Assert.Null(_objects.Database.Tables.BlobChunks(5, tid));
    }

    /// <summary>One step may remove the last revision of a transaction, and then examine the transaction.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public void Transactions_without_revisions_are_forgotten_whatever_a_step_examines(int entries)
    {
        var first = Store(0);
        var second = Store(0);
        _objects.Apply(ObjectCommands.Pack(second));
        while (_objects.Database.RemoveOldRevisions(entries))
        {
        }
        Assert.False(_objects.Database.Tables.TryGetTransaction(first, out _));
        Assert.True(_objects.Database.Tables.TryGetTransaction(second, out _));
    }

    /// <summary>Leaves objects 1 and 2 unreachable, packs, and returns the commands that would remove them.</summary>
    private byte[][] PrepareRemoval()
    {
        Store(2);
        Store(1, 2);
        Store(0, 1);
        var time = Store(0);
        _objects.Apply(ObjectCommands.Pack(time));
        using var frozen = _objects.Database.Freeze();
        var (scan, garbage) = (_objects.Database.Progress.Slot.Number, new GarbageScan(frozen, time).Find().ToList());
        Assert.Equal(2, garbage.Count);
        return [ObjectCommands.Mark(scan, garbage), ObjectCommands.Seal(scan, time), ObjectCommands.Collect(garbage)];
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(1, false)]
    public void A_new_reference_before_the_seal_keeps_the_object(int stepsBefore, bool commits)
    {
        var steps = PrepareRemoval();
        Assert.All(steps[..stepsBefore], step => Assert.True(_objects.Apply(step)));
        var key = _objects.Begin();
        Assert.IsType<VoteGranted>(_objects.Vote(key, writer => writer.Store(7, 0, RecordOf(1))));
        if (commits)
        {
            _objects.Commit(key);
        }
        Assert.All(steps[stepsBefore..1], step => Assert.True(_objects.Apply(step)));
        Assert.False(_objects.Apply(steps[1]));
        Store(8, 2);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_use_of_a_removed_object_is_a_conflict(int stepsBefore)
    {
        Assert.All(PrepareRemoval()[..stepsBefore], step => Assert.True(_objects.Apply(step)));
        var removed = new VoteRefused(VoteRefusal.Removed, 1, 0, 0);
        var seen = _objects.Commits[1].Tid;
        Assert.Equal(removed, _objects.Vote(_objects.Begin(), writer => writer.Store(7, 0, RecordOf(1))));
        Assert.Equal(removed, _objects.Vote(_objects.Begin(), writer => writer.Store(1, seen, RecordOf())));
        Store(7, 0);
    }

    [Fact]
    public void Only_the_latest_scan_can_be_sealed()
    {
        var steps = PrepareRemoval();
        Assert.True(_objects.Apply(steps[0]));
        Assert.True(_objects.Apply(ObjectCommands.Mark(_objects.Database.Progress.Slot.Number, [])));
        Assert.All(steps[..2], step => Assert.False(_objects.Apply(step)));
    }

    [Fact]
    public void An_object_that_stays_keeps_what_it_refers_to()
    {
        Store(0);
        var time = Store(2);
        Store(1, 2);
        using var frozen = _objects.Database.Freeze();
        Assert.Empty(new GarbageScan(frozen, time).Find());
    }

    [Fact]
    public void The_second_pickle_can_use_the_memo_of_the_first()
    {
        var scanner = new PickleReferences();
        Assert.True(scanner.TryScan("C\b\0\0\0\0\0\0\0\tq\0.h\0Q."u8));
        Assert.Equal([9UL], scanner.Found);
    }

    [Fact]
    public void A_blob_that_its_own_transaction_replaces_leaves_no_chunks()
    {
        var key = _objects.Begin();
        _objects.Apply(ObjectCommands.AddChunk(key, 0, 0, "first"u8));
        _objects.Apply(ObjectCommands.AddChunk(key, 1, 0, "second"u8));
        _objects.Vote(key, writer =>
        {
            writer.Store(5, 0, RecordOf());
            writer.Blob(5, 0, 1);
            writer.Blob(5, 1, 1);
        });
        _objects.Commit(key);
        using var frozen = _objects.Database.Freeze();
        Assert.Equal("second"u8, Assert.Single(frozen.Scan([(byte)'x'])).Value.Span);
    }

    public void Dispose() => _objects.Dispose();

    /// <summary>Such a record is tiny after compression, and every replica scans it.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void The_scanner_gives_up_before_its_stack_fills_the_memory()
    {
        var record = new byte[9_000_000];
        Array.Fill(record, (byte)'N');
        ".N."u8.CopyTo(record.AsSpan(^3));
        var references = new PickleReferences();
        Assert.False(references.TryScan(record));
        Assert.True(references.TryScan(RecordOf(7)));
        Assert.Equal([7UL], references.Found);
    }
}
