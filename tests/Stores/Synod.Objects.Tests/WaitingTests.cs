using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Objects.Tests;

/// <summary>Who waits for whom, and for how long.</summary>
public sealed class WaitingTests : IDisposable
{
    private const uint Member = 3;

    private static readonly TransactionLimits Limits = new();

    private readonly TestDatabase _objects = new();

    private VoteResult? Vote(TransactionKey key, params ulong[] oids) => _objects.Vote(key, writer =>
        Array.ForEach(oids, oid => writer.Restore(oid, 0, TestDatabase.Bytes("x"))));

    /// <summary>Smaller transactions always hold one of its objects.</summary>
    [Fact]
    public void A_large_transaction_gets_its_turn()
    {
        var (one, other, large) = (_objects.Begin(), _objects.Begin(), _objects.Begin());
        Vote(one, 1);
        Vote(other, 2);
        Assert.Null(Vote(large, 1, 2));
        var (nextOne, nextOther) = (_objects.Begin(), _objects.Begin());
        Assert.Null(Vote(nextOne, 1));
        Assert.Null(Vote(nextOther, 2));
        _objects.Commit(one);
        Assert.DoesNotContain(nextOne, _objects.Votes.Keys);
        _objects.Commit(other);
        Assert.IsType<VoteGranted>(_objects.Votes[large]);
        _objects.Apply(ObjectCommands.Abort(large));
        Assert.IsType<VoteGranted>(_objects.Votes[nextOne]);
        Assert.IsType<VoteGranted>(_objects.Votes[nextOther]);
    }

    [Fact]
    public void A_transaction_that_no_longer_waits_stops_nobody()
    {
        var (holder, waiting, next) = (_objects.Begin(), _objects.Begin(), _objects.Begin());
        Vote(holder, 1);
        Assert.Null(Vote(waiting, 1, 2));
        Assert.Null(Vote(next, 2));
        using (var copy = _objects.Copy())
        {
            Assert.Equal(_objects.Database.OpenTransactions, copy.OpenTransactions);
        }
        _objects.Apply(ObjectCommands.Abort(waiting));
        Assert.IsType<VoteGranted>(_objects.Votes[next]);
    }

    [Fact]
    public void Merged_objects_stay_reserved_while_the_next_vote_waits()
    {
        var first = _objects.Store(1, 0, "a");
        _objects.Store(1, first, "b");
        var (merging, other, late) = (_objects.Begin(), _objects.Begin(), _objects.Begin());
        Assert.IsType<VoteConflicts>(_objects.Vote(merging, writer =>
        {
            writer.Store(1, first, TestDatabase.Bytes("c"));
            writer.Restore(2, 0, TestDatabase.Bytes("c"));
        }));
        Assert.IsType<VoteGranted>(Vote(other, 2));
        Assert.Null(Vote(late, 1));
        var seen = _objects.Commits[^1].Tid;
        Assert.Null(_objects.Vote(merging, writer => writer.Store(1, seen, TestDatabase.Bytes("b+c")), piece: 1));
        Assert.DoesNotContain(late, _objects.Votes.Keys);
        _objects.Commit(other);
        Assert.IsType<VoteGranted>(_objects.Votes[merging]);
    }

    [Fact]
    public void A_process_renews_the_transactions_of_its_clients_until_they_take_too_long()
    {
        var watch = new TransactionWatch(Member, 1, Limits);
        var open = new OpenTransactionInfo(new TransactionKey(watch.Owner, 1), 1, OpenState.Voted);
        Assert.Empty(Look(watch, default, open));
        Assert.Equal(ObjectCommands.Renew(open.Key), Look(watch, Limits.RenewEvery * 2, open));
        Assert.Empty(Look(watch, Limits.RenewEvery * 3, open with { Step = 2 }));
        Assert.Equal(ObjectCommands.Expire(open.Key, 3), Look(watch, Limits.VotedMax * 2, open with { Step = 3 }));
    }

    [Fact]
    public void Every_process_ends_the_transactions_of_others_that_do_not_continue()
    {
        var watch = new TransactionWatch(Member, 1, Limits);
        var owner = new TransactionWatch(Member + 1, 1, Limits).Owner;
        var open = new OpenTransactionInfo(new TransactionKey(owner, 1), 1, OpenState.Waiting);
        Assert.Empty(Look(watch, default, open));
        Assert.Empty(Look(watch, Limits.AbandonedAfter * 2, open with { Step = 2 }));
        open = open with { Step = 2 };
        Assert.Equal(ObjectCommands.Expire(open.Key, 2), Look(watch, Limits.AbandonedAfter * 4, open));
        // The transactions of an earlier process on the same member do not continue.
        open = open with { Key = new TransactionKey(new TransactionWatch(Member, 2, Limits).Owner, 1) };
        Assert.Equal(ObjectCommands.Expire(open.Key, 2), Look(watch, Limits.AbandonedAfter * 4, open));
    }

    [Fact]
    public void Objects_with_conflicts_are_reserved_for_a_short_time()
    {
        var watch = new TransactionWatch(Member, 1, Limits);
        var open = new OpenTransactionInfo(new TransactionKey(watch.Owner, 1), 1, OpenState.Conflicting);
        Assert.Empty(Look(watch, default, open));
        Assert.Empty(Look(watch, Limits.ReservedFor, open));
        Assert.Equal(ObjectCommands.Expire(open.Key, 1), Look(watch, Limits.ReservedFor * 2, open));
    }

    public void Dispose() => _objects.Dispose();

    /// <summary>The only command, or nothing.</summary>
    private static byte[] Look(TransactionWatch watch, TimeSpan now, OpenTransactionInfo open) =>
        watch.Look(default(Instant) + now, [open], static _ => true).SingleOrDefault((open.Key, [])).Command;
}
