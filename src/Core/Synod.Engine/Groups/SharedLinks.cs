using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Groups;

/// <summary>
/// Shares the links to the other members among all groups of a node. It is an actor of its own, so a group that stops
/// or falls behind does not delay the others. A node with one group uses its links directly and needs none of this.
/// </summary>
/// <remarks>
/// Group 0 uses the links directly. For every other group each side first sends the identity of its data directory of
/// that group, on every lane. Until that identity arrives, frames of the group are ignored on that lane. So frames of a
/// process that lost the group's directory are never mistaken for frames of the previous process.
/// </remarks>
internal sealed class SharedLinks
{
    private const int EventsPerTurn = 1024;
    private const int ChangesMax = 1024;

    /// <summary>
    /// Refusals leave room for this many other changes, because a group must always be able to open and close.
    /// </summary>
    private const int ChangesKept = 4 * GroupsMax;
    private const int ReasonBytesMax = 1024;
    private const int Lanes = 3;

    /// <summary>A peer that does not answer for a group is reported after 10 seconds, then every 10 minutes.</summary>
    private const int RetriesBeforeReport = 20;
    private const int RetriesBetweenReports = 1200;

    /// <summary>A group's links to a peer that was refused stay closed for this time.</summary>
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The interval at which the identity is sent again on links that are not open yet, because a packet may be lost.
    /// </summary>
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>One lane between this node and a peer, as one group uses it.</summary>
    private struct GroupLink
    {
        public bool IsUp;
        public DataIdentity Heard;
        public string? HeardName;
        public long UnansweredRetries;
    }

    private sealed class Remote(NodeId id)
    {
        private static readonly PeerEvent Down = new(
            PeerEventKind.LinkDown, NodeId.None, PeerLane.Control, default, DataIdentity.None, null);

        public readonly NodeId Id = id;
        /// <summary>The events that opened the lanes; their kind is LinkDown while a lane is closed.</summary>
        public readonly PeerEvent[] Up = [Down, Down, Down];
        public readonly SortedDictionary<uint, GroupLink[]> Groups = [];
        public readonly SortedDictionary<uint, Instant> RefusedUntil = [];
    }

    /// <summary>A request of a group to open its links, to close them, or to refuse a peer.</summary>
    private readonly record struct Change(uint Group, GroupPeers? Opened, NodeId Refused, string Reason);

    private readonly long _bytesMax;
    private readonly List<Remote> _remotes = [];
    private readonly Mailbox<Change> _changes;
    private readonly List<GroupPeers> _groups = [];
    private Instant _retryAt = Instant.Never;
    private Instant _now;
    private MemberList? _members;
    private readonly ByteWriter _packet = new(64);

    /// <summary>Shares links.</summary>
    /// <param name="links">The links; from now on only this object takes their events.</param>
    /// <param name="bytesMax">
    /// The most bytes of frames that wait for group 0 on one lane, and for all other groups together. On the bulk
    /// lane, each group has room for at least 5 MiB.
    /// </param>
    /// <param name="wake">Wakes this actor.</param>
    public SharedLinks(IPeers links, long bytesMax, Action wake)
    {
        _bytesMax = bytesMax;
        Links = links;
        _changes = new Mailbox<Change>(ChangesMax, wake);
    }

    /// <summary>The most groups on one node.</summary>
    public const int GroupsMax = 64;

    /// <summary>Gets a connected peer and the number of a group that this node runs and the peer does not.</summary>
    public Action<NodeId, uint>? PeerLacksGroup { get; init; }

    /// <summary>
    /// Returns the member list of group 0, or null before there is one. Other groups then get links only to peers whose
    /// data directory that list names. Otherwise a member of a former cluster could vote in a store that has no member
    /// list of its own. Wake this actor when the list changes. Without this property, all peers get links.
    /// </summary>
    public Func<MemberList?>? Members { get; init; }

    internal IPeers Links { get; }

    /// <summary>
    /// Finds the group of a packet and the packet as the group sent it; false for packets that only open or close
    /// links.
    /// </summary>
    public static bool TryUnwrap(ReadOnlyMemory<byte> packet, out uint group, out ReadOnlyMemory<byte> content)
    {
        (group, content) = (0, packet);
        return PacketStart.KindOf(packet.Span) != PacketKind.Group
            || (GroupPacket.TryRead(packet, out var kind, out group, out content) && kind == GroupPacketKind.Frame);
    }

