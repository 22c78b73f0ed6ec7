using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>
/// A state machine that stores its own state has effects of commands that the log does not yet know to be chosen.
/// </summary>
public sealed class DurableStateTests
{
    private const ulong Session = 1;
    private const ulong SnapshotEvery = 1000;
    private static readonly Instant Now = new(1_000_000_000);
    private static readonly NodeId Self = new(1);
    private static readonly Configuration Alone = new(1, [Self], QuorumSystem.Majority(1));

    private readonly ByteBlocks _blocks = new();
    private readonly SnapshotBoard _board = new(static () => { }, static () => { });
    private readonly SnapshotMailboxes _files = new(static () => { }, static () => { });

    [Fact]
    public void A_command_that_is_chosen_again_after_a_restart_runs_once()
    {
        var file = new CounterFile();
        var before = new ReplicatedState(0, new DurableCounter(file));
        Apply(before, OpenSession(), Command(2, 1));
        var restarted = new DurableCounter(file);
        var after = new ReplicatedState(0, restarted);
        Apply(after, OpenSession(), Command(2, 1), Command(3, 1), Command(4, 2));
        Assert.Equal([new Slot(4)], restarted.Applied);
        Assert.Equal(2UL, file.Total);
    }

    [Fact]
    public void No_snapshot_and_no_effect_sum_come_from_a_state_that_is_ahead_of_the_log()
    {
        const ulong ahead = DivergenceJudge.EverySlots + 10;
        var state = new ReplicatedState(
            0, new DurableCounter(new CounterFile { Slot = new Slot(ahead), Total = ahead - 1 }));
        var (apply, queues) = Start(state);
        _board.IsOwnWanted = true;
        Apply(apply, queues, [OpenSession(), .. Commands(2, ahead - 1)]);
        Assert.False(queues.EffectSums.TryTake(out _));
        Assert.False(_files.Pieces.TryTake(out _));
        Apply(apply, queues, Commands(ahead, 2 * DivergenceJudge.EverySlots));
        Assert.True(queues.EffectSums.TryTake(out var sum));
        Assert.Equal(
            new EffectSumAt(new Slot(2 * DivergenceJudge.EverySlots), 2 * DivergenceJudge.EverySlots - 1), sum);
        Assert.True(_files.Pieces.TryTake(out var piece));
        Assert.Equal(new Slot(ahead), piece.Slot);
    }

    [Fact]
    public void A_peers_snapshot_replaces_the_stored_state_even_if_that_is_newer()
    {
        var present = new DurableCounter(new CounterFile { Slot = new Slot(9), Total = 8 });
        var state = new ReplicatedState(0, present);
        var (apply, queues) = Start(state);
        Apply(apply, queues, OpenSession());
        Receive(apply, SnapshotOf(OpenSession(), Command(2, 1), Command(3, 2)), new Slot(3));
        queues.Batches.TryPost(new ApplyBatch { Install = new Slot(3) });
        Apply(apply, queues, Command(4, 2), Command(5, 3));
        var installed = Assert.IsType<DurableCounter>(state.Machine);
        Assert.Same(present.Built, installed);
        Assert.Equal([new Slot(5)], installed.Applied); // Slot 4 repeats a command of the snapshot.
        Assert.Equal(3UL, installed.EffectSum);
        Assert.True(present.IsDisposed);
        Assert.False(installed.IsDisposed);
    }

    [Fact]
    public void A_node_that_stops_releases_the_snapshots_that_it_reads_and_builds()
    {
        var present = new DurableCounter(new CounterFile());
        var (apply, queues) = Start(new ReplicatedState(0, present));
        Receive(apply, SnapshotOf(OpenSession(), Command(2, 1)), new Slot(2));
        Apply(apply, queues, [OpenSession(), .. Commands(2, SnapshotEvery)]);
        Assert.Equal(0, present.CursorsClosed);
        apply.Stop(Failure.Stopped);
        apply.Stop(Failure.Stopped);
        Assert.Equal(1, present.CursorsClosed);
        Assert.True(present.Built!.IsDisposed);
        Assert.False(present.IsDisposed); // The host disposes it.
    }

    private (ApplyActor Apply, NodeQueues Queues) Start(ReplicatedState state)
    {
        var options = new NodeOptions
        {
            Self = Self,
            ClusterId = 1,
            Identity = new DataIdentity(17),
            Members = [new InitialMember(Self, "n1", ["http://here"])],
            Snapshots = new SnapshotOptions { EveryDecrees = SnapshotEvery },
        };
        state.Configuration = Alone;
        var node = new NodeContext(
            options, new ScriptedPeers(), new WholeNode.QuietObserver(), new StateMachineService(), state,
            new SplitMix64(1),
            new NodeWakes(static () => { }, static () => { }, static () => { }));
        return (new ApplyActor(
            node, new SnapshotTaker(options, _board, _files.Pieces, default, 0), new SnapshotBuilder(
                options, _board, state),
            new ChosenFile(null, options.Identity), []), node.Queues);
    }

    private static void Apply(ReplicatedState state, params LearnedDecree[] decrees)
    {
        foreach (var decree in decrees)
        {
            state.Apply(decree, static _ => false);
        }
    }

    private static void Apply(ApplyActor apply, NodeQueues queues, params LearnedDecree[] decrees)
    {
        var batch = new ApplyBatch();
        batch.Decrees.AddRange(decrees);
        queues.Batches.TryPost(batch);
        apply.Turn(Now);
    }

    private static StateCursor SnapshotOf(params LearnedDecree[] log)
    {
        var peer = new ReplicatedState(0, new DurableCounter(new CounterFile()));
        Apply(peer, log);
        return peer.OpenCursor(1, Alone);
    }

    private void Receive(ApplyActor apply, StateCursor cursor, Slot slot)
    {
        for (var offset = 0L; !cursor.IsAtEnd;)
        {
            var bytes = cursor.Next(1 << 16);
            _board.Building.TryPost(new SnapshotPiece(
                SnapshotOrigin.Peer, slot, offset, bytes, cursor.IsAtEnd ? SnapshotStep.Last : SnapshotStep.Piece));
            offset += bytes.Length;
            apply.Turn(Now);
        }
    }

    private LearnedDecree OpenSession() =>
        Decree(Session, new CommandEnvelope(EnvelopeKind.OpenSession, Self.Number, 71, 0));

    private LearnedDecree Command(ulong slot, ulong sequence) =>
        Decree(slot, new CommandEnvelope(EnvelopeKind.Command, Session, sequence, sequence));

    /// <summary>New commands in all slots from the first to the last.</summary>
    private LearnedDecree[] Commands(ulong first, ulong last) =>
        [.. Enumerable.Range((int)first, (int)(last - first + 1)).Select(
            slot => Command((ulong)slot, (ulong)slot - 1))];

    private LearnedDecree Decree(ulong slot, CommandEnvelope envelope) =>
        new(new Slot(slot), new Decree(DecreeKind.Command, new Value(envelope.Wrap([], _blocks))));
}
