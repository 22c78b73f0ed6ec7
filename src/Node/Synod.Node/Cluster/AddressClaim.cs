using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Node.Settings;
using Synod.Paxos;

namespace Synod.Node.Cluster;

/// <summary>An inquiry in which a process says which member it is. The answer is the claim of the receiver.</summary>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Member">The member.</param>
/// <param name="Directory">A part of the identity of its data directory, which a copy has too.</param>
/// <param name="Run">A random number of the process; 0 if it has never asked.</param>
internal sealed record AddressClaim(ulong ClusterId, NodeId Member, ulong Directory, ulong Run)
{
    /// <summary>Where the process listens while another one has the address of its member; otherwise null.</summary>
    public NodeUrl? WaitsAt { get; init; }

    private static ReadOnlySpan<byte> Start => "address?"u8;

    /// <summary>Returns null for other bytes.</summary>
    public static AddressClaim? Read(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(Start))
        {
            return null;
        }
        var r = new ByteReader(bytes[Start.Length..]);
        var claim = new AddressClaim(r.U64(), new NodeId(r.U32()), r.U64(), r.U64());
        var waitsAt = r.Text();
        if (r.IsBad || waitsAt.Any(char.IsControl))
        {
            return null;
        }
        return NodeUrl.TryParsePeer(waitsAt, out var url, out _) ? claim with { WaitsAt = url } : claim;
    }

    public byte[] Write()
    {
        var writer = new ByteWriter(128);
        writer.U64(ClusterId);
        writer.U32(Member.Number);
        writer.U64(Directory);
        writer.U64(Run);
        writer.Text(WaitsAt?.ToString() ?? "");
        return [.. Start, .. writer.Span];
    }
}
