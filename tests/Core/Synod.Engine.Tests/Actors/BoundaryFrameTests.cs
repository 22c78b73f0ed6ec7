using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Contracts.Index;
using Synod.Contracts.Messages;
using Synod.Engine.DiskSpace;
using Synod.Engine.Divergence;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Membership;
using Synod.KeyValue.Leases;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Tests;

/// <summary>
/// One faulty peer whose frames have valid checksums: every kind of packet, with a boundary number at every place in
/// it, reaches a whole node while that node follows, campaigns, catches up and fetches a snapshot.
/// </summary>
public sealed class BoundaryFrameTests
{
    private const int FramesPerTurn = 100;
    private static readonly NodeId Faulty = new(2);
    private static readonly NodeId Sound = new(3);

    private static readonly ulong[] Numbers =
    [
        0, 1, 2, int.MaxValue, 1UL << 31, uint.MaxValue, 1UL << 32, (1UL << 62) - 1, 1UL << 62, (
            1UL << 62) + 1, long.MaxValue,
        1UL << 63, ulong.MaxValue - 1, ulong.MaxValue,
    ];

    private readonly WholeNode _world = new(options => options with
    {
        Members = [.. options.Members, new InitialMember(Faulty, "n2", []), new InitialMember(Sound, "n3", [])],
    });

    [Fact]
    public void No_frame_of_one_peer_stops_a_node_or_keeps_it_from_following_the_next_leader()
    {
        FollowNewLeader();
        foreach (var (name, sound) in Frames())
        {
            var sent = 0;
            for (var at = 0; at < sound.Length; at++)
            {
                foreach (var frame in Numbers.SelectMany(number => With(sound, at, number)))
                {
                    Post(Faulty, frame);
                    if (++sent % FramesPerTurn == 0)
                    {
                        Turn(name);
                    }
                }
            }
            Post(Faulty, sound);
            Turn(name);
        }
        Assert.True(_world.Node.Counters.MalformedPackets > 0);
        FollowNewLeader();
    }

    private void Turn(string name)
    {
        _world.Turn();
        Assert.True(_world.Observer.Faults.Count == 0, $"{name}: {string.Join(", ", _world.Observer.Faults)}");
    }

    /// <summary>The sound peer leads under the next ballot, and has a decree chosen.</summary>
    private void FollowNewLeader()
    {
        var status = _world.Node.Status;
        var ballot = status.Ballot.NextFor(Sound, 1);
        var next = status.ChosenUpTo.Next;
        _world.RunUntil("it applies what the next leader has chosen", () =>
        {
            Post(Sound, Packet(
                MessageKind.Accept, output => output.Accepts.Add(new Accept(ballot, next, Decree.NoOp, default))));
            Post(Sound, Packet(MessageKind.Chosen, output => output.Chosens.Add(new Chosen(ballot, next))));
            return _world.Node.Status.AppliedUpTo >= next;
        });
        Assert.Empty(_world.Observer.Faults);
    }

    private void Post(NodeId from, byte[] frame) => _world.Peers.Events.Add(
        new PeerEvent(PeerEventKind.Frame, from, PeerLane.Control, frame, DataIdentity.None, null));

