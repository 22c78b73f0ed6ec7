using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

/// <summary>An undo needs the content that the undone transaction has left.</summary>
public sealed class UndoConflictTests : IDisposable
{
    private readonly TestDatabase _objects = new();

    [Theory]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public void A_store_of_the_same_transaction_counts_as_the_present_content(string stored, bool isGranted)
    {
        var first = _objects.Store(1, 0, "a");

        var result = _objects.Vote(_objects.Begin(), writer =>
        {
            writer.Store(1, first, TestDatabase.Bytes(stored));
            writer.Undo(first);
        });

        Assert.Equal(isGranted, result is VoteGranted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_earlier_deletion_is_undone_only_if_the_object_is_deleted_again(bool isDeletedAgain)
    {
        var deletion = Delete(_objects.Store(1, 0, "a"));
        var again = _objects.Store(1, deletion, "b");
        if (isDeletedAgain)
        {
            Delete(again);
        }

        var result = _objects.Vote(_objects.Begin(), writer => writer.Undo(deletion));

        Assert.Equal(isDeletedAgain, result is VoteGranted);
    }

    [Fact]
    public void An_undo_replaces_an_earlier_store_of_its_transaction_and_that_conflict()
    {
        var first = _objects.Store(1, 0, "a");
        var second = _objects.Store(1, first, "b");

        var result = _objects.Vote(_objects.Begin(), writer =>
        {
            writer.Store(1, first, TestDatabase.Bytes("b"));
            writer.Undo(second);
        });

        Assert.IsType<VoteGranted>(result);
    }

    /// <summary>Copies of the database and its history name that transaction.</summary>
    [Fact]
    public void An_undone_content_names_the_transaction_that_has_first_written_it()
    {
        var first = _objects.Store(1, 0, "a");
        var newest = first;
        for (var round = 0; round < 2; round++)
        {
            var (undone, key) = (_objects.Store(1, newest, "b"), _objects.Begin());
            _objects.Vote(key, writer => writer.Undo(undone));
            newest = _objects.Commit(key);

            Assert.True(_objects.Database.Tables.TryGet(1, newest, out var revision));
            Assert.Equal(first, revision.DataTid);
        }
    }

    public void Dispose() => _objects.Dispose();

    private ulong Delete(ulong seen)
    {
        var key = _objects.Begin();
        _objects.Vote(key, writer => writer.Delete(1, seen));
        return _objects.Commit(key);
    }
}
