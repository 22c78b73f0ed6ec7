using Synod.Paxos;

namespace Synod.Engine.Groups;

/// <summary>The name of a group. Its links stay closed to a peer whose group of that number has another name.</summary>
/// <param name="Text">The name.</param>
/// <param name="Differs">Gets such a peer and its name for the group, at each attempt to open a link.</param>
internal sealed record GroupName(string Text, Action<NodeId, string> Differs);
