namespace Synod.Registers.Membership;

/// <summary>How far a node has come with a change of members.</summary>
/// <param name="Configuration">The number of the configuration; 0 before the node has one.</param>
/// <param name="IsComplete">
/// All registers were written under this configuration, and a quorum has recorded it. The next change of members may
/// begin, and the host may stop removed nodes.
/// </param>
/// <param name="Examined">The registers that this node has examined. Usually one node examines all of them.</param>
/// <param name="Rewritten">Those that it had to write, because no quorum of the new members had them yet.</param>
internal readonly record struct RescanProgress(ulong Configuration, bool IsComplete, long Examined, long Rewritten);
