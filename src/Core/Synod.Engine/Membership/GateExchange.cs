using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>
/// Prepares the opening of the <see cref="ReleaseGate"/> in two steps. A leader that has links of this release to all
/// members moves its directory to format 9, and each member that hears of it follows. When all have reported that
/// format, the gate may open. With one step, a member could go back in between, and would skip the opening.
/// </summary>
internal sealed class GateExchange(NodeOptions options, MemberBoard board, IPeers peers)
{
    private const int Format = DirectoryText.GateFormat;

    private readonly SortedList<NodeId, Peer> _linked = [];
    private Instant _reportAt;

    private enum Peer
    {
        LastRelease,
        Upgraded,
        HasFormat,
    }

    public void LinkUp(NodeId peer, uint level) =>
        _linked[peer] = level > LinkLevel.Predecessor ? Peer.Upgraded : Peer.LastRelease;

    /// <summary>The report ends with the link, because the peer can return with another directory.</summary>
    public void LinkDown(NodeId peer) => _linked.Remove(peer);

    /// <summary>A peer's directory durably has the format.</summary>
    public void TakeReport(NodeId from)
    {
        if (_linked.ContainsKey(from))
        {
            _linked[from] = Peer.HasFormat;
            RequestFormatUnlessHeld();
        }
    }

    /// <param name="now">The instant of the turn.</param>
    /// <param name="led">The members, if this node leads them; otherwise null.</param>
    /// <param name="ownFormat">The format that the directory durably has.</param>
    /// <returns>Whether the gate has become ready to open.</returns>
    public bool Turn(Instant now, MemberList? led, int ownFormat)
    {
        var gate = board.Gate;
        if (gate.IsOpen)
        {
            board.RequestFormat(Format); // A directory that has joined since needs it too.
            RefuseLastRelease();
            return false;
        }
        if (led is not null && HaveAllReached(Peer.Upgraded, led))
        {
            RequestFormatUnlessHeld();
        }
        if (ownFormat >= Format && now >= _reportAt)
        {
            _reportAt = now + options.Replica.HeartbeatInterval;
            Report();
        }
        var wasReady = gate.MayOpen;
        gate.MayOpen = led is not null && ownFormat >= Format && HaveAllReached(Peer.HasFormat, led);
        return gate.MayOpen && !wasReady;
    }

    /// <summary>Turns and reports repeat, so the request follows when the hold has ended.</summary>
    private void RequestFormatUnlessHeld()
    {
        if (!board.Gate.IsHeld())
        {
            board.RequestFormat(Format);
        }
    }

    /// <summary>A member that was added but never admitted has no data, and nothing to go back to.</summary>
    private bool HaveAllReached(Peer stage, MemberList list) => list.Members.All(member =>
        member.Id == options.Self
        || (_linked.TryGetValue(member.Id, out var reached) ? reached >= stage : member.Incarnation == 0));

    private void Report()
    {
        var report = new MemberListPacket(MemberListMessage.Format, null, Format).ToBytes();
        foreach (var (peer, stage) in _linked)
        {
            if (stage != Peer.LastRelease)
            {
                peers.TrySend(peer, PeerLane.Control, report);
            }
        }
    }

    /// <summary>The handshake refuses new links. These began before this node knew of the opening.</summary>
    private void RefuseLastRelease()
    {
        while (_linked.IndexOfValue(Peer.LastRelease) is >= 0 and var index)
        {
            peers.Refuse(_linked.Keys[index], $"it runs {LinkLevel.PredecessorRelease}, which this cluster has left");
            _linked.RemoveAt(index);
        }
    }
}
