using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class RestoreTests : IDisposable
{
    private readonly TestDatabase _objects = new();

    public void Dispose() => _objects.Dispose();

    [Fact]
    public void Restored_transactions_keep_their_numbers_and_revisions()
    {
        Assert.True(_objects.Apply(Restore(0, (10, [(1, "a"), (2, "b")]), (20, [(2, null), (1, "c"), (1, "d")]))));
        Assert.Equal([10UL, 20UL], _objects.Commits.Select(static commit => commit.Tid));
        Assert.Equal([1UL, 2UL], _objects.Commits[1].Oids);
        Assert.Equal(("a", "b"), (_objects.Load(1, 20), _objects.Load(2, 20)));
        Assert.Equal(("d", null), (_objects.Load(1), _objects.Load(2)));
        var progress = _objects.Database.Progress;
        Assert.Equal((20UL, 2UL, 1L, 3L), (progress.LastTid, progress.LastOid, progress.Objects, progress.Bytes));
        Assert.True(_objects.Apply(Restore(20, (21, [(1, "e")]))));
        Assert.Equal("e", _objects.Load(1));
    }

    [Claim("36")]
    [Fact]
    public void Nothing_is_restored_if_a_transaction_is_unknown_or_out_of_order()
    {
        var last = _objects.Store(1, 0, "a");
        Assert.False(_objects.Apply(Restore(0, (last + 1, [(1, "b")]))));
        Assert.False(_objects.Apply(Restore(last, (last, [(1, "b")]))));
        Assert.False(_objects.Apply(Restore(last, (last + 2, [(1, "b")]), (last + 1, [(1, "c")]))));
        Assert.Equal("a", _objects.Load(1));
        Assert.Single(_objects.Commits);
    }

    [Fact]
    public void Nothing_is_restored_to_an_object_that_another_transaction_has_locked()
    {
        var key = _objects.Begin();
        Assert.IsType<VoteGranted>(_objects.Vote(key, static writer => writer.Store(1, 0, TestDatabase.Bytes("a"))));
        Assert.False(_objects.Apply(Restore(0, (10, [(1, "b")]))));
        Assert.True(_objects.Apply(Restore(0, (10, [(2, "b")]))));
        _objects.Commit(key);
        Assert.Equal("a", _objects.Load(1));
    }

    [Fact]
    public void A_transaction_that_was_packed_elsewhere_cannot_be_undone()
    {
        // Its earlier revisions are missing, so an undo would delete its objects.
        var packed = TransactionInfo.None with { Status = TransactionInfo.Packed };
        var operations = new OperationWriter();
        operations.Restore(1, 0, TestDatabase.Bytes("a"));
        Assert.True(_objects.Apply(ObjectCommands.RestoreTransactions(0, [(10, packed, operations.Take())])));
        var refused = Assert.IsType<VoteRefused>(_objects.Vote(_objects.Begin(), static writer => writer.Undo(10)));
        Assert.Equal(VoteRefusal.NothingToUndo, refused.Reason);
    }

    private static byte[] Restore(
        ulong lastTid, params (ulong Tid, (ulong Oid, string? Data)[] Objects)[] transactions) =>
        ObjectCommands.RestoreTransactions(lastTid, transactions.Select(static transaction =>
        {
            var operations = new OperationWriter();
            foreach (var (oid, data) in transaction.Objects)
            {
                operations.Restore(oid, 0, data is null ? default(ReadOnlyMemory<byte>?) : TestDatabase.Bytes(data));
            }
            return (transaction.Tid, TransactionInfo.None, operations.Take());
        }));
}
