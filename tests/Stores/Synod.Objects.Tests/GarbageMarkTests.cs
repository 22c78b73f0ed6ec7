using Synod.Objects.Packing;
using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class GarbageMarkTests : IDisposable
{
    private const string Record = "c__main__\nThing\n.N.";

    private readonly TestDatabase _objects = new();

    [Fact]
    public void A_deleted_object_stays_writable_after_the_seal()
    {
        var created = _objects.Store(1, 0, Record);
        var key = _objects.Begin();
        _objects.Vote(key, writer => writer.Delete(1, created));
        var deleted = _objects.Commit(key);
        _objects.Apply(ObjectCommands.Pack(deleted));

        Assert.True(_objects.Apply(ObjectCommands.Mark(scan: 5, [(1, deleted)])));
        Assert.True(_objects.Apply(ObjectCommands.Seal(scan: 5, deleted)));

        Assert.IsType<VoteGranted>(
            _objects.Vote(_objects.Begin(), writer => writer.Store(1, deleted, TestDatabase.Bytes(Record))));
    }

    /// <summary>Some replicas have removed the transactions before the pack, and others have not.</summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(2, false)]
    public void Only_a_check_that_reaches_the_last_pack_can_prove_marks_unused(int checkedUpTo, bool mayBeUsed)
    {
        ulong[] tids = [_objects.Store(1, 0, Record), _objects.Store(2, 0, Record), _objects.Store(3, 0, Record)];
        _objects.Apply(ObjectCommands.Pack(tids[1]));

        using var frozen = _objects.Database.Freeze();

        Assert.Equal(mayBeUsed, new GarbageMarks(frozen).AreUsedSince(scan: 5, tids[checkedUpTo]));
    }

    [Fact]
    public void The_removal_of_a_revision_without_a_blob_deletes_no_chunk()
    {
        var lowestKey = default(TransactionKey);
        _objects.Apply(ObjectCommands.AddChunk(lowestKey, 0, 0, "chunk"u8));
        _objects.Vote(lowestKey, static writer =>
        {
            writer.Store(5, 0, TestDatabase.Bytes(Record));
            writer.Blob(5, 0, 1);
        });
        var tid = _objects.Commit(lowestKey);
        _objects.Apply(ObjectCommands.Pack(_objects.Store(1, _objects.Store(1, 0, Record), Record)));

        while (_objects.Database.RemoveOldRevisions(100))
        {
        }

        Assert.Equal("chunk"u8, _objects.Database.Tables.BlobChunk(5, tid, 0).Span);
    }

    [Fact]
    public void A_blob_that_an_undo_uses_again_outlasts_its_first_revision()
    {
        var first = StoreBlob(seen: 0, "first");
        var second = StoreBlob(first, "second");
        var undo = _objects.Begin();
        _objects.Vote(undo, writer => writer.Undo(second));
        var third = _objects.Commit(undo);
        _objects.Apply(ObjectCommands.Pack(third));

        while (_objects.Database.RemoveOldRevisions(100))
        {
        }

        using var frozen = _objects.Database.Freeze();
        Assert.Equal("first"u8, Assert.Single(frozen.Scan([(byte)'x'])).Value.Span);
        Assert.Equal("first"u8, _objects.Database.Tables.BlobChunk(5, third, 0).Span);
        Assert.Null(_objects.Database.Tables.BlobChunks(5, first));
    }

    [Fact]
    public void A_cut_mark_or_seal_is_refused()
    {
        var tid = _objects.Store(1, 0, Record);

        Assert.False(_objects.Apply(ObjectCommands.Mark(scan: 5, [(1, tid)])[..^1]));
        Assert.True(_objects.Apply(ObjectCommands.Mark(scan: 5, [])));
        Assert.False(_objects.Apply(ObjectCommands.Seal(scan: 5, tid)[..^1]));
        Assert.False(_objects.Apply(ObjectCommands.Seal(scan: 5, ulong.MaxValue)));
    }

    public void Dispose() => _objects.Dispose();

    private ulong StoreBlob(ulong seen, string content)
    {
        var key = _objects.Begin();
        _objects.Apply(ObjectCommands.AddChunk(key, 0, 0, TestDatabase.Bytes(content).Span));
        _objects.Vote(key, writer =>
        {
            writer.Store(5, seen, TestDatabase.Bytes(Record));
            writer.Blob(5, 0, 1);
        });
        return _objects.Commit(key);
    }
}
