using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// How far the other groups have followed group 0. Members tell each other, because the leader's own groups may have
/// stopped. A fault there must not block changes of members.
/// </summary>
internal sealed class ChangeProgress(NodeOptions options, MemberBoard board, IPeers peers)
{
    private readonly SortedList<ulong, MemberList> _groups = [];
    private ulong _sentUnder;
    private Instant _sendAt;

    /// <summary>The list of each other group, from this node or else from a peer; null if there is none.</summary>
    public IReadOnlyList<MemberList?> GroupLists =>
    [
        .. Numbers.Select(number =>
            board.Groups.FirstOrDefault(group => group.Group == number)?.View?.List
                ?? _groups.GetValueOrDefault(number)),
    ];

    /// <summary>The groups of the cluster, also those that this node does not run.</summary>
    private IEnumerable<uint> Numbers => board.Groups.Select(static group => group.Group)
        .Union(board.Catalogue.Stores.Where(static store => store.HasLog).Select(static store => store.Number));

    /// <summary>The newest list under which a peer has known a leader of a group, or null.</summary>
    public MemberList? ReportOf(uint group) => _groups.GetValueOrDefault(group);

    /// <summary>The peer may be a new process, which knows no report.</summary>
    public void LinkUp() => _sendAt = default;

    /// <summary>Older reports of groups could lack a member that has joined since.</summary>
    public void Reconfigured() => _groups.Clear();

    public void Take(MemberListPacket report)
    {
        if (Numbers.Any(number => number == report.Number)
            && report.List!.Number > (_groups.GetValueOrDefault(report.Number)?.Number ?? 0))
        {
            _groups[report.Number] = report.List;
        }
    }

    /// <summary>Reports a change at once, and repeats the report because it may be lost.</summary>
    public void Send(Instant now, MemberList list)
    {
        if (list.Number == _sentUnder && now < _sendAt)
        {
            return;
        }
        (_sentUnder, _sendAt) = (list.Number, now + options.Replica.ElectionTimeout);
        foreach (var group in board.Groups)
        {
            if (group.View is { } view && list.Members.Any(static m => m.Role == MemberRole.Leaving))
            {
                SendToAll(list, new MemberListPacket(MemberListMessage.Group, view.List, group.Group));
            }
        }
    }

    private void SendToAll(MemberList list, MemberListPacket report)
    {
        var bytes = report.ToBytes();
        foreach (var member in list.Members.Where(m => m.Id != options.Self))
        {
            peers.TrySend(member.Id, PeerLane.Control, bytes);
        }
    }
}
