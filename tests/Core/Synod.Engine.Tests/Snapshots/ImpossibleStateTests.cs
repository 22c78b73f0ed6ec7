using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>Numbers that only a faulty peer sends must not end the nodes that store them.</summary>
public sealed class ImpossibleStateTests
{
    [Fact]
    public void A_snapshot_of_the_first_format_whose_clock_is_about_to_overflow_is_refused()
    {
        var header = new ByteWriter();
        new SnapshotHeader(1, 0, 1, [new NodeId(1)], new Slot(9), new OrderedStore().EffectSum).Write(header);
        var written = header.Span.ToArray();
        var first = new byte[written.Length + sizeof(ulong)]; // The clock is before the effect sum.
        written.AsSpan(..^sizeof(ulong)).CopyTo(first);
        BinaryPrimitives.WriteUInt64LittleEndian(first.AsSpan(written.Length - sizeof(ulong)), ulong.MaxValue);
        written.AsSpan(^sizeof(ulong)..).CopyTo(first.AsSpan(written.Length));
        var chain = SnapshotChunk.FirstChain;
        var installer = new StateInstaller(new OrderedStore());
        installer.Take(SnapshotChunk.Seal(
            (byte)SnapshotChunkKind.Header, SnapshotHeader.FirstFormatVersion, first, ref chain));
        Assert.NotNull(installer.Error);
    }

    [Fact]
    public void A_snapshot_with_a_client_session_of_a_later_slot_does_not_end_the_node_at_that_slot()
    {
        var peer = new SessionTable();
        for (var id = 1ul; id <= ClientSessionTable.SessionsMax; id++)
        {
            Assert.True(peer.Clients.TryOpen(id, new Slot(ulong.MaxValue - 1)));
        }
        var bytes = new ByteWriter();
        peer.Write(bytes);
        var reader = new ByteReader(bytes.Memory);
        var installed = SessionTable.Read(ref reader)!;
        Assert.False(installed.Clients.TryOpen(7, new Slot(7)));
        Assert.False(installed.Clients.TryOpen(ulong.MaxValue, new Slot(7)));
    }

    [Fact]
    public void Sessions_for_nodes_that_do_not_exist_leave_room_for_a_snapshot()
    {
        var state = new ReplicatedState(0, new OrderedStore())
        {
            Configuration = Configuration.OfMajority(1),
        };
        var blocks = new ByteBlocks();
        for (var node = 1ul; node <= 1023; node++)
        {
            var opening = new CommandEnvelope(EnvelopeKind.OpenSession, node, 77, 0);
            var value = new Value(opening.Wrap(new byte[SessionTable.AnnouncementBytesMax], blocks));
            state.Apply(new LearnedDecree(new Slot(node), new Decree(DecreeKind.Command, value)), static _ => false);
        }
        Assert.Equal((1ul, 0ul), (state.Sessions.SessionOf(new NodeId(1)), state.Sessions.SessionOf(new NodeId(2))));
        var cursor = state.OpenCursor(1, new Configuration(1, [new NodeId(1)], QuorumSystem.Majority(1)));
        while (!cursor.IsAtEnd)
        {
            cursor.Next(1 << 16);
        }
    }
}
