using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What a member tells the autopilot about itself.</summary>
/// <param name="Zone">See <see cref="AutopilotOptions.Zone"/>.</param>
/// <param name="PeerUrl">See <see cref="AutopilotOptions.PeerUrl"/>.</param>
/// <param name="IsStopping">It ends when others have its vote, or have agreed that it keeps the vote.</param>
internal sealed record MemberNote(string Zone, string PeerUrl, bool IsStopping)
{
    /// <summary>For how long other members have been silent.</summary>
    public IReadOnlyList<(NodeId Member, TimeSpan Time)> Silences { get; init; } = [];

    /// <summary>It stops, and wants to keep its vote. It ends as soon as all other voters excuse it.</summary>
    public bool KeepsVote { get; init; }

    /// <summary>The voter that may stop with its vote, or none.</summary>
    public NodeId Excused { get; init; }

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static MemberNote? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (!r.TryBegin(MemberTopic.Presence))
        {
            return null;
        }
        var note = new MemberNote(r.Text(), r.Text(), r.Flag());
        List<(NodeId, TimeSpan)> silences = [];
        for (var left = (int)r.U8(); left > 0; left--)
        {
            silences.Add((new NodeId(r.U32()), TimeSpan.FromMilliseconds(r.U32())));
        }
        note = note with { KeepsVote = r.Flag(), Excused = new NodeId(r.U32()) };
        return r.IsBad ? null : note with { Silences = silences };
    }

    public ReadOnlyMemory<byte> ToBytes()
    {
        var writer = new ByteWriter(64);
        writer.Begin(MemberTopic.Presence);
        writer.Text(Zone);
        writer.Text(PeerUrl);
        writer.Flag(IsStopping);
        writer.U8((byte)Silences.Count);
        foreach (var (member, time) in Silences)
        {
            writer.U32(member.Number);
            writer.U32((uint)Math.Min(time.TotalMilliseconds, uint.MaxValue));
        }
        writer.Flag(KeepsVote);
        writer.U32(Excused.Number);
        return writer.Memory;
    }
}
