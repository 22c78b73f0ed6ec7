namespace Synod.Node.Settings;

/// <summary>One member of the initial cluster. The list of members is the same on every node.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="PeerUrl">Where the other members reach it.</param>
internal sealed record ClusterMember(string Name, NodeUrl PeerUrl);
