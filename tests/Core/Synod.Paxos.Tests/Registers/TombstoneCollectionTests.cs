using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public sealed class TombstoneCollectionTests
{
    private static readonly Ballot Deletion = new(4, new NodeId(1), 1);
    private static readonly RegisterState Tombstone = new(Deletion, Deletion, Value.FromText("deleted"));
    private readonly TombstoneCollection _collection = new(Acceptors.Three, [new(1), new(2), new(3), new(4)], Deletion);

    [Checklist("41")]
    [Fact]
    public void All_voters_must_hold_the_tombstone_and_all_nodes_must_have_finished_their_changes()
    {
        Assert.Equal(CollectionPhase.Spreading, _collection.Step(Tombstone.Report(new NodeId(1))));
        Assert.Equal(CollectionPhase.Spreading, _collection.Step(Tombstone.Report(new NodeId(2))));
        // Old answers and answers of others do not count.
        Assert.Equal(CollectionPhase.Spreading, _collection.Step(default(RegisterState).Report(new NodeId(3))));
        Assert.Equal(CollectionPhase.Spreading, _collection.Step(Tombstone.Report(new NodeId(4))));
        _collection.Step(new Settled(new NodeId(4), Deletion));
        Assert.Equal(CollectionPhase.Settling, _collection.Step(Tombstone.Report(new NodeId(3))));
        _collection.Step(new Settled(new NodeId(4), new Ballot(1, new NodeId(1), 1)));
        for (var node = 1u; node <= 3; node++)
        {
            Assert.Equal(CollectionPhase.Settling, _collection.Step(new Settled(new NodeId(node), Deletion)));
        }
        Assert.Equal(CollectionPhase.Removing, _collection.Step(new Settled(new NodeId(4), Deletion)));
    }

    [Checklist("41")]
    [Fact]
    public void A_removal_raises_the_floor_above_that_of_every_node()
    {
        // Node 3 has forwarded a change and named its floor, 20. The message is still under way.
        for (var node = 1u; node <= 3; node++)
        {
            _collection.Step(Tombstone.Report(new NodeId(node)));
        }
        Assert.Throws<InvariantViolatedException>(() => _collection.Remove(version: 5));
        for (var node = 1u; node <= 4; node++)
        {
            _collection.Step(new Settled(new NodeId(node), Deletion, Floor: node == 3 ? 20u : 7u));
        }
        Assert.Equal(new Collect(Deletion, 21), _collection.Remove(version: 5));
        Assert.Equal(new Collect(Deletion, 30), _collection.Remove(version: 30));
        // The acceptor of the receiver has a lower floor, and its register has low ballots. Its floor rises
        // nevertheless.
        Assert.True(new RegisterFloor(12).TryCollect(Tombstone, _collection.Remove(version: 5), out var floor));
        Assert.Equal(new RegisterFloor(21), floor);
    }

    [Checklist("41")]
    [Fact]
    public void An_acceptor_removes_only_the_tombstone_that_was_collected()
    {
        var floor = new RegisterFloor(1);
        var later = new Ballot(5, new NodeId(2), 1);
        var changed = new RegisterState(later, later, Value.FromText("new"));
        Assert.False(floor.TryCollect(changed, new Collect(Deletion, 0), out var same));
        Assert.Equal(floor, same);
        Assert.False(floor.TryCollect(floor.Absent, new Collect(Deletion, 0), out _));
        Assert.True(floor.TryCollect(Tombstone, new Collect(Deletion, 0), out var next));
        Assert.Equal(new RegisterFloor(4), next);
    }

    [Checklist("41", "42")]
    [Fact]
    public void The_floor_covers_the_promise_and_the_version_and_never_falls()
    {
        var promised = Tombstone with { Promised = new Ballot(7, new NodeId(2), 1) };
        Assert.True(default(RegisterFloor).TryCollect(promised, new Collect(Deletion, 0), out var next));
        Assert.Equal(new RegisterFloor(7), next);
        Assert.True(default(RegisterFloor).TryCollect(promised, new Collect(Deletion, Floor: 9), out next));
        Assert.Equal(new RegisterFloor(9), next);
        Assert.True(new RegisterFloor(12).TryCollect(promised, new Collect(Deletion, 0), out next));
        Assert.Equal(new RegisterFloor(12), next);
        Assert.Equal(new RegisterFloor(12), next.AtLeast(3));
    }

    [Checklist("13", "41")]
    [Fact]
    public void A_register_that_is_absent_refuses_every_ballot_up_to_the_floor()
    {
        var self = new NodeId(1);
        var absent = new RegisterFloor(7).Absent;
        var old = new Ballot(7, new NodeId(9), 1);
        Assert.Equal(ReplyKind.Nack, absent.Step(self, new Accept(old, Value.FromText("old"), default), out _).Kind);
        var refusal = absent.Step(self, new Prepare(old), out var same);
        Assert.Equal((ReplyKind.Nack, absent), (refusal.Kind, same));
        var next = new BallotCounter(new NodeId(9), 1, 0).Next(refusal.Promised);
        Assert.Equal(ReplyKind.Promise, absent.Step(self, new Prepare(next), out _).Kind);
        Assert.Equal(default, default(RegisterFloor).Absent);
    }

    [Fact]
    public void A_promise_without_a_value_can_be_forgotten_at_any_time()
    {
        var promised = new RegisterState(new Ballot(8, new NodeId(2), 1), Ballot.None, null);
        Assert.True(new RegisterFloor(3).TryForget(promised, out var next));
        Assert.Equal(new RegisterFloor(8), next);
        Assert.False(next.TryForget(Tombstone, out var same));
        Assert.Equal(next, same);
    }
}
