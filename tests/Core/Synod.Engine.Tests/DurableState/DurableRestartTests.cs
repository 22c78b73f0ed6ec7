using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>A whole node restarts with a state machine that has stored its own state.</summary>
public sealed class DurableRestartTests
{
    private const int Commands = 25;
    private const int RoundsMax = 1000;
    private static readonly TimeSpan RoundStep = TimeSpan.FromMilliseconds(20);
    private static readonly NodeId Self = new(1);

    private readonly MemoryDisk _journal = new();
    private readonly MemoryDisk _snapshots = new();
    private Instant _now = new(1_000_000_000);
    private ulong _seed = 7;

    [Fact]
    public void Commands_that_the_state_machine_has_stored_are_not_applied_again()
    {
        var file = new CounterFile();
        var first = Start(new DurableCounter(file));
        for (var i = 0; i < Commands; i++)
        {
            Count(first);
        }
        RunUntil(first, () => first.Snapshots!.Newest.Slot > Slot.Zero);
        Assert.True(first.Snapshots!.Newest.Slot < file.Slot); // So the journal has commands after the snapshot.

        var restarted = new DurableCounter(file);
        var second = Start(restarted);
        Count(second);
        Assert.Same(restarted, second.State.Machine);
        Assert.Single(restarted.Applied);
        Assert.Equal(Commands + 1UL, file.Total);

        // Without the stored state, the snapshot and the journal give the same.
        var third = Start(new DurableCounter(new CounterFile()));
        Count(third);
        Assert.Equal(Commands + 2UL, third.State.Machine.EffectSum);
    }

    private StateMachineNode Start(DurableCounter counter)
    {
        var identity = new DataIdentity(17);
        var directory = new DataDirectory(new MemoryDisk());
        directory.Save(DirectoryRecord.Fresh(identity, 1, Self, "n1"), static () => { });
        var options = new NodeOptions
        {
            Self = Self,
            ClusterId = 1,
            Identity = identity,
            Members = [new InitialMember(Self, "n1", ["http://here"])],
            Snapshots = new SnapshotOptions { EveryDecrees = 20 },
        };
        var node = new StateMachineNode(options, counter, new StateMachineService(), new NodeEnvironment(
            directory, new JournalOptions { Identity = identity }, new ScriptedPeers(), new WholeNode.QuietObserver(),
            _seed++,
            new NodeWakes(static () => { }, static () => { }, static () => { })));
        var opening = node.OpenJournal(_journal.Reopened(), _snapshots.Reopened());
        while (!opening.Step())
        {
            Assert.Null(node.Fault);
        }
        node.Start(opening, _journal);
        return node;
    }

    private void Count(StateMachineNode node)
    {
        var count = new CountRequest();
        node.Submit(count);
        RunUntil(node, () => count.Ended.Count == 1);
        Assert.Null(count.Ended.Failure);
    }

    private void RunUntil(StateMachineNode node, Func<bool> condition)
    {
        for (var round = 0; !condition(); round++)
        {
            Assert.True(round < RoundsMax, node.Fault ?? "too many rounds");
            _now += RoundStep;
            node.CoreTurn(_now);
            node.JournalTurn(_now);
            node.ApplyTurn(_now);
        }
    }

    private sealed class CountRequest() : CommandRequest(new byte[1])
    {
        public Endings Ended { get; } = new();

        public override void Applied(Outcome outcome, IStateMachine state) => Ended.Add(null);

        public override void Fail(Failure failure) => Ended.Add(failure);
    }
}
