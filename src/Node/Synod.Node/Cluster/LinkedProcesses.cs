using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Node.Cluster;

/// <summary>
/// Tells the <see cref="AddressCheck"/> of a starting node whether another process of its member is connected here. A
/// link can outlast its process, so the answer counts the reports on it. Any thread may ask.
/// </summary>
internal sealed class LinkedProcesses(Func<MemberList?> members)
{
    private readonly ConcurrentDictionary<NodeId, (DataIdentity Directory, ulong Reports)> _links = new();

    private static ReadOnlySpan<byte> Start => "linked?"u8;

    public static byte[] QuestionOf(AddressClaim claim) => [.. Start, .. claim.Write()];

    /// <summary>Zeros if the member has no link, or the peer does not know the question.</summary>
    public static (ulong Directory, ulong Reports) Read(ReadOnlyMemory<byte> answer)
    {
        if (answer.Length != Start.Length + (2 * sizeof(ulong)) || !answer.Span.StartsWith(Start))
        {
            return default;
        }
        var reader = new ByteReader(answer[Start.Length..]);
        var directory = reader.U64();
        var reports = reader.U64();
        return (directory, reports);
    }

    public void Take(in PeerEvent e)
    {
        if (e.Lane != PeerLane.Control)
        {
            return;
        }
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _links[e.From] = (e.Identity, 0);
        }
        else if (e.Kind == PeerEventKind.LinkDown)
        {
            _links.TryRemove(e.From, out _);
        }
        else if (ProgressGate.IsReport(e.Frame.Span) && _links.TryGetValue(e.From, out var link))
        {
            _links[e.From] = (link.Directory, link.Reports + 1);
        }
    }

    /// <summary>Returns null for other inquiries.</summary>
    public byte[]? Answer(byte[] asked)
    {
        if (!asked.AsSpan().StartsWith(Start) || AddressClaim.Read(asked.AsMemory(Start.Length)) is not { } claim)
        {
            return null;
        }
        var writer = new ByteWriter(2 * sizeof(ulong));
        if (members() is { } list && list.ClusterId == claim.ClusterId
            && _links.TryGetValue(claim.Member, out var link) && list.Names(claim.Member, link.Directory))
        {
            writer.U64((ulong)link.Directory.Bits);
            writer.U64(link.Reports);
        }
        return [.. Start, .. writer.Span];
    }
}
