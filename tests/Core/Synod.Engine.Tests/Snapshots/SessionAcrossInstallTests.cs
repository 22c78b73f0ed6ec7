using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Watches;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>
/// A node's session is opened a second time, because an opening of an earlier life came between. The node takes the
/// later session, whether it comes by decree or within a snapshot.
/// </summary>
public sealed class SessionAcrossInstallTests
{
    private const ulong Mine = 71;
    private const ulong OfAnEarlierLife = 70;
    private const ulong Next = 72;
    private static readonly Instant Now = new(1_000_000_000);
    private static readonly NodeId Self = new(1);
    private static readonly Configuration Alone = new(1, [Self], QuorumSystem.Majority(1));

    private readonly ByteBlocks _blocks = new();
    private readonly ReplicatedState _state = new(0, new OrderedStore());
    private readonly SnapshotBoard _board = new(static () => { }, static () => { });
    private readonly Mailbox<ApplyBatch> _batches;
    private readonly SessionBoard _sessions;
    private readonly ApplyActor _apply;

    public SessionAcrossInstallTests()
    {
        var options = new NodeOptions
        {
            Self = Self,
            ClusterId = 1,
            Identity = new DataIdentity(17),
            Members = [new InitialMember(Self, "n1", ["http://here"])],
        };
        var files = new SnapshotMailboxes(static () => { }, static () => { });
        var node = new NodeContext(
            options, new ScriptedPeers(), new WholeNode.QuietObserver(), new StateMachineService(), _state,
            new SplitMix64(1),
            new NodeWakes(static () => { }, static () => { }, static () => { }));
        _batches = node.Queues.Batches;
        _sessions = node.Sessions;
        _sessions.Nonce = Mine;
        _apply = new ApplyActor(
            node, new SnapshotTaker(options, _board, files.Pieces, default, 0), new SnapshotBuilder(
                options, _board, _state),
            new ChosenFile(null, options.Identity), []);
    }

    [Fact]
    public void A_session_that_was_opened_again_within_a_snapshot_takes_the_place_of_the_old_one()
    {
        LearnedDecree[] log = [Open(1, Mine), Open(2, OfAnEarlierLife), Open(3, Mine)];
        Apply(log[0]);
        Assert.Equal(1UL, _sessions.Session);
        var waiting = new RecordedWrite([1]);
        var batch = new ApplyBatch();
        batch.Registrations.Add(new Registration(1, 1, waiting));
        _batches.TryPost(batch);
        _apply.Turn(Now);
        Install(log);
        Assert.Equal(new Slot(3), _state.AppliedUpTo);
        Assert.Equal(3UL, _sessions.Session);
        Assert.Equal(Failure.Stopped, waiting.Ended.Failure); // The old session is gone, so the outcome is unknown.
    }

    /// <summary>
    /// The core draws a new nonce while the apply actor takes the session that was opened under the old one.
    /// </summary>
    [Fact]
    public void A_session_under_the_next_nonce_takes_the_place_of_one_under_the_last()
    {
        Apply(Open(1, Mine));
        Apply(Open(2, OfAnEarlierLife));
        Assert.Equal(0UL, _sessions.Session);
        Apply(Open(3, Mine));
        Assert.Equal(3UL, _sessions.Session);
        _sessions.Nonce = Next;
        Apply(Open(4, Next));
        Assert.Equal(4UL, _sessions.Session);
        Apply(Open(5, Next));
        Assert.Equal(4UL, _sessions.Session); // A copy of the same opening changes nothing.
    }

    private void Apply(LearnedDecree decree)
    {
        var batch = new ApplyBatch();
        batch.Decrees.Add(decree);
        _batches.TryPost(batch);
        _apply.Turn(Now);
    }

    /// <summary>Gives the apply actor a snapshot of another replica that has applied the log.</summary>
    private void Install(LearnedDecree[] log)
    {
        var elsewhere = new ReplicatedState(0, new OrderedStore());
        foreach (var decree in log)
        {
            elsewhere.Apply(decree, static _ => false);
        }
        var cursor = elsewhere.OpenCursor(1, Alone);
        var offset = 0L;
        while (!cursor.IsAtEnd)
        {
            var bytes = cursor.Next(1 << 16);
            _board.Building.TryPost(new SnapshotPiece(
                SnapshotOrigin.Peer, log[^1].Slot, offset, bytes, cursor.IsAtEnd
                    ? SnapshotStep.Last : SnapshotStep.Piece));
            offset += bytes.Length;
            _apply.Turn(Now);
        }
        _batches.TryPost(new ApplyBatch { Install = log[^1].Slot });
        _apply.Turn(Now);
    }

    private LearnedDecree Open(ulong slot, ulong nonce) => new(new Slot(slot), new Decree(
        DecreeKind.Command, new Value(new CommandEnvelope(EnvelopeKind.OpenSession, 1, nonce, 0).Wrap([], _blocks))));
}
