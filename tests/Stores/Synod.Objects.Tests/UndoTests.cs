using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class UndoTests : IDisposable
{
    private readonly TestDatabase _objects = new();

    private VoteResult? Undo(params ulong[] tids)
    {
        var key = _objects.Begin();
        var result = _objects.Vote(key, writer => Array.ForEach(tids, writer.Undo));
        if (result is VoteGranted)
        {
            _objects.Commit(key);
        }
        return result;
    }

    [Fact]
    public void An_undone_transaction_can_be_done_again()
    {
        var first = _objects.Store(1, 0, "a");
        var second = _objects.Store(1, first, "b");
        Assert.Equal([1UL], Assert.IsType<VoteGranted>(Undo(second)).Changed);
        Assert.Equal("a", _objects.Load(1));
        Undo(_objects.Commits[^1].Tid);
        Assert.Equal("b", _objects.Load(1));
    }

    [Fact]
    public void An_undone_creation_removes_the_object()
    {
        var first = _objects.Store(1, 0, "a");
        Undo(first);
        Assert.Null(_objects.Load(1));
        Assert.Equal(0, _objects.Database.Progress.Objects);
        Undo(_objects.Commits[^1].Tid);
        Assert.Equal("a", _objects.Load(1));
    }

    [Claim("35")]
    [Fact]
    public void Several_transactions_are_undone_together_from_the_newest_on()
    {
        var first = _objects.Store(1, 0, "a");
        var second = _objects.Store(1, first, "b");
        var third = _objects.Store(1, second, "c");
        Assert.IsType<VoteRefused>(Undo(second));
        Assert.IsType<VoteGranted>(Undo(third, second));
        Assert.Equal("a", _objects.Load(1));
    }

    [Fact]
    public void Packed_transactions_cannot_be_undone()
    {
        var first = _objects.Store(1, 0, "a");
        _objects.Apply(ObjectCommands.Pack(first));
        Assert.Equal(VoteRefusal.NothingToUndo, Assert.IsType<VoteRefused>(Undo(first)).Reason);
    }

    /// <summary>Each replica removes old revisions at its own pace. No command may depend on it.</summary>
    [Fact]
    public void A_vote_has_the_same_result_before_and_after_the_removal_of_old_revisions()
    {
        using var other = new TestDatabase();
        foreach (var objects in new[] { _objects, other })
        {
            var first = objects.Store(1, 0, "a");
            var second = objects.Store(1, first, "b");
            objects.Apply(ObjectCommands.Pack(second));
            while (objects == _objects && objects.Database.RemoveOldRevisions(1))
            {
            }
            objects.Vote(objects.Begin(), writer => writer.Store(1, second, TestDatabase.Bytes("c")));
            var refused = Assert.IsType<VoteRefused>(objects.Vote(objects.Begin(), writer => writer.Undo(first)));
            Assert.Equal(VoteRefusal.NothingToUndo, refused.Reason);
        }
        Assert.Equal(_objects.Database.Progress, other.Database.Progress);
    }

    /// <summary>A replica that was built from a snapshot votes on all transactions that wait.</summary>
    [Fact]
    public void An_undo_that_waits_is_refused_when_its_transaction_is_packed()
    {
        var first = _objects.Store(1, 0, "a");
        _objects.Vote(_objects.Begin(), writer => writer.Store(1, first, TestDatabase.Bytes("b")));
        var undo = _objects.Begin();
        Assert.Null(_objects.Vote(undo, writer => writer.Undo(first)));
        _objects.Apply(ObjectCommands.Pack(first));
        Assert.Equal(VoteRefusal.NothingToUndo, Assert.IsType<VoteRefused>(_objects.Votes[undo]).Reason);
        using var copy = _objects.Copy();
        Assert.Equal(_objects.Database.OpenTransactions, copy.OpenTransactions);
    }

    public void Dispose() => _objects.Dispose();
}
