using System.Collections.Concurrent;
using Synod.Engine.Membership;
using Synod.Node.Cluster;
using Synod.Node.Logging;
using Synod.Node.Settings;
using Synod.Paxos;

namespace Synod.Node.Checkup;

/// <summary>A second process of a member.</summary>
internal sealed record Duplicate(MemberEntry Member, NodeUrl WaitsAt);

/// <summary>
/// Remembers the processes that wait in their <see cref="AddressCheck"/>, one for each member. Any thread may use it.
/// </summary>
internal sealed class Duplicates(NodeSetup setup, Func<MemberList?> members)
{
    /// <summary>Longer than the time between two reports, even if the process waits for silent members.</summary>
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<NodeId, (NodeUrl Url, Instant Until)> _heard = new();

    public IEnumerable<Duplicate> All =>
        from member in members()?.Members ?? []
        let url = UrlOf(member.Id)
        where url is not null
        select new Duplicate(member, url);

    /// <summary>Takes any inquiry of a peer.</summary>
    public void Take(byte[] inquiry)
    {
        if (AddressClaim.Read(inquiry) is not { WaitsAt: { } url } claim || members() is not { } list
            || claim.ClusterId != list.ClusterId || list.Find(claim.Member) is not { } member)
        {
            return;
        }
        if (UrlOf(member.Id) is null)
        {
            setup.Log.DuplicateFound(member.Name, member.PeerUrl, url);
        }
        _heard[member.Id] = (url, setup.Machine.Now + HoldsFor);
    }

    private NodeUrl? UrlOf(NodeId member) =>
        _heard.TryGetValue(member, out var last) && setup.Machine.Now < last.Until ? last.Url : null;
}
