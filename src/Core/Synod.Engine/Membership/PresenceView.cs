using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What one node has seen of a member. Times count only while the node has a leader.</summary>
/// <param name="Note">Its last note since it has connected; null if there is none.</param>
/// <param name="Behind">For how long it could not have voted.</param>
/// <param name="Silent">For how long it has neither kept up nor sent a note.</param>
internal readonly record struct MemberPresence(MemberNote? Note, TimeSpan Behind, TimeSpan Silent)
{
    /// <summary>For how long it has run as a leaving member that is not stopping, under the present list.</summary>
    public TimeSpan Stranded { get; init; }

    /// <summary>The part of <see cref="Behind"/> that only other members have seen.</summary>
    public TimeSpan Inherited { get; init; }

    /// <summary>For how long its notes have said that it stops.</summary>
    public TimeSpan Stopping { get; init; }

    public bool IsStopping => Note is { IsStopping: true };

    public bool KeepsVote => Note is { KeepsVote: true };

    public string Zone => Note?.Zone ?? "";
}

/// <summary>The input of the <see cref="Autopilot"/>, beside the member list.</summary>
/// <param name="Self">This node.</param>
/// <param name="Options">Its settings.</param>
/// <param name="Grace">A shorter absence is normal, for example after each change of members.</param>
/// <param name="Members">The presence of each member.</param>
internal sealed record PresenceView(
    NodeId Self, AutopilotOptions Options, TimeSpan Grace, IReadOnlyDictionary<NodeId, MemberPresence> Members)
{
    public MemberPresence this[MemberEntry member] => Members.GetValueOrDefault(member.Id);
}
