using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Membership;

/// <summary>
/// Prevents a node that lost its disk from voting as if it were new. Before any member votes, every initial member has
/// durably stored the same list of identities, and knows that all others have. Only the first start needs all members.
/// From then on, a member with another identity has lost its promises and needs a new incarnation.
/// </summary>
internal sealed class ClusterBootstrap(
    NodeOptions options, IMembershipStore store, IPeers peers, INodeObserver observer, StateBeginning beginning =
        default)
{
    private static readonly TimeSpan TellRefusalEvery = TimeSpan.FromMinutes(1);

    private readonly bool[] _beganAlike = new bool[options.Members.Count];
    private readonly DataIdentity[] _seen = new DataIdentity[options.Members.Count];
    private readonly bool[] _confirmed = new bool[options.Members.Count];
    private readonly bool[] _denied = new bool[options.Members.Count];
    private readonly Instant[] _tellAgain = new Instant[options.Members.Count];
    private readonly ByteWriter _packet = new(256);
    private IReadOnlyList<DataIdentity> _held = store.Identities;
    private bool _saving;
    private bool _savingActive;
    private Instant _now;
    private Instant _nextTell;
    private string? _told;

    /// <summary>This node may vote.</summary>
    public bool IsActive { get; private set; } = store.IsActive;

    /// <summary>Why the node must stop, or null.</summary>
    public string? Fault { get; private set; }

    /// <summary>A peer has shown its identity.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="identity">The identity of its data directory.</param>
    /// <param name="lane">The connection that has come up.</param>
    public bool Admit(NodeId peer, DataIdentity identity, PeerLane lane)
    {
        var place = PlaceOf(peer);
        if (place < 0)
        {
            return false;
        }
        // Until the identities are stored, a member that began with another state can be restored again. It then has a
        // new identity.
        var known = _held.Count > 0 ? _held[place] : _beganAlike[place] ? _seen[place] : DataIdentity.None;
        if (known != DataIdentity.None && known != identity)
        {
            if (IsActive)
            {
                // The link stays open, because an empty directory can ask for a new incarnation.
                Tell(peer, lane);
                return false;
            }
            Refuse(peer, _held.Count > 0
                ? "its data directory is not the one this cluster knows: it was wiped or replaced. Put the old directory back, or leave that member stopped"
                : "its data directory changed while the cluster was being formed. Start all members again with empty data directories");
            return false;
        }
        _seen[place] = identity;
        _nextTell = default;
        return true;
    }

    /// <summary>Takes a peer's list of identities.</summary>
    public void Take(NodeId peer, ReadOnlyMemory<byte> bytes)
    {
        var place = PlaceOf(peer);
        if (place < 0 || !MembershipPacket.TryRead(bytes, out var packet) || packet.ClusterId != options.ClusterId ||
            packet.Identities.Count != 0 && packet.Identities.Count != options.Members.Count)
        {
            return;
        }
        if (IsDeniedBy(place, packet))
        {
            return;
        }
        if (!IsActive && !packet.IsActive && packet.Beginning != beginning)
        {
            _seen[place] = DataIdentity.None;
            _beganAlike[place] = false;
            Refuse(peer, $"it began with {packet.Beginning} and this node with {beginning}: the members were restored from different snapshots. Restore all of them from the same file, with the same flags");
            return;
        }
        _beganAlike[place] = true;
        if (_held.Count == 0 || packet.Identities.Count == 0)
        {
            return; // There is nothing to compare yet. The peer sends its list again.
        }
        if (!packet.Identities.SequenceEqual(_held))
        {
            Refuse(peer, "it holds another list of identities: this node's data directory or that of the peer was wiped or replaced");
            return;
        }
        _confirmed[place] = true;
        if (packet.IsActive)
        {
            // That member has had every confirmation. Otherwise this node could not vote while a third one is down.
            Array.Fill(_confirmed, true);
        }
        if (!packet.IsActive && IsActive)
        {
            // A waiting member sends its list at every heartbeat, and only an active one answers. If both answered,
            // they would never stop.
            Tell(peer);
        }
    }

    /// <summary>
    /// Whether a member of the cluster has stored another identity for this node. If this data directory was never part
    /// of the cluster, one such record is proof, because every member has the same list. Otherwise a majority must
    /// agree, because a single peer may come from an old copy.
    /// </summary>
    private bool IsDeniedBy(int place, in MembershipPacket packet)
    {
        if (!packet.IsActive || packet.Identities.Count == 0 ||
            packet.Identities[PlaceOf(options.Self)] == options.Identity)
        {
            _denied[place] = false;
            return false;
        }
        _denied[place] = true;
        if (!IsActive && beginning.Slot == Slot.Zero)
        {
            return true; // An empty directory waits for the member list, and then asks to be admitted.
        }
        if (IsActive && _denied.Count(static denies => denies) <= options.Members.Count / 2)
        {
            return false;
        }
        Fault ??= JoinRules.UnknownDirectoryText(options.Members[place].Name);
        return true;
    }

    /// <summary>One turn.</summary>
    public void Turn(Instant now)
    {
        _now = now;
        TakeSaved();
        if (IsActive || _saving || Fault is not null)
        {
            return;
        }
        _seen[PlaceOf(options.Self)] = options.Identity;
        _beganAlike[PlaceOf(options.Self)] = true;
        if (_held.Count == 0 && !_seen.Contains(DataIdentity.None) && !_beganAlike.Contains(false))
        {
            if (_seen.Distinct().Count() != _seen.Length)
            {
                Fault = "two members have the same data directory identity: one directory was copied from another. Start each member with an empty directory of its own";
                return;
            }
            Save([.. _seen], false);
        }
        else if (_held.Count > 0)
        {
            if (_held[PlaceOf(options.Self)] != options.Identity)
            {
                Fault = "the data directory holds a list of members in which it does not stand itself";
                return;
            }
            _confirmed[PlaceOf(options.Self)] = true;
            if (!_confirmed.Contains(false))
            {
                Save(_held, true);
            }
        }
        if (now >= _nextTell && !IsActive)
        {
            _nextTell = now + options.Replica.HeartbeatInterval;
            TellAll();
            SayWhoIsMissing();
        }
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => IsActive ? Instant.Never : _nextTell;

    private void TakeSaved()
    {
        if (!_saving || !store.TryTakeSaved(out var error))
        {
            return;
        }
        _saving = false;
        if (error is not null)
        {
            Fault = error;
            return;
        }
        _held = store.Identities;
        IsActive = _savingActive;
        _nextTell = default;
        TellAll();
        observer.ClusterBootstrap(IsActive
            ? "every member holds the same list of identities: this node votes from now on"
            : "all members have shown their identities; waiting until each has confirmed that it holds them");
    }

    private void Save(IReadOnlyList<DataIdentity> identities, bool active)
    {
        _saving = true;
        _savingActive = active;
        store.Save(identities, active);
        TakeSaved();
    }

    private void TellAll()
    {
        foreach (var member in options.Members)
        {
            if (member.Id != options.Self)
            {
                Tell(member.Id);
            }
        }
    }

    private void Tell(NodeId peer, PeerLane lane = PeerLane.Control)
    {
        _packet.Clear();
        new MembershipPacket(options.ClusterId, IsActive, _held, IsActive ? default : beginning).Write(_packet);
        peers.TrySend(peer, lane, _packet.Span);
    }

    private void SayWhoIsMissing()
    {
        if (_saving)
        {
            return;
        }
        // A member must send its identity and its first state, and confirm the list of identities.
        var missing = string.Join(", ", options.Members
            .Where((member, place) => member.Id != options.Self
                && (_held.Count > 0 ? !_confirmed[place] : _seen[place] == DataIdentity.None || !_beganAlike[place]))
            .Select(member => member.Name));
        var text = $"the first start needs every member; waiting for {missing}";
        if (missing.Length > 0 && text != _told)
        {
            _told = text;
            observer.ClusterBootstrap(text);
        }
    }

    private void Refuse(NodeId peer, string why)
    {
        // The peer connects again every few seconds on three lanes, but one log line a minute is enough.
        ref var tellAgain = ref _tellAgain[PlaceOf(peer)];
        if (_now >= tellAgain)
        {
            tellAgain = _now + TellRefusalEvery;
            observer.IdentityRefused(peer, why);
        }
        peers.Refuse(peer, why);
    }

    private int PlaceOf(NodeId node)
    {
        for (var i = 0; i < options.Members.Count; i++)
        {
            if (options.Members[i].Id == node)
            {
                return i;
            }
        }
        return -1;
    }
}
