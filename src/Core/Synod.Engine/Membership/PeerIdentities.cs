using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// The data directory that each connected peer has shown, and the list that it knows. A peer with another directory
/// than the member list names is a stranger: it can exchange lists and apply, but its votes do not count.
/// </summary>
internal sealed class PeerIdentities(NodeOptions options, IPeers links)
{
    private sealed class Peer
    {
        /// <summary>One for each lane, because the events of different lanes can overtake each other.</summary>
        public readonly DataIdentity[] Shown = new DataIdentity[(int)PeerLane.Bulk + 1];
        public Instant UpSince = Instant.Never;
        public Instant SendAt;
        public ulong ListNumber;
        public Applicant? Application;

        /// <summary>A list that the peer does not need. Every turn would otherwise check that again.</summary>
        public MemberList? Confirmed;
    }

    private readonly SortedList<NodeId, Peer> _peers = [];

    /// <returns>Whether the peer shows this directory on its control lane for the first time.</returns>
    public bool LinkUp(Instant now, in PeerEvent e)
    {
        _peers.TryAdd(e.From, new Peer());
        var peer = _peers[e.From];
        var isNew = e.Lane == PeerLane.Control && peer.Shown[(int)e.Lane] != e.Identity;
        (peer.Shown[(int)e.Lane], peer.Confirmed) = (e.Identity, null);
        if (e.Lane == PeerLane.Control)
        {
            (peer.UpSince, peer.SendAt, peer.ListNumber, peer.Application) = (now, now, 1, null);
        }
        return isNew;
    }

    public void LinkDown(NodeId id)
    {
        if (_peers.TryGetValue(id, out var peer))
        {
            (peer.UpSince, peer.Application) = (Instant.Never, null);
        }
    }

    public bool IsStranger(MemberList list, NodeId id, PeerLane lane) =>
        _peers.TryGetValue(id, out var peer) && peer.Shown[(int)lane] is var shown && shown != DataIdentity.None
            ? !list.Names(id, shown)
            : list.Find(id) is null;

    /// <summary>Takes a peer's answer to a list.</summary>
    public void Take(NodeId from, in MemberListPacket answer)
    {
        if (_peers.TryGetValue(from, out var peer) && peer.Shown[(int)PeerLane.Control] == answer.Identity)
        {
            (peer.ListNumber, peer.Confirmed) = (answer.Number, null);
            peer.Application = answer.Message == MemberListMessage.Application
                ? new Applicant(from, answer.Identity, answer.Name)
                : null;
        }
    }

    /// <summary>
    /// The peers that ask to be admitted. A directory replaces another one only after its link has lasted an election
    /// timeout. Otherwise a second process with the name of a healthy member would take that member's place.
    /// </summary>
    public List<Applicant> Applicants(Instant now, MemberList list)
    {
        var applicants = new List<Applicant>();
        for (var i = 0; i < _peers.Count; i++)
        {
            var peer = _peers.GetValueAtIndex(i);
            if (peer.Application is { } applicant && peer.UpSince != Instant.Never
                && (list.Find(applicant.Id)?.Incarnation == 0 || now - peer.UpSince >= options.Replica.ElectionTimeout))
            {
                applicants.Add(applicant);
            }
        }
        return applicants;
    }

    /// <summary>Sends the list to strangers, and to peers that have not confirmed it.</summary>
    public void SendList(Instant now, MemberList list)
    {
        for (var i = 0; i < _peers.Count; i++)
        {
            var (id, peer) = (_peers.GetKeyAtIndex(i), _peers.GetValueAtIndex(i));
            if (ReferenceEquals(peer.Confirmed, list) || peer.UpSince == Instant.Never || now < peer.SendAt)
            {
                continue;
            }
            if (peer.ListNumber >= list.Number && !IsStranger(list, id, PeerLane.Control))
            {
                peer.Confirmed = list;
            }
            else
            {
                peer.SendAt = now + options.Replica.HeartbeatInterval;
                links.TrySend(id, PeerLane.Control, new MemberListPacket(MemberListMessage.Chosen, list).ToBytes());
            }
        }
    }
}
