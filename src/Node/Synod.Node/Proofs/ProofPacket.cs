using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>Asks a member for its proof, with the links from these members.</summary>
internal sealed record ProofQuestion(ulong Number, IReadOnlyList<NodeId> Members) : ProofPacket(Number);

/// <summary>It has no text, so that it also passes a link that loses long packets.</summary>
internal sealed record ProofAnswer(ulong Number, Proof Proof) : ProofPacket(Number);

/// <summary>Asks a member to send a <see cref="LaneProbe"/>.</summary>
internal sealed record LaneRequest(ulong Number, PeerLane Lane) : ProofPacket(Number);

/// <summary>A long message that waits behind all others on its lane.</summary>
internal sealed record LaneProbe(ulong Number, PeerLane Lane) : ProofPacket(Number)
{
    /// <summary>That is several packets, also in a network with jumbo frames.</summary>
    public const int LongBytes = 16 << 10;

    /// <summary>A lane that carries this in a quick step has room for an election beside the heartbeats.</summary>
    private const int ControlBytes = 3 << 10;

    public int Bytes => Lane == PeerLane.Control ? ControlBytes : LongBytes;
}

/// <summary>Writes of the sender wait. Each voter then gets a verdict, because any can lead their store.</summary>
internal sealed record WaitNotice(uint Store) : ProofPacket(0);

/// <summary>Tells a member whose Redis commands wait that a majority has just proved quick steps without it.</summary>
internal sealed record ReliefNotice() : ProofPacket(0);

internal sealed record StandingNotice(Standing Standing) : ProofPacket(0);

/// <summary>Asks a member to begin or end its drain. It is repeated until the answer comes.</summary>
internal sealed record DrainRequest(ulong Number, bool IsUndo) : ProofPacket(Number);

internal sealed record DrainAnswer(ulong Number, DrainResult Result) : ProofPacket(Number);

/// <summary>A message about proofs. All but the <see cref="LaneProbe"/> use the control lane.</summary>
/// <param name="Number">A random number that the answer repeats, so that no late answer counts.</param>
internal abstract record ProofPacket(ulong Number)
{
    /// <summary>Only members of 0.5.0 use these bytes of each link.</summary>
    private const int LineSpeedBytes = 2;

    private enum Kind : byte
    {
        Question = 1,
        Answer = 2,
        Request = 3,
        Probe = 4,
        Wait = 5,
        Standing = 6,
        DrainRequest = 7,
        DrainAnswer = 8,
        Relief = 9,
    }

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static ProofPacket? Read(NodeId from, ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (!r.TryBegin(MemberTopic.Proofs))
        {
            return null;
        }
        var number = r.U64();
        ProofPacket? packet = (Kind)r.U8() switch
        {
            Kind.Question => new ProofQuestion(number, ReadMembers(ref r)),
            Kind.Answer => new ProofAnswer(number, ReadProof(from, ref r)),
            Kind.Request => new LaneRequest(number, ReadLane(ref r)),
            Kind.Probe => new LaneProbe(number, ReadLane(ref r)),
            Kind.Wait => new WaitNotice(r.U8()),
            Kind.Relief => new ReliefNotice(),
            Kind.Standing => new StandingNotice(new Standing(r.U8(), r.Flag())),
            Kind.DrainRequest => new DrainRequest(number, r.Flag()),
            Kind.DrainAnswer => new DrainAnswer(number, (DrainResult)r.U8()),
            _ => null,
        };
        if (packet is LaneProbe probe)
        {
            r.Skip(probe.Bytes);
        }
        return r.IsBad || !r.IsAtEnd ? null : packet;
    }

