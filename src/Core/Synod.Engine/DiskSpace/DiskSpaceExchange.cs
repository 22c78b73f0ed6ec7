using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.DiskSpace;

/// <summary>
/// Reports a full disk of this node to the peers, and keeps their reports. While all disks have space it sends nothing.
/// </summary>
internal sealed class DiskSpaceExchange(NodeOptions options, IPeers peers)
{
    /// <summary>The number of times that the end of an alarm is sent, because a frame may be lost.</summary>
    private const int TellsOfTheEnd = 3;

    /// <summary>The interval at which an alarm is sent again, because a frame may be lost.</summary>
    public static readonly TimeSpan TellEvery = TimeSpan.FromSeconds(2);

    private readonly ByteWriter _packet = new(16);
    private IReadOnlyList<NodeId> _members = [.. options.Members.Select(static m => m.Id)];
    private bool _hasNoSpace;
    private int _tellsLeft;
    private Instant _nextTell = Instant.Never;

    /// <summary>
    /// Peers whose last report was a full disk. The list is replaced as a whole. The report of an unreachable peer is
    /// kept until it returns.
    /// </summary>
    public IReadOnlyList<NodeId> FullPeers { get; private set; } = [];

    /// <summary>Whether the members whose disks have room can choose a decree without this node.</summary>
    public bool CanOthersChoose(Configuration configuration)
    {
        var withRoom = MemberSet.Empty;
        foreach (var voter in configuration.Voters)
        {
            withRoom = voter == options.Self || FullPeers.Contains(voter)
                ? withRoom : withRoom.With(configuration.PlaceOf(voter));
        }
        return configuration.Quorums.IsPhase2Quorum(withRoom);
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _nextTell;

    /// <summary>One turn.</summary>
    public void Turn(Instant now, bool hasNoSpace)
    {
        if (hasNoSpace != _hasNoSpace)
        {
            _hasNoSpace = hasNoSpace;
            _tellsLeft = TellsOfTheEnd;
            _nextTell = now;
        }
        if (now < _nextTell)
        {
            return;
        }
        foreach (var member in _members)
        {
            if (member != options.Self)
            {
                Tell(member);
            }
        }
        _tellsLeft -= hasNoSpace ? 0 : 1;
        _nextTell = _tellsLeft > 0 ? now + TellEvery : Instant.Never;
    }

    /// <summary>
    /// A peer is connected again. Its new process may have free disk space, and otherwise reports the alarm again.
    /// </summary>
    public void LinkUp(NodeId peer)
    {
        Note(peer, hasNoSpace: false);
        if (_hasNoSpace)
        {
            Tell(peer);
        }
    }

    /// <summary>Takes a peer's report.</summary>
    /// <returns>False if the packet is malformed, or its sender is no member.</returns>
    public bool Take(NodeId from, ReadOnlyMemory<byte> packet)
    {
        if (!DiskSpacePacket.TryRead(packet, options.ClusterId, out var hasNoSpace)
            || !_members.Contains(from))
        {
            return false;
        }
        Note(from, hasNoSpace);
        return true;
    }

    /// <summary>Takes the members of a configuration, and forgets the reports of other nodes.</summary>
    public void Reconfigure(Configuration configuration)
    {
        _members = configuration.Members;
        FullPeers = [.. FullPeers.Intersect(_members)];
    }

    private void Note(NodeId peer, bool hasNoSpace)
    {
        if (FullPeers.Contains(peer) != hasNoSpace)
        {
            FullPeers = hasNoSpace ? [.. FullPeers, peer] : [.. FullPeers.Where(full => full != peer)];
        }
    }

    private void Tell(NodeId peer)
    {
        _packet.Clear();
        DiskSpacePacket.Write(_packet, options.ClusterId, _hasNoSpace);
        peers.TrySend(peer, PeerLane.Control, _packet.Span);
    }
}
