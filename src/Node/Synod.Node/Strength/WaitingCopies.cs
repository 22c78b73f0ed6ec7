using System.Collections.Concurrent;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>
/// Recognizes the members whose data directory is a copy, and which wait for a silent voter. They send no report yet.
/// But they keep asking how far their journals were seen, and every other start asks once. Any thread may use it.
/// </summary>
internal sealed class WaitingCopies(Machine machine, Func<MemberList?> members, TimeSpan electionTimeout)
{
    /// <summary>A round of questions takes an election timeout if a voter is silent. A pause follows.</summary>
    private readonly TimeSpan _holdsFor = (2 * electionTimeout) + TimeSpan.FromSeconds(1);
    private readonly ConcurrentDictionary<NodeId, (ulong Run, Instant Until)> _askers = new();

    public bool Contains(NodeId member) => _askers.TryGetValue(member, out var last) && machine.Now < last.Until;

    /// <summary>Takes any inquiry of a peer.</summary>
    public void Take(byte[] inquiry)
    {
        if (JournalProgress.Read(inquiry) is [var own, ..] && members() is { } list && own.Origin == list.Origin
            && list.Find(own.Member) is not null)
        {
            var isRepeated = _askers.TryGetValue(own.Member, out var last) && last.Run == own.Run;
            _askers[own.Member] = (own.Run, isRepeated ? machine.Now + _holdsFor : default);
        }
    }
}
