using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// How far the other groups have followed group 0. Members tell each other, because a node's own copy of a group can
/// be missing, stop or hang. A fault there must neither block a change of members nor end it early.
/// </summary>
internal sealed class ChangeProgress(NodeOptions options, MemberBoard board, IPeers peers)
{
    /// <summary>For each group, the newest list under which a peer has known a leader.</summary>
    private readonly SortedList<ulong, MemberList> _led = [];

    /// <summary>For each group, the newest list of a peer that has known none.</summary>
    private readonly SortedList<ulong, MemberList> _leaderless = [];
    private readonly HashSet<(NodeId Peer, ulong Group)> _reported = [];
    private ulong _sentUnder;
    private Instant _sendAt;

    /// <summary>The list of each other group, from this node or else from a peer; null if there is none.</summary>
    public IReadOnlyList<MemberList?> GroupLists =>
        [.. Numbers.Select(number => OwnCopyOf(number)?.View?.List ?? _led.GetValueOrDefault(number))];

    /// <summary>The groups of the cluster, also those that this node does not run.</summary>
    public IEnumerable<uint> Numbers => board.Groups.Select(static group => group.Group)
        .Union(board.Catalogue.Stores.Where(static store => store.HasLog).Select(static store => store.Number));

    public MemberBoard? OwnCopyOf(uint group) => board.Groups.FirstOrDefault(copy => copy.Group == group);

    /// <summary>The newest list of a group that this node or a peer has; null if none has one.</summary>
    public (MemberList List, bool HasLeader)? NewestOf(uint group)
    {
        var own = OwnCopyOf(group);
        var led = Newer(own?.View?.List, _led.GetValueOrDefault(group));
        var newest = Newer(led, Newer(own?.List, _leaderless.GetValueOrDefault(group)));
        return newest is null ? null : (newest, HasLeader: newest.Number == led?.Number);
    }

    /// <summary>Whether a peer has reported each group that it runs, since the last change of members.</summary>
    public bool HasHeard(NodeId peer) =>
        board.Catalogue.LogsRunningOn(peer).All(group => _reported.Contains((peer, group.Number)));

    /// <summary>The peer may be a new process, which knows no report.</summary>
    public void LinkUp() => _sendAt = default;

    /// <summary>Older reports of groups could lack a member that has joined since.</summary>
    public void Reconfigured()
    {
        _led.Clear();
        _leaderless.Clear();
        _reported.Clear();
    }

    public void Take(NodeId from, MemberListPacket report)
    {
        if (!Numbers.Any(number => number == report.Number))
        {
            return;
        }
        var lists = report.Message == MemberListMessage.Group ? _led : _leaderless;
        if (Newer(lists.GetValueOrDefault(report.Number), report.List) is { } list)
        {
            lists[report.Number] = list;
        }
        var isFirst = _reported.Add((from, report.Number));
        if (isFirst && OwnCopyOf((uint)report.Number) is { } own)
        {
            // The peer may have entered the configuration after this node's report, and dropped it.
            Report(own, [from]);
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
        if (!list.Members.Any(static m => m.Role == MemberRole.Leaving))
        {
            return;
        }
        foreach (var group in board.Groups)
        {
            Report(group, list.Members.Select(static m => m.Id).Where(member => member != options.Self));
        }
    }

    private static MemberList? Newer(MemberList? first, MemberList? second) =>
        first is null || second?.Number > first.Number ? second : first;

    private void Report(MemberBoard group, IEnumerable<NodeId> members)
    {
        var report = group.View is { } view
            ? new MemberListPacket(MemberListMessage.Group, view.List, group.Group)
            : new MemberListPacket(MemberListMessage.LeaderlessGroup, group.List, group.Group);
        var bytes = report.ToBytes();
        foreach (var member in members)
        {
            peers.TrySend(member, PeerLane.Control, bytes);
        }
    }
}
