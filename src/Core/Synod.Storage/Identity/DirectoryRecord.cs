using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Storage.Identity;

/// <summary>One member and the identity of its data directory.</summary>
/// <param name="Node">The member.</param>
/// <param name="Identity">The identity of the member's data directory when the cluster was created.</param>
internal readonly record struct MemberIdentity(NodeId Node, DataIdentity Identity);

/// <summary>The content of the identity file of a data directory.</summary>
/// <param name="Identity">The random identity of the directory.</param>
/// <param name="ClusterId">The cluster of the member.</param>
/// <param name="Node">The member's number.</param>
/// <param name="Name">The member's name.</param>
/// <param name="JournalBegun">Whether the directory had a journal. If the journal is then missing, it was lost.</param>
/// <param name="Active">Whether the cluster bootstrap is complete for this node, so that it may vote.</param>
/// <param name="Members">The identities of all members; empty until the cluster bootstrap has stored them.</param>
internal sealed record DirectoryRecord(
    DataIdentity Identity, ulong ClusterId, NodeId Node, string Name, bool JournalBegun, bool Active,
    IReadOnlyList<MemberIdentity> Members)
{
    /// <summary>
    /// The incarnation that the cluster has assigned to this directory. It is 1 for a founder, and 0 for a directory
    /// that waits for its admission and must never found a cluster.
    /// </summary>
    public uint Incarnation { get; init; } = Configuration.FirstIncarnation;

    /// <summary>The newest member list that the node knows, encoded; empty if the members have never changed.</summary>
    public ReadOnlyMemory<byte> MemberList { get; init; }

    /// <summary>The format of the data directory. A format includes all earlier ones.</summary>
    internal int Format { get; private init; } = DirectoryText.BaseFormat;

    /// <summary>The record of a new directory.</summary>
    public static DirectoryRecord Fresh(DataIdentity identity, ulong clusterId, NodeId node, string name) =>
        new(identity, clusterId, node, name, false, false, []);

    /// <summary>This record with at least that <see cref="Format"/>.</summary>
    internal DirectoryRecord WithFormat(int format) => this with { Format = Math.Max(format, Format) };
}