    /// <summary>Opens the links of a group. May be called from any thread, also while other groups run.</summary>
    /// <param name="group">The number of the group, lower than <see cref="GroupsMax"/>, which is not open now.</param>
    /// <param name="identity">The identity of this node's data directory of the group.</param>
    /// <param name="wake">Wakes the core actor of the group.</param>
    /// <param name="name">The name that peers must share; null if the number alone identifies the group.</param>
    public IPeers Open(uint group, DataIdentity identity, Action wake, GroupName? name = null)
    {
        var peers = new GroupPeers(this, group, identity, wake) { Name = name };
        Check.That(group < GroupsMax && _changes.TryPost(new Change(group, peers, NodeId.None, "")));
        return peers;
    }

    /// <summary>Closes the links of a group that has stopped. It may be opened again later.</summary>
    public void Close(uint group) =>
        Check.That(_changes.TryPost(new Change(group, null, NodeId.None, "the group stopped")));

    /// <summary>One turn.</summary>
    /// <returns>When the next turn is due if no event comes.</returns>
    public Instant Turn(Instant now)
    {
        _now = now;
        FollowMembers();
        while (_changes.TryTake(out var change))
        {
            Take(now, change);
        }
        var taken = 0;
        while (taken < EventsPerTurn && Links.TryTakeEvent(out var e))
        {
            taken++;
            Take(now, e);
        }
        if (now >= _retryAt)
        {
            Retry(now);
        }
        return taken == EventsPerTurn ? now : _retryAt;
    }

    /// <summary>Opens group 0 on lanes that it has used directly until now. Call it before the first turn.</summary>
    internal IPeers TakeOver(IEnumerable<PeerEvent> lanesUp, DataIdentity identity, Action wake)
    {
        foreach (var up in lanesUp)
        {
            RemoteOf(up.From).Up[(int)up.Lane] = up;
        }
        _groups.Add(new GroupPeers(this, 0, identity, wake));
        return _groups[^1];
    }

    /// <summary>The most bytes of frames that wait for a group on one lane. The last frame may exceed it.</summary>
    internal long BytesMaxOf(uint group) => group == 0 ? _bytesMax : _bytesMax / Math.Max(1, _groups.Count - 1);

    internal void Refuse(uint group, NodeId peer, string reason)
    {
        if (group == 0)
        {
            // Group 0 decides the membership of the cluster, so its refusal closes the links of all groups.
            Links.Refuse(peer, reason);
        }
        else if (_changes.Count < ChangesMax - ChangesKept)
        {
            // If there is no room, the group refuses the peer again later.
            _changes.TryPost(new Change(group, null, peer, reason));
        }
    }

    /// <summary>Opens and closes the links of the peers that a new member list admits or excludes.</summary>
    private void FollowMembers()
    {
        var before = _members;
        _members = Members?.Invoke();
        if (ReferenceEquals(before, _members))
        {
            return;
        }
        foreach (var (remote, up) in _remotes.SelectMany(static remote => remote.Up.Select(up => (remote, up))))
        {
            foreach (var group in _groups)
            {
                if (group.Group != 0 && Admits(before, up) != Admits(_members, up))
                {
                    Close(remote, group, up.Lane, "its data directory does not belong to the cluster");
                    OpenLane(remote, group, up);
                }
            }
        }
    }

    private bool Admits(MemberList? list, in PeerEvent up) =>
        up.Kind == PeerEventKind.LinkUp && (Members is null || list?.Names(up.From, up.Identity) == true);

    private bool MayOpen(Remote remote, GroupPeers group, PeerLane lane) =>
        Admits(_members, remote.Up[(int)lane]) && !remote.RefusedUntil.ContainsKey(group.Group);

    private Remote RemoteOf(NodeId peer)
    {
        if (_remotes.Find(r => r.Id == peer) is not { } remote)
        {
            _remotes.Add(remote = new Remote(peer)); // The links admit only members, so this list is limited.
        }
        return remote;
    }

    private void Take(Instant now, in Change change)
    {
        var number = change.Group;
        if (change.Opened is { } opened)
        {
            Add(opened);
            return;
        }
        if (Find(number) is not { } group)
        {
            return;
        }
        foreach (var remote in _remotes)
        {
            if (change.Refused == remote.Id || change.Refused == NodeId.None)
            {
                Refuse(now, remote, group, change.Reason);
            }
        }
        if (change.Refused == NodeId.None)
        {
            _groups.Remove(group);
            _remotes.ForEach(remote => remote.RefusedUntil.Remove(number));
        }
    }

