using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What a member tells the autopilot about itself. It is version 5 of the packets of membership.</summary>
/// <param name="Zone">See <see cref="AutopilotOptions.Zone"/>.</param>
/// <param name="PeerUrl">See <see cref="AutopilotOptions.PeerUrl"/>.</param>
/// <param name="IsStopping">It ends when others have its vote, or have agreed that it keeps the vote.</param>
internal sealed record MemberNote(string Zone, string PeerUrl, bool IsStopping)
{
    private const byte Version = 5;

    /// <summary>For how long other members have been silent.</summary>
    public IReadOnlyList<(NodeId Member, TimeSpan Time)> Silences { get; init; } = [];

    /// <summary>It stops, and wants to keep its vote. It ends as soon as all other voters excuse it.</summary>
    public bool KeepsVote { get; init; }

    /// <summary>The voter that may stop with its vote, or none. Null in a note of 0.2.0.</summary>
    public NodeId? Excused { get; init; }

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static MemberNote? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.U8() != (byte)PacketKind.Membership || r.U8() != Version)
        {
            return null;
        }
        var note = new MemberNote(r.Text(), r.Text(), r.Flag());
        List<(NodeId, TimeSpan)> silences = [];
        for (var left = (int)r.U8(); left > 0; left--)
        {
            silences.Add((new NodeId(r.U32()), TimeSpan.FromMilliseconds(r.U32())));
        }
        note = r.IsAtEnd ? note : note with { KeepsVote = r.Flag(), Excused = new NodeId(r.U32()) };
        return r.IsBad ? null : note with { Silences = silences };
    }

    public ReadOnlyMemory<byte> ToBytes()
    {
        var writer = new ByteWriter(64);
        writer.U8((byte)PacketKind.Membership);
        writer.U8(Version);
        writer.Text(Zone);
        writer.Text(PeerUrl);
        writer.Flag(IsStopping);
        writer.U8((byte)Silences.Count);
        foreach (var (member, time) in Silences)
        {
            writer.U32(member.Number);
            writer.U32((uint)Math.Min(time.TotalMilliseconds, uint.MaxValue));
        }
        writer.Flag(KeepsVote); // 0.2.0 ignores what follows the silences.
        writer.U32(Excused.GetValueOrDefault().Number);
        return writer.Memory;
    }
}
