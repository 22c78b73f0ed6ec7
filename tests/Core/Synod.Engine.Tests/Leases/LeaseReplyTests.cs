using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.LeaderQueries;
using Synod.KeyValue.Leases;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Tests;

/// <summary>
/// Answers about leases from a faulty leader: they have valid checksums and numbers that make no sense.
/// </summary>
public sealed class LeaseReplyTests
{
    private static readonly NodeId Leader = new(3);

    private readonly WholeNode _world = new(options => options with
    {
        Members = [.. options.Members, new InitialMember(new NodeId(2), "n2", []), new InitialMember(Leader, "n3", [])],
    });

    private LeaderQuestionId? _asked;

    [Theory]
    [InlineData((byte)LeaseState.Alive, -1, 5_000_000)]
    [InlineData((byte)LeaseState.Alive, long.MinValue, 0)]
    [InlineData((byte)LeaseState.Alive, LeaseLimits.TtlSecondsMax + 1, ulong.MaxValue)]
    [InlineData((byte)77, 10, 5_000_000)]
    public void An_impossible_answer_of_a_leader_is_refused_and_the_next_one_counts(
        byte state, long ttlSeconds, ulong left)
    {
        _world.Peers.OnSent = (to, frame) =>
        {
            if (PacketStart.KindOf(frame) == PacketKind.LeaderQuery
                && LeaderQueryPacket.TryRead(frame, 1, out var id, out _, out _))
            {
                _asked = id;
            }
        };
        var renewal = new RecordedRenewal(7);
        _world.Node.Submit(renewal);
        _world.RunUntil("the leader is asked", () =>
        {
            Lead();
            return _asked is not null;
        });
        Answer(new LeaseAnswer((LeaseState)state, ttlSeconds, left));
        _world.Turn();
        Assert.Empty(_world.Observer.Faults);
        Assert.Equal(0, renewal.Ended.Count);
        Answer(new LeaseAnswer(LeaseState.Alive, 10, 11_000_000));
        _world.Turn();
        Assert.Equal(10, renewal.Seconds);
    }

    private void Answer(in LeaseAnswer answer)
    {
        var answers = LeaseMessages.WriteAnswers(1, [answer]);
        Post(writer => LeaderQueryPacket.Write(writer, 1, _asked!.Value, isReply: true, answers));
    }

    private void Lead() => Post(writer =>
    {
        var ballot = new Ballot(9, Leader, 1);
        var now = _world.Now.Nanoseconds;
        var output = new ReplicaOutput();
        output.Heartbeats.Add(new Heartbeat(now, now, 0, ballot, ballot, true, true, Slot.Zero));
        new PacketHeader(0, 1, 1).Write(writer);
        MessageCodec.Write(writer, output, new Outgoing(new NodeId(1), MessageKind.Heartbeat, 0, 0));
    });

    private void Post(Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        write(writer);
        _world.Peers.Events.Add(
            new PeerEvent(
                PeerEventKind.Frame, Leader, PeerLane.Control, writer.Span.ToArray(), DataIdentity.None, null));
    }
}