    private void Add(GroupPeers group)
    {
        Check.That(Find(group.Group) is null);
        _groups.Add(group);
        foreach (var remote in _remotes)
        {
            for (var lane = 0; lane < Lanes; lane++)
            {
                if (remote.Up[lane] is { Kind: PeerEventKind.LinkUp } up)
                {
                    OpenLane(remote, group, up);
                }
            }
        }
    }

    private void Take(Instant now, in PeerEvent e)
    {
        var remote = RemoteOf(e.From);
        if (e.Kind == PeerEventKind.Frame)
        {
            TakeFrame(now, remote, e);
            return;
        }
        remote.Up[(int)e.Lane] = e;
        foreach (var links in remote.Groups.Values)
        {
            // This includes groups that are not open here yet, because the peer may be a new process.
            links[(int)e.Lane].Heard = DataIdentity.None;
            links[(int)e.Lane].HeardName = null;
            links[(int)e.Lane].UnansweredRetries = 0;
        }
        foreach (var group in _groups)
        {
            if (group.Group != 0)
            {
                Close(remote, group, e.Lane, e.Reason ?? "the link was replaced");
            }
            if (e.Kind == PeerEventKind.LinkUp)
            {
                OpenLane(remote, group, e);
            }
            else if (group.Group == 0)
            {
                group.Post(e);
            }
        }
    }

    private void TakeFrame(Instant now, Remote remote, in PeerEvent e)
    {
        if (PacketStart.KindOf(e.Frame.Span) != PacketKind.Group)
        {
            Find(0)?.Post(e);
            return;
        }
        if (!GroupPacket.TryRead(e.Frame, out var kind, out var number, out var content) || number is 0 or >= GroupsMax)
        {
            Links.Refuse(e.From, "malformed packet (groups): the peer speaks another format");
            return;
        }
        ref var link = ref LinksOf(remote, number)[(int)e.Lane];
        var group = Find(number);
        switch (kind)
        {
            case GroupPacketKind.Frame when link.IsUp:
                group!.Post(e with { Frame = content });
                break;
            case GroupPacketKind.Hello when GroupPacket.NameIn(content.Span) is { } name:
                link.HeardName = name;
                break;
            case GroupPacketKind.Hello when GroupPacket.TryReadIdentity(content, out var identity, out var wantsAnswer):
                if (wantsAnswer && group is not null && link.IsUp)
                {
                    // The peer may run the group in a new process.
                    Close(remote, group, e.Lane, "the peer opened the group again");
                }
                (link.Heard, link.UnansweredRetries) = (identity, 0);
                if (group is not null)
                {
                    if (wantsAnswer && MayOpen(remote, group, e.Lane))
                    {
                        SendIdentity(remote, group, e.Lane, wantsAnswer: false);
                    }
                    OpenIfComplete(remote, group, e.Lane);
                }
                break;
            case GroupPacketKind.Refusal when group is not null:
                var reason = Encoding.UTF8.GetString(content.Span[..Math.Min(content.Length, ReasonBytesMax)]);
                CloseAll(now, remote, group, $"refused by the peer: {reason}");
                break;
        }
    }

    private void Refuse(Instant now, Remote remote, GroupPeers group, string reason)
    {
        _packet.Clear();
        GroupPacket.Begin(_packet, GroupPacketKind.Refusal, group.Group);
        var bytes = Encoding.UTF8.GetBytes(reason).AsSpan();
        bytes = bytes[..Math.Min(bytes.Length, ReasonBytesMax)];
        bytes.CopyTo(_packet.Take(bytes.Length));
        Links.TrySend(remote.Id, PeerLane.Control, _packet.Span);
        CloseAll(now, remote, group, $"refused: {reason}");
    }

    private void CloseAll(Instant now, Remote remote, GroupPeers group, string reason)
    {
        remote.RefusedUntil[group.Group] = now + RefusalTime;
        _retryAt = Instant.Min(_retryAt, now + RefusalTime);
        for (var lane = 0; lane < Lanes; lane++)
        {
            Close(remote, group, (PeerLane)lane, reason);
            LinksOf(remote, group.Group)[lane].Heard = DataIdentity.None;
        }
    }

