using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>When the next snapshot of the own state is taken.</summary>
public sealed class SnapshotTakerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_a_refused_snapshot_would_have_covered_weighs_on(bool isDurable)
    {
        var board = new SnapshotBoard(static () => { }, static () => { });
        var files = new SnapshotMailboxes(static () => { }, static () => { });
        var options = new NodeOptions
        {
            Self = new NodeId(1),
            ClusterId = 1,
            Identity = new DataIdentity(17),
            Members = [],
            Snapshots = new SnapshotOptions { EveryDecrees = 10, JournalPerSnapshotMin = 1 },
        };
        var configuration = new Configuration(1, [new NodeId(1)], QuorumSystem.Majority(1));
        var taker = new SnapshotTaker(
            options, board, files.Pieces, new SnapshotFile(Slot.Zero, 500_000), 1_000_000);
        var state = new ReplicatedState(0, new OrderedStore()) { Configuration = configuration };
        var driver = new StateDriver(1);
        Assert.Equal(new Slot(10), NextBegun());
        board.OwnDurable = isDurable ? new Slot(10) : Slot.Zero;
        board.OwnEnded = new Slot(10);
        taker.Turn(new Instant(1), state);
        // A few bytes since: they are not worth another one, unless all those before still wait for one.
        Assert.Equal(isDurable ? Slot.Zero : new Slot(20), NextBegun());

        Slot NextBegun()
        {
            for (var i = 0; i < 10; i++)
            {
                state.Apply(driver.Next(), static _ => false);
                taker.Applied(state, 1);
            }
            var begun = Slot.Zero;
            while (taker.Turn(new Instant(1), state) != Instant.Never || files.Pieces.Count > 0)
            {
                begun = files.Pieces.TryTake(out var piece) ? piece.Slot : begun;
            }
            return begun;
        }
    }

    [Fact]
    public void Many_changes_of_members_make_a_snapshot_due_without_any_command()
    {
        var files = new SnapshotMailboxes(static () => { }, static () => { });
        var options = new NodeOptions { Self = new NodeId(1), ClusterId = 1, Identity = new(17), Members = [] };
        var taker = new SnapshotTaker(options, new(static () => { }, static () => { }), files.Pieces, default, 0);
        var state = new ReplicatedState(0, new OrderedStore());
        for (var slot = new Slot(1); files.Pieces.Count == 0 && slot.Number < 1000; slot = slot.Next)
        {
            var next = new Configuration(slot.Number + 1, [options.Self], QuorumSystem.Majority(1));
            state.Apply(new(slot, new(Paxos.Multi.DecreeKind.Configuration, next.ToValue())), static _ => false);
            taker.Applied(state, 1);
            taker.Turn(new Instant(1), state);
        }
        Assert.Equal(64UL, state.Configuration!.Number);
    }

    [Theory]
    [InlineData(0, 256)]
    [InlineData(200, 400)]
    public void Few_long_decrees_make_a_snapshot_due(long lastMegabytes, ulong decrees)
    {
        var files = new SnapshotMailboxes(static () => { }, static () => { });
        var options = new NodeOptions { Self = new NodeId(1), ClusterId = 1, Identity = new(17), Members = [] };
        var last = new SnapshotFile(Slot.Zero, lastMegabytes << 20);
        var taker = new SnapshotTaker(options, new(static () => { }, static () => { }), files.Pieces, last, 0);
        var configuration = new Configuration(1, [options.Self], QuorumSystem.Majority(1));
        var state = new ReplicatedState(0, new OrderedStore()) { Configuration = configuration };
        for (var driver = new StateDriver(1); files.Pieces.Count == 0 && state.AppliedUpTo.Number < 1000;)
        {
            state.Apply(driver.Next(), static _ => false);
            taker.Applied(state, 1 << 20);
            taker.Turn(new Instant(1), state);
        }
        Assert.Equal(decrees, state.AppliedUpTo.Number);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_snapshot_waits_until_the_decrees_since_the_last_outweigh_it(int journalPerSnapshot)
    {
        const int Puts = 400;
        var world = new WholeNode(adjust: o => o with
        {
            Snapshots = new SnapshotOptions { EveryDecrees = 10, JournalPerSnapshotMin = journalPerSnapshot },
        });
        world.Begin();
        for (var i = 0; i < Puts; i++)
        {
            var put = WholeNode.PutOf(100, $"key {i}");
            world.Node.Submit(put);
            world.RunUntil("the put is done", () => put.Ended.Count == 1);
        }
        world.RunUntil("a snapshot is there", () => world.Node.Snapshots!.Taken > 0);
        // Keys are only added: each snapshot is longer than the one before, and the next is further away.
        Assert.InRange(
            world.Node.Snapshots!.Taken,
            journalPerSnapshot == 0 ? Puts / 10 - 2 : 2,
            journalPerSnapshot == 0 ? Puts / 10 + 1 : 6);
    }
}