    /// <summary>The frame with the number at a place, as one, four and eight bytes.</summary>
    private static IEnumerable<byte[]> With(byte[] frame, int at, ulong number)
    {
        foreach (var width in (int[])[1, 4, 8])
        {
            if (at + width <= frame.Length)
            {
                var changed = frame.ToArray();
                Span<byte> bytes = stackalloc byte[8];
                BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);
                bytes[..width].CopyTo(changed.AsSpan(at));
                yield return changed;
            }
        }
    }

    private static IEnumerable<(string Name, byte[] Frame)> Frames()
    {
        var ballot = new Ballot(3, Faulty, 1);
        var slot = new Slot(4);
        var decree = new Decree(DecreeKind.Command, Value.FromText("a"));
        var entry = new AcceptedEntry(slot, ballot, decree, false);
        yield return Message(MessageKind.Prepare, output => output.Prepares.Add(new Prepare(ballot, slot)));
        yield return Message(
            MessageKind.Promise, output => output.Promises.Add(new Promise(ballot, slot, slot, true, slot, [entry])));
        yield return Message(MessageKind.Nack, output => output.Nacks.Add(new Nack(ballot, ballot)));
        yield return Message(MessageKind.Accept, output => output.Accepts.Add(new Accept(ballot, slot, decree, slot)));
        yield return Message(MessageKind.Accepted, output => output.Accepteds.Add(new Accepted(ballot, slot, slot)));
        yield return Message(MessageKind.Chosen, output => output.Chosens.Add(new Chosen(ballot, slot)));
        yield return Message(MessageKind.Heartbeat, output => output.Heartbeats.Add(
            new Heartbeat(1, 1, 1, ballot, ballot, true, true, slot)));
        yield return Message(MessageKind.CatchUp, output => output.CatchUps.Add(new CatchUp(slot, slot)));
        yield return Message(MessageKind.Learn, output => output.Learns.Add(new Learn(slot, decree, true)));
        yield return Message(MessageKind.Confirm, output => output.Confirms.Add(new Confirm(ballot, 1)));
        yield return Message(MessageKind.Confirmed, output => output.Confirmeds.Add(new Confirmed(ballot, 1)));
        yield return Message(MessageKind.ReadIndex, output => output.ReadIndexes.Add(new ReadIndex(1, ballot, Faulty)));
        yield return Message(
            MessageKind.ReadIndexed, output => output.ReadIndexeds.Add(new ReadIndexed(1, slot, new NodeId(1))));
        yield return Message(MessageKind.Forward, output => output.Forwards.Add(new Forward(decree.Value)));
        yield return Message(
            MessageKind.TransferLeadership, output => output.LeadershipTransfers.Add(new TransferLeadership(ballot)));
        foreach (var kind in Enum.GetValues<SnapshotMessageKind>())
        {
            byte[] bytes = kind == SnapshotMessageKind.Piece ? [1, 2, 3] : [];
            yield return (
                $"snapshot, {kind}", Written(
                    writer => new SnapshotPacket(kind, 1, new Slot(1000), 0, 10, bytes).Write(writer)));
        }
        yield return ("effect sum", Written(
            writer => EffectSumPacket.Write(writer, 1, new EffectSumAt(new Slot(DivergenceJudge.EverySlots), 7))));
        yield return ("alarm", Written(writer => DiskSpacePacket.Write(writer, 1, true)));
        var question = new LeaderQuestionId(Faulty, 1, 1);
        var renewal = LeaseMessages.WriteQuestion([7], renews: true);
        yield return (
            "lease question", Written(writer => LeaderQueryPacket.Write(writer, 1, question, isReply: false, renewal)));
        var answers = LeaseMessages.WriteAnswers(1, [new LeaseAnswer(LeaseState.Alive, 10, 1)]);
        yield return (
            "lease reply", Written(writer => LeaderQueryPacket.Write(writer, 1, question, isReply: true, answers)));
        DataIdentity[] identities = [new(17), new(18), new(19)];
        yield return (
            "membership", Written(writer => new BootstrapPacket(1, true, identities, default).Write(writer)));
    }

    private static (string Name, byte[] Frame) Message(MessageKind kind, Action<ReplicaOutput> add) =>
        ($"{kind}", Packet(kind, add));

    internal static byte[] Packet(MessageKind kind, Action<ReplicaOutput> add) => Written(writer =>
    {
        var output = new ReplicaOutput();
        add(output);
        new PacketHeader(0, 1, 1).Write(writer);
        MessageCodec.Write(writer, output, new Outgoing(new NodeId(1), kind, 0, 0));
    });

    private static byte[] Written(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        return writer.Span.ToArray();
    }
}
