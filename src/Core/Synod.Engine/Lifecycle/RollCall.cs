using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Decides which members a starting node asks whether its directory went back in time. Its own list is as old as the
/// directory, so it follows the newest list in the answers. See
/// docs/internals/algorithms/founding-and-directories-that-went-back-in-time.md.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="directory">The identity of its data directory.</param>
/// <param name="own">The list in that directory; null before the founding.</param>
internal sealed class RollCall(NodeId self, DataIdentity directory, MemberList? own)
{
    private readonly List<DataIdentity> _answered = [];
    private readonly bool _wasMember = own?.Names(self, directory) == true;
    private MemberList? _newest = own;

    /// <summary>The members to ask.</summary>
    public IEnumerable<MemberEntry> Others =>
        _newest?.Members.Where(member => member.Id != self && member.Incarnation != 0) ?? [];

    /// <summary>The members whose answer a copy still needs. Each can be the only witness of a lost promise.</summary>
    public IEnumerable<MemberEntry> Missing => Others.Where(
        member => member.Role is MemberRole.Voter or MemberRole.Joining && !_answered.Contains(member.Identity));

    /// <summary>Whether the cluster has replaced or removed the directory since its own list.</summary>
    public bool IsSuperseded => _wasMember && !_newest!.Names(self, directory);

    /// <summary>Whether a copy must not start yet. The only voter can have voted without a witness.</summary>
    /// <param name="trustsSilence">Whether its settings may found a cluster. They then take that risk anyway.</param>
    public bool IsInDoubt(bool trustsSilence) =>
        IsSuperseded || Missing.Any() || (!trustsSilence && _newest?.Voters.Voters is [var only] && only == self);

    /// <summary>Takes a list that any node has shown, or null.</summary>
    public void Hear(MemberList? list)
    {
        if (list is not null && JoinRules.IsLater(list, _newest))
        {
            _newest = list;
        }
    }

    /// <summary>A node has said how far it has seen this one.</summary>
    /// <param name="witness">Its directory. Another one than the list names has lost what the member had seen.</param>
    /// <param name="list">Its list.</param>
    public void Take(DataIdentity witness, MemberList list)
    {
        Hear(list);
        if (list.Origin == _newest?.Origin && !_answered.Contains(witness))
        {
            _answered.Add(witness);
        }
    }
}