    /// <summary>Ends refusals whose time is over, and asks again for identities that have not come.</summary>
    private void Retry(Instant now)
    {
        _retryAt = Instant.Never;
        foreach (var remote in _remotes)
        {
            foreach (var group in _groups)
            {
                if (group.Group != 0)
                {
                    Retry(now, remote, group);
                }
            }
        }
    }

    private void Retry(Instant now, Remote remote, GroupPeers group)
    {
        if (remote.RefusedUntil.TryGetValue(group.Group, out var until))
        {
            if (now < until)
            {
                _retryAt = Instant.Min(_retryAt, until);
                return;
            }
            remote.RefusedUntil.Remove(group.Group);
        }
        for (var lane = 0; lane < Lanes; lane++)
        {
            if (MayOpen(remote, group, (PeerLane)lane) && !LinksOf(remote, group.Group)[lane].IsUp)
            {
                SendIdentity(remote, group, (PeerLane)lane, wantsAnswer: true);
                OpenIfComplete(remote, group, (PeerLane)lane);
                _retryAt = Instant.Min(_retryAt, now + RetryEvery);
            }
        }
        ref var link = ref LinksOf(remote, group.Group)[(int)PeerLane.Data];
        if (MayOpen(remote, group, PeerLane.Data) && link.Heard == DataIdentity.None
            && ++link.UnansweredRetries % RetriesBetweenReports == RetriesBeforeReport)
        {
            PeerLacksGroup?.Invoke(remote.Id, group.Group);
        }
    }

    /// <summary>A lane is connected: group 0 may use it at once, every other group sends its identity first.</summary>
    private void OpenLane(Remote remote, GroupPeers group, in PeerEvent up)
    {
        if (group.Group == 0)
        {
            group.Post(up);
            return;
        }
        _retryAt = Instant.Min(_retryAt, _now + RetryEvery);
        if (MayOpen(remote, group, up.Lane))
        {
            SendIdentity(remote, group, up.Lane, wantsAnswer: true);
            OpenIfComplete(remote, group, up.Lane);
        }
    }

    private void SendIdentity(Remote remote, GroupPeers group, PeerLane lane, bool wantsAnswer)
    {
        if (group.Name is { } name)
        {
            _packet.Clear();
            GroupPacket.Begin(_packet, GroupPacketKind.Hello, group.Group);
            GroupPacket.WriteName(_packet, name.Text);
            if (!Links.TrySend(remote.Id, lane, _packet.Span))
            {
                return; // The identity alone would open the link unchecked. The peer asks again.
            }
        }
        _packet.Clear();
        GroupPacket.Begin(_packet, GroupPacketKind.Hello, group.Group);
        GroupPacket.WriteIdentity(_packet, group.Identity, wantsAnswer);
        Links.TrySend(remote.Id, lane, _packet.Span);
    }

    private void OpenIfComplete(Remote remote, GroupPeers group, PeerLane lane)
    {
        ref var link = ref LinksOf(remote, group.Group)[(int)lane];
        if (!link.IsUp && link.Heard != DataIdentity.None && MayOpen(remote, group, lane))
        {
            if (group.Name is { } own && link.HeardName is { } heard && heard != own.Text)
            {
                own.Differs(remote.Id, heard); // Otherwise one state machine would apply the commands of another.
                return;
            }
            if (!group.HasRoomForLinks(lane))
            {
                _retryAt = Instant.Min(_retryAt, _now + RetryEvery);
                return;
            }
            link.IsUp = true;
            var up = remote.Up[(int)lane];
            group.Post(new PeerEvent(
                PeerEventKind.LinkUp, remote.Id, lane, default, link.Heard, null, up.Incarnation, up.FeatureLevel));
        }
    }

    private static void Close(Remote remote, GroupPeers group, PeerLane lane, string reason)
    {
        ref var link = ref LinksOf(remote, group.Group)[(int)lane];
        if (link.IsUp)
        {
            link.IsUp = false;
            group.Post(new PeerEvent(PeerEventKind.LinkDown, remote.Id, lane, default, DataIdentity.None, reason));
        }
    }

    private static GroupLink[] LinksOf(Remote remote, uint group)
    {
        if (!remote.Groups.TryGetValue(group, out var links))
        {
            links = new GroupLink[Lanes];
            remote.Groups.Add(group, links);
        }
        return links;
    }

    private GroupPeers? Find(uint group) => _groups.Find(opened => opened.Group == group);
}
