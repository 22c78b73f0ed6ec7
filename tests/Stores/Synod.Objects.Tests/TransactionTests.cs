using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class TransactionTests : IDisposable
{
    private readonly TestDatabase _objects = new();

    [Fact]
    public void Every_revision_can_be_read_with_its_end()
    {
        var first = _objects.Store(7, 0, "a");
        var second = _objects.Store(7, first, "b");
        Assert.True(second > first);
        Assert.Null(_objects.Load(7, first));
        Assert.Equal("a", _objects.Load(7, second));
        Assert.Equal("b", _objects.Load(7));
        Assert.True(_objects.Database.Tables.TryGetBefore(7, second, out var revision, out var end));
        Assert.Equal((first, second), (revision.Tid, end));
        Assert.True(_objects.Database.Tables.TryGetBefore(7, second + 1, out revision, out end));
        Assert.Equal((second, 0UL), (revision.Tid, end));
        Assert.Null(_objects.Load(8));
        Assert.Null(_objects.Load(6));
    }

    [Fact]
    public void The_first_committer_wins_and_the_other_can_merge()
    {
        var first = _objects.Store(7, 0, "a");
        var late = _objects.Begin();
        var second = _objects.Store(7, first, "b");
        var conflicts = Assert.IsType<VoteConflicts>(
            _objects.Vote(late, writer => writer.Store(7, first, TestDatabase.Bytes("c"))));
        var conflict = Assert.Single(conflicts.Conflicts);
        Assert.Equal((7UL, second, first), (conflict.Oid, conflict.Newest, conflict.Seen));
        Assert.False(_objects.Apply(ObjectCommands.Commit(late, 5000)));

        // The object is reserved, so no other transaction can change it before the next vote.
        var other = _objects.Begin();
        Assert.Null(_objects.Vote(other, writer => writer.Store(7, second, TestDatabase.Bytes("d"))));
        Assert.IsType<VoteGranted>(
            _objects.Vote(late, writer => writer.Store(7, second, TestDatabase.Bytes("b+c")), piece: 1));
        var merged = _objects.Commit(late);
        Assert.Equal("b+c", _objects.Load(7));
        Assert.Equal(merged, Assert.Single(Assert.IsType<VoteConflicts>(_objects.Votes[other]).Conflicts).Newest);
    }

    [Fact]
    public void Transactions_on_different_objects_do_not_wait_for_each_other()
    {
        var (one, other) = (_objects.Begin(), _objects.Begin());
        Assert.IsType<VoteGranted>(_objects.Vote(one, writer => writer.Store(1, 0, TestDatabase.Bytes("a"))));
        Assert.IsType<VoteGranted>(_objects.Vote(other, writer => writer.Store(2, 0, TestDatabase.Bytes("b"))));
        var tid = _objects.Commit(other);
        Assert.True(_objects.Commit(one) > tid); // Numbers have the order of the commits, not of the votes.
    }

    [Fact]
    public void Two_transactions_that_check_what_the_other_writes_never_both_pass()
    {
        var (a, b) = (_objects.Store(1, 0, "a"), _objects.Store(2, 0, "b"));
        var (one, other) = (_objects.Begin(), _objects.Begin());
        Assert.IsType<VoteGranted>(_objects.Vote(one, writer =>
        {
            writer.Check(1, a);
            writer.Store(2, b, TestDatabase.Bytes("b2"));
        }));
        Assert.Null(_objects.Vote(other, writer =>
        {
            writer.Check(2, b);
            writer.Store(1, a, TestDatabase.Bytes("a2"));
        }));
        var tid = _objects.Commit(one);
        Assert.Equal(new VoteRefused(VoteRefusal.ReadConflict, 2, tid, b), _objects.Votes[other]);
        Assert.Equal("a", _objects.Load(1));
    }

    [Fact]
    public void Readers_of_one_object_do_not_wait_for_each_other()
    {
        var a = _objects.Store(1, 0, "a");
        for (var i = 10UL; i < 13; i++)
        {
            Assert.IsType<VoteGranted>(_objects.Vote(_objects.Begin(), writer =>
            {
                writer.Check(1, a);
                writer.Store(i, 0, TestDatabase.Bytes("x"));
            }));
        }
        var writing = _objects.Begin();
        Assert.Null(_objects.Vote(writing, writer => writer.Store(1, a, TestDatabase.Bytes("b"))));
        foreach (var open in _objects.Database.OpenTransactions.Where(open => open.Key != writing).ToList())
        {
            _objects.Apply(ObjectCommands.Abort(open.Key));
        }
        Assert.IsType<VoteGranted>(_objects.Votes[writing]);
    }

    [Fact]
    public void A_transaction_that_its_process_does_not_continue_loses_its_locks()
    {
        var dead = _objects.Begin();
        _objects.Vote(dead, writer => writer.Store(1, 0, TestDatabase.Bytes("a")));
        var (key, step, _) = Assert.Single(_objects.Database.OpenTransactions);
        _objects.Apply(ObjectCommands.Renew(dead));
        Assert.False(_objects.Apply(ObjectCommands.Expire(key, step)));
        Assert.True(_objects.Apply(ObjectCommands.Expire(key, step + 1)));
        Assert.Equal("ended 1", Assert.Single(_objects.Events));
        Assert.False(_objects.Apply(ObjectCommands.Commit(dead, 1)));
        Assert.Equal("b", _objects.Load(1) ?? "b");
        _objects.Store(1, 0, "c");
    }

    [Fact]
    public void Numbers_grow_whatever_the_clock_says()
    {
        _objects.Now = 5000;
        Assert.Equal(5000UL, _objects.Store(1, 0, "a"));
        _objects.Now = 100;
        Assert.Equal(5001UL, _objects.Store(2, 0, "a"));
        Assert.Equal(0x040d65_2000000000UL, TransactionTime.Next(0x040d5f7fffffffffUL));
        var time = new DateTime(2026, 11, 22, 0, 54, 31, 456, DateTimeKind.Utc).AddMicroseconds(700);
        Assert.Equal(0x040d2d1686371ad7UL >> 8, TransactionTime.Of(time) >> 8);
        Assert.InRange(TransactionTime.TimeOf(TransactionTime.Of(time))!.Value - time, TimeSpan.FromTicks(-10), TimeSpan.FromTicks(10));
    }

    [Fact]
    public void New_objects_get_numbers_above_all_that_were_ever_used()
    {
        Assert.Equal(1UL, _objects.Reserve(100));
        _objects.Store(1_000, 0, "a");
        Assert.Equal(1_001UL, _objects.Reserve(2));
        Assert.Equal(1_003UL, _objects.Reserve(2));
    }

    [Fact]
    public void Pieces_come_in_any_order_and_lost_ones_end_the_transaction()
    {
        var writer = new OperationWriter();
        writer.Store(1, 0, TestDatabase.Bytes("a"));
        var piece = writer.Take();
        var key = _objects.Begin();
        Assert.True(_objects.Apply(ObjectCommands.Add(key, 0, piece)));
        Assert.False(_objects.Apply(ObjectCommands.Add(key, 0, piece)));
        Assert.True(_objects.Apply(ObjectCommands.Add(key, 2, piece)));
        Assert.Equal(
            new VoteRefused(VoteRefusal.Unknown, 0, 0, 0), _objects.Vote(key, _ => { }, piece: 3));
        Assert.Empty(_objects.Database.OpenTransactions);
        key = _objects.Begin();
        Assert.True(_objects.Apply(ObjectCommands.Add(key, 1, piece)));
        Assert.True(_objects.Apply(ObjectCommands.Add(key, 0, piece)));
        Assert.IsType<VoteGranted>(_objects.Vote(key, _ => { }, piece: 2));
    }

    /// <summary>Such a record is in several commands, and its snapshot in several parts.</summary>
    [Fact]
    public void A_record_can_be_larger_than_a_command()
    {
        var text = new string('x', 3_000_000) + "end";
        var writer = new OperationWriter();
        writer.Store(1, 0, TestDatabase.Bytes(text));
        var key = _objects.Begin();
        var pieces = 0u;
        foreach (var piece in writer.TakePieces(500_000))
        {
            Assert.True(_objects.Apply(ObjectCommands.Add(key, pieces++, piece.Span)));
        }
        Assert.Equal(7u, pieces);
        Assert.IsType<VoteGranted>(_objects.Vote(key, _ => { }, pieces));
        _objects.Commit(key);
        Assert.Equal(text, _objects.Load(1));
        using var copy = _objects.Copy();
        Assert.True(copy.Tables.TryGetBefore(1, ulong.MaxValue, out var revision, out _));
        Assert.Equal(TestDatabase.Bytes(text), revision.Data!.Value);
    }

    /// <summary>Its first chunks were removed when it expired.</summary>
    [Fact]
    public void A_blob_without_all_chunks_is_refused()
    {
        var key = _objects.Begin();
        _objects.Apply(ObjectCommands.AddChunk(key, 0, 0, "a"u8));
        var (_, step, _) = Assert.Single(_objects.Database.OpenTransactions);
        Assert.True(_objects.Apply(ObjectCommands.Expire(key, step)));
        _objects.Apply(ObjectCommands.AddChunk(key, 0, 1, "b"u8));
        Assert.Equal(new VoteRefused(VoteRefusal.Unknown, 0, 0, 0), _objects.Vote(key, writer =>
        {
            writer.Store(1, 0, TestDatabase.Bytes("record"));
            writer.Blob(1, 0, 2);
        }));
        Assert.Empty(_objects.Database.OpenTransactions);
    }

    [Fact]
    public void Numbers_that_would_leave_none_for_later_objects_are_refused()
    {
        var refused = Assert.IsType<VoteRefused>(_objects.Vote(
            _objects.Begin(), static writer => writer.Store(ulong.MaxValue, 0, TestDatabase.Bytes("a"))));
        Assert.Equal(VoteRefusal.NumberTooHigh, refused.Reason);
        Assert.Equal(1UL, _objects.Reserve(1));
        var key = _objects.Begin();
        _objects.Apply(ObjectCommands.Vote(key, 0, [], Storage.TransactionInfo.None, long.MaxValue));
        Assert.Equal(VoteRefusal.NumberTooHigh, Assert.IsType<VoteRefused>(_objects.Votes[key]).Reason);
    }

    public void Dispose() => _objects.Dispose();
}
