using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Tests.Proofs;

public sealed class ProofPacketTests
{
    private static readonly NodeId Sender = new(2);

    private static readonly Proof Proof = new(
        Sender, [new(0, StoreCondition.Ready), new(62, StoreCondition.Incomplete, ProofStep.Files, IsDiskFull: true)],
        [new(new(1), LinkResult.Proved), new(new(3), LinkResult.Backlog)]);

    [Fact]
    public void An_answer_arrives_as_it_was_sent()
    {
        var read = Assert.IsType<ProofAnswer>(ProofPacket.Read(Sender, new ProofAnswer(7, Proof).Write()));

        Assert.Equal(7UL, read.Number);
        Assert.Equal(Proof.Copies, read.Proof.Copies);
        Assert.Equal(Proof.Links, read.Proof.Links);
    }

    [Fact]
    public void Only_a_whole_packet_is_read()
    {
        ProofPacket[] packets =
        [
            new ProofQuestion(1, [Sender]), new ProofAnswer(2, Proof), new LaneRequest(3, PeerLane.Bulk),
            new ReliefNotice(), new LaneProbe(4, PeerLane.Data), new LaneProbe(4, PeerLane.Control),
            new WaitNotice(63), new StandingNotice(new Standing(7, IsDrained: true)),
            new DrainRequest(5, IsUndo: true), new DrainAnswer(6, DrainResult.Needed),
            new ProofAnswer(7, Proof with { MayStop = true }),
        ];
        foreach (var bytes in packets.Select(static packet => packet.Write().ToArray()))
        {
            Assert.Equal(bytes, ProofPacket.Read(Sender, bytes)!.Write().ToArray());
            Assert.Null(ProofPacket.Read(Sender, bytes.Append((byte)0).ToArray()));
            Assert.All(
                Enumerable.Range(0, bytes.Length),
                length => Assert.Null(ProofPacket.Read(Sender, bytes.AsMemory(0, length))));
        }
    }
}
