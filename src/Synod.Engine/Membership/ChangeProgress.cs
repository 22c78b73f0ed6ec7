using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// How far the registers and the other groups have followed group 0. Members tell each other, because the leader's own
/// registers or groups may have stopped. A fault there must not block changes of members.
/// </summary>
internal sealed class ChangeProgress(NodeOptions options, MemberBoard board, IPeers peers)
{
    private readonly SortedList<NodeId, ulong> _registers = [];
    private readonly SortedList<ulong, MemberList> _groups = [];
    private (ulong List, ulong Registers) _sent;
    private Instant _sendAt;

    /// <summary>The list of each other group, from this node or else from a peer; null if there is none.</summary>
    public IReadOnlyList<MemberList?> GroupLists =>
        [.. board.Groups.Select(group => group.View?.List ?? _groups.GetValueOrDefault(group.Group))];

    private ulong CompleteAt => Math.Min(board.RegistersCompleteAt, board.ChunksCompleteAt);

    /// <summary>Whether voters have registers, and none of them knows that the last change is complete.</summary>
    public bool AreRegistersChanging(MemberList list) =>
        list.PreviousVoters is not null
        && list.Voters.Voters
            .Select(id => id == options.Self ? CompleteAt : _registers.GetValueOrDefault(id, MemberBoard.NoRegisters))
            .Where(static number => number != MemberBoard.NoRegisters)
            .DefaultIfEmpty(MemberBoard.NoRegisters).Max() < list.Voters.Number;

    /// <summary>The peer may be a new process, which knows no report and may have no registers.</summary>
    public void LinkUp(NodeId peer)
    {
        _registers.Remove(peer);
        _sendAt = default;
    }

    /// <summary>Older reports of groups could lack a member that has joined since.</summary>
    public void Reconfigured() => _groups.Clear();

    public void Take(NodeId from, MemberListPacket report)
    {
        if (report.Message == MemberListMessage.Registers)
        {
            _registers[from] = report.Number;
        }
        else if (board.Groups.Any(group => group.Group == report.Number)
            && report.List!.Number > (_groups.GetValueOrDefault(report.Number)?.Number ?? 0))
        {
            _groups[report.Number] = report.List;
        }
    }

    /// <summary>Reports a change at once, and repeats the report because it may be lost.</summary>
    public void Send(Instant now, MemberList list)
    {
        var state = (list.Number, CompleteAt);
        if (list.Number == 1 || (state == _sent && now < _sendAt))
        {
            return; // Under the first list, a peer may run a version that does not know these messages.
        }
        (_sent, _sendAt) = (state, now + options.Replica.ElectionTimeout);
        if (_sent.Registers != MemberBoard.NoRegisters)
        {
            SendToAll(list, new MemberListPacket(MemberListMessage.Registers, null, _sent.Registers));
        }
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