    public ReadOnlyMemory<byte> Write()
    {
        var writer = new ByteWriter(64);
        writer.Begin(MemberTopic.Proofs);
        writer.U64(Number);
        switch (this)
        {
            case ProofQuestion question:
                writer.U8((byte)Kind.Question);
                Write(writer, question.Members);
                break;
            case ProofAnswer answer:
                writer.U8((byte)Kind.Answer);
                Write(writer, answer.Proof);
                break;
            case LaneRequest request:
                writer.U8((byte)Kind.Request);
                writer.U8((byte)request.Lane);
                break;
            case WaitNotice wait:
                writer.U8((byte)Kind.Wait);
                writer.U8(checked((byte)wait.Store));
                break;
            case ReliefNotice:
                writer.U8((byte)Kind.Relief);
                break;
            case StandingNotice notice:
                writer.U8((byte)Kind.Standing);
                writer.U8(notice.Standing.Priority);
                writer.Flag(notice.Standing.IsDrained);
                break;
            case DrainRequest request:
                writer.U8((byte)Kind.DrainRequest);
                writer.Flag(request.IsUndo);
                break;
            case DrainAnswer answer:
                writer.U8((byte)Kind.DrainAnswer);
                writer.U8((byte)answer.Result);
                break;
            case LaneProbe probe:
                writer.U8((byte)Kind.Probe);
                writer.U8((byte)probe.Lane);
                WritePadding(writer, probe.Bytes);
                break;
        }
        return writer.Memory;
    }

    private static void Write(ByteWriter writer, IReadOnlyList<NodeId> members)
    {
        writer.U8(checked((byte)members.Count));
        foreach (var member in members)
        {
            writer.U32(member.Number);
        }
    }

    private static PeerLane ReadLane(ref ByteReader r)
    {
        var lane = (PeerLane)r.U8();
        if (!Enum.IsDefined(lane))
        {
            r.Bad();
        }
        return lane;
    }

    private static List<NodeId> ReadMembers(ref ByteReader r)
    {
        List<NodeId> members = [];
        for (var left = r.U8(); left > 0; left--)
        {
            members.Add(new NodeId(r.U32()));
        }
        return members;
    }

    private static void Write(ByteWriter writer, Proof proof)
    {
        writer.U8(checked((byte)proof.Copies.Count));
        foreach (var copy in proof.Copies)
        {
            writer.U32(copy.Store);
            writer.U8((byte)copy.Condition);
            writer.U8((byte)(copy.Missing ?? 0));
            writer.Flag(copy.IsDiskFull);
            writer.Flag(copy.IsSlow);
        }
        writer.U8(checked((byte)proof.Links.Count));
        foreach (var link in proof.Links)
        {
            writer.U32(link.From.Number);
            writer.U8((byte)link.Result);
            writer.Flag(link.IsSlow);
            // Members of 0.5.0 read here whether the line is narrow, and its speed. 0 means that it is unknown.
            writer.Flag(link.IsSlow);
            writer.U8(0);
        }
        writer.Flag(proof.MayStop);
    }

    private static Proof ReadProof(NodeId member, ref ByteReader r)
    {
        List<CopyProof> copies = [];
        for (var left = r.U8(); left > 0; left--)
        {
            var copy = new CopyProof(r.U32(), (StoreCondition)r.U8(), (ProofStep)r.U8(), r.Flag())
            {
                IsSlow = r.Flag(),
            };
            copies.Add(copy.Missing == 0 ? copy with { Missing = null } : copy);
        }
        List<LinkProof> links = [];
        for (var left = r.U8(); left > 0; left--)
        {
            links.Add(new LinkProof(new NodeId(r.U32()), (LinkResult)r.U8()) { IsSlow = r.Flag() });
            r.Skip(LineSpeedBytes);
        }
        return new Proof(member, copies, links) { MayStop = r.Flag() };
    }

    /// <summary>A tunnel could compress zeros into one short packet.</summary>
    private void WritePadding(ByteWriter writer, int bytes)
    {
        var draws = new SplitMix64(Number);
        for (var written = 0; written < bytes; written += sizeof(ulong))
        {
            writer.U64(draws.Next());
        }
    }
}
