using System.Text;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine;

/// <summary>A picture of a node at one moment. The node replaces it as a whole.</summary>
/// <param name="Self">This node.</param>
/// <param name="Leader">The leader that the node knows, or <see cref="NodeId.None"/>.</param>
/// <param name="Ballot">The highest ballot that the node has promised.</param>
/// <param name="ChosenUpTo">All slots up to here are known to be chosen.</param>
/// <param name="AppliedUpTo">All slots up to here are applied.</param>
/// <param name="Serving">The node accepts requests: it belongs to a cluster and has no fault.</param>
/// <param name="Fault">Why the node stopped, or null.</param>
internal sealed record NodeStatus(
    NodeId Self, NodeId Leader, Ballot Ballot, Slot ChosenUpTo, Slot AppliedUpTo, bool Serving, string? Fault)
{
    /// <summary>
    /// The error of the full disk, because of which writes that take space are refused; null if the disk has space.
    /// </summary>
    public string? NoSpace { get; init; }

    /// <summary>Other members whose last message said that their disk is full.</summary>
    public IReadOnlyList<NodeId> FullPeers { get; init; } = [];

    /// <summary>Whether the node has applied nothing for an election timeout, because it lacks a value.</summary>
    internal bool IsStalled { get; init; }

    /// <summary>Whether work has waited for the apply actor for longer than a health page waits for its read.</summary>
    internal bool IsApplyStalled { get; init; }
}

/// <summary>A member as clients see it.</summary>
/// <param name="Id">Its number within Synod.</param>
/// <param name="PublicId">The 64-bit id that clients see, derived from cluster and name.</param>
/// <param name="Name">Its name.</param>
/// <param name="PeerUrls">The addresses for other members.</param>
/// <param name="ClientUrls">The addresses for clients; empty until the member has announced them.</param>
internal sealed record Member(
    NodeId Id, ulong PublicId, string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls)
{
    /// <summary>Whether the member counts in no quorum.</summary>
    public bool IsLearner { get; init; }

    /// <summary>What the member's version of Synod understands.</summary>
    public FeatureLevel Level { get; init; } = MemberAnnouncement.OwnLevel;

    /// <summary>The version of Synod that the member has announced last; empty if it is unknown.</summary>
    public string ProductVersion { get; init; } = "";

    /// <summary>The id of a member that clients see: a hash of cluster and name (FNV-1a), never 0.</summary>
    public static ulong PublicIdOf(ulong clusterId, string name)
    {
        var hash = Fnv1a.Of(Encoding.UTF8.GetBytes(name), Fnv1a.Start ^ clusterId);
        return hash == 0 ? 1 : hash;
    }
}
