using System.Buffers.Binary;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Membership;
using Synod.Fuzz.Nodes;
using Synod.Paxos;

namespace Synod.Fuzz.Peers;

/// <summary>
/// The handshake and the frames of a link between members, and the member lists in them. The input is read as it is,
/// and again with correct lengths and checksums.
/// </summary>
internal sealed class LinkTarget : FuzzTarget
{
    private const int PayloadBytesMax = 4096;
    private const int LengthAt = 12;
    private const int ChecksumAt = 16;

    public override string Name => "link";

    public override string[] Assemblies => ["Synod.Contracts", "Synod.Engine", "Synod.Paxos"];

    public override IEnumerable<byte[]> Seeds()
    {
        var list = new MemberList
        {
            ClusterId = 7,
            Origin = 1,
            Number = 2,
            Members = [.. LogNode.OptionsOf(new NodeId(1), 3).Members.Select(static member => member.ToEntry(7))],
            HighestId = new NodeId(3),
            First = Configuration.OfMajority(2),
            PreviousVoters = Configuration.OfMajority(2),
            Voters = new Configuration(2, Configuration.OfMajority(3).Voters, QuorumSystem.Majority(3)),
        };
        var frame = new byte[FrameCodec.HeaderBytes + 8];
        FrameCodec.Write(frame, FrameKind.Payload, [(byte)PacketKind.Group, PacketStart.Version, 1, 2, 0, 0, 0, 5]);
        return
        [
            HandshakeCodec.Write(new Hello(7, 2, 1, 0, 1, 1, 18)), HandshakeCodec.WriteRefusal("no"), frame,
            HandshakeCodec.WriteInquiry(new MemberListPacket(MemberListMessage.Chosen, list).ToBytes()),
        ];
    }

    protected override bool Run(byte[] input)
    {
        ReadHandshake(input);
        ReadFrame(input);
        if (input.Length < HandshakeCodec.HeaderBytes || input[FrameCodec.HeaderBytes - 4] == 0)
        {
            return false;
        }
        var frame = new byte[input.Length];
        FrameCodec.Write(frame, (FrameKind)input[FrameCodec.HeaderBytes - 4], input.AsSpan(FrameCodec.HeaderBytes));
        var isFrame = ReadFrame(frame);
        Require(isFrame == frame.Length - FrameCodec.HeaderBytes <= PayloadBytesMax, "a correct frame is refused");
        var message = input.ToArray();
        var body = message.AsSpan(HandshakeCodec.HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(message.AsSpan(LengthAt), body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(
            message.AsSpan(ChecksumAt), Crc32C.Of(body, Crc32C.Of(message.AsSpan(0, ChecksumAt))));
        return ReadHandshake(message) || ReadFrame(input);
    }

    private static bool ReadHandshake(byte[] input)
    {
        var result = HandshakeCodec.Decode(input, out var message, out var needed);
        var early = HandshakeCodec.Decode(input.AsSpan(0, input.Length / 2), out _, out _);
        Require(early == HandshakeDecoding.Incomplete || early == result, "a result depends on how the input is split");
        Require(needed <= HandshakeCodec.HeaderBytes + HandshakeCodec.InquiryBytesMax, "a length exceeds the limit");
        Require(message.Reason?.Any(char.IsControl) != true, "a reason can forge a line of the log");
        ReadPayload(message.Body);
        return result == HandshakeDecoding.Whole;
    }

    private static bool ReadFrame(byte[] input)
    {
        var result = FrameCodec.Decode(input, PayloadBytesMax, out _, out var payload);
        var early = FrameCodec.Decode(input.AsSpan(0, input.Length / 2), PayloadBytesMax, out _, out _);
        Require(early == FrameDecoding.Incomplete || early == result, "a result depends on how the input is split");
        ReadPayload(payload.ToArray());
        return result == FrameDecoding.Whole;
    }

    private static void ReadPayload(ReadOnlyMemory<byte> payload)
    {
        BootstrapPacket.TryRead(payload, out _);
        if (GroupPacket.TryRead(payload, out _, out _, out var content))
        {
            GroupPacket.TryReadIdentity(content, out _, out _);
        }
        if (MemberListPacket.TryRead(payload, out var packet))
        {
            Require(MemberListPacket.TryRead(packet.ToBytes().ToArray(), out _), "a copied list is unreadable");
            _ = packet.List?.ToString();
        }
    }
}
