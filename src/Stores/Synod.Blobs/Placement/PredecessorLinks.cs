using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>The connected members that run 0.3.0. The release 0.5.0 deletes this class.</summary>
internal sealed class PredecessorLinks
{
    private readonly ConcurrentDictionary<NodeId, bool> _members = new();

    /// <summary>Any thread may read it.</summary>
    public bool IsEmpty => _members.IsEmpty;

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void Take(in PeerEvent link)
    {
        if (link is { Kind: PeerEventKind.LinkUp, FeatureLevel: <= LinkLevel.Predecessor })
        {
            _members[link.From] = true;
        }
        else
        {
            _members.TryRemove(link.From, out _);
        }
    }
}
