using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Membership;

/// <summary>
/// Prevents a node that lost its disk from voting as if it were new. It gives the <see cref="IdentityExchange"/> of a
/// founder its disk, links, clock and log. Only the first start needs all members. From then on, a member with another
/// identity has lost its promises and needs a new incarnation.
/// </summary>
internal sealed class ClusterBootstrap(
    NodeOptions options, IMembershipStore store, IPeers peers, INodeObserver observer, StateBeginning beginning =
        default)
{
    private static readonly TimeSpan TellRefusalEvery = TimeSpan.FromMinutes(1);

    private readonly IdentityExchange _exchange = Begin(options, store, beginning);
    private readonly Instant[] _tellAgain = new Instant[options.Members.Count];
    private readonly string?[] _obstacles = new string?[options.Members.Count];
    private readonly ByteWriter _packet = new(256);

    /// <summary>Whether the running save makes this node active; null if there is none.</summary>
    private bool? _saving;
    private Instant _now;
    private Instant _nextTell;
    private string? _told;

    /// <summary>This node may vote.</summary>
    public bool IsActive => _exchange.IsActive;

    /// <summary>Why the node must stop, or null.</summary>
    public string? Fault { get; private set; }

    /// <summary>Why the founding cannot end without an operator, or null. It holds until that peer fits.</summary>
    public string? Obstacle => Array.Find(_obstacles, static obstacle => obstacle is not null);

    /// <summary>When the next turn is due.</summary>
    public Instant Next => IsActive ? Instant.Never : _nextTell;

    /// <summary>A peer has shown its identity.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="identity">The identity of its data directory.</param>
    /// <param name="lane">The connection that has come up.</param>
    public void Admit(NodeId peer, DataIdentity identity, PeerLane lane)
    {
        if (PlaceOf(options, peer) is not (>= 0 and var place))
        {
            return;
        }
        switch (_exchange.Meet(place, identity))
        {
            case ExchangeVerdict.Nothing:
                _nextTell = default;
                break;
            case ExchangeVerdict.Answer:
                Tell(peer, lane);
                break;
            case ExchangeVerdict.ReplacedDirectory:
                Refuse(peer, "its data directory is not the one this cluster knows: it was wiped or replaced. Put the "
                    + "old directory back, or leave that member stopped");
                break;
            case ExchangeVerdict.ChangedDirectory:
                Refuse(peer, "its data directory changed while the cluster was being formed. Start all members again "
                    + "with empty data directories");
                break;
        }
    }

    /// <summary>Takes a peer's list of identities.</summary>
    public void Take(NodeId peer, ReadOnlyMemory<byte> bytes)
    {
        var place = PlaceOf(options, peer);
        if (place < 0 || !BootstrapPacket.TryRead(bytes, out var packet) || packet.ClusterId != options.ClusterId ||
            packet.Identities.Count != 0 && packet.Identities.Count != options.Members.Count)
        {
            return;
        }
        _obstacles[place] = null;
        switch (_exchange.Hear(place, packet))
        {
            case ExchangeVerdict.Answer:
                Tell(peer);
                break;
            case ExchangeVerdict.OtherBeginning:
                Refuse(peer, $"it began with {packet.Beginning} and this node with {beginning}: the members were "
                    + "restored from different snapshots. Restore all of them from the same file, with the same flags");
                break;
            case ExchangeVerdict.OtherList:
                Refuse(peer, "it holds another list of identities: this node's data directory or that of the peer was "
                    + "wiped or replaced");
                break;
            case ExchangeVerdict.Disowned:
                Fault ??= JoinRules.UnknownDirectoryText(options.Members[place].Name);
                break;
        }
    }

    /// <summary>One turn.</summary>
    public void Turn(Instant now)
    {
        _now = now;
        TakeSaved();
        if (IsActive || _saving is not null || Fault is not null)
        {
            return;
        }
        var toStore = _exchange.ToStore;
        Fault = FaultIn(toStore?.Identities ?? _exchange.Held);
        if (Fault is not null)
        {
            return;
        }
        if (toStore is var (identities, isActive))
        {
            _saving = isActive;
            store.Save(identities, isActive);
            TakeSaved();
        }
        if (now >= _nextTell && !IsActive)
        {
            _nextTell = now + options.Replica.HeartbeatInterval;
            TellAll();
            SayWhoIsMissing();
        }
    }

    private static IdentityExchange Begin(NodeOptions options, IMembershipStore store, StateBeginning beginning)
    {
        var exchange =
            new IdentityExchange(options.Members.Count, PlaceOf(options, options.Self), options.Identity, beginning);
        exchange.Stored(store.Identities, store.IsActive);
        return exchange;
    }

    private static int PlaceOf(NodeOptions options, NodeId node)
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

    /// <summary>Why this node must not found a cluster with these identities, or null.</summary>
    private string? FaultIn(IReadOnlyList<DataIdentity> identities)
    {
        if (identities.Distinct().Count() != identities.Count)
        {
            return "two members have the same data directory identity: one directory was copied from another. Start "
                + "each member with an empty directory of its own";
        }
        return identities.Count > 0 && identities[PlaceOf(options, options.Self)] != options.Identity
            ? "the data directory holds a list of members in which it does not stand itself"
            : null;
    }

    private void TakeSaved()
    {
        if (_saving is not { } isActive || !store.TryTakeSaved(out var error))
        {
            return;
        }
        _saving = null;
        if (error is not null)
        {
            Fault = error;
            return;
        }
        _exchange.Stored(store.Identities, isActive);
        _nextTell = default;
        TellAll();
        observer.ClusterBootstrap(IsActive
            ? "every member holds the same list of identities: this node votes from now on"
            : "all members have shown their identities; waiting until each has confirmed that it holds them");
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
        new BootstrapPacket(options.ClusterId, IsActive, _exchange.Held, IsActive ? default : beginning)
            .Write(_packet);
        peers.TrySend(peer, lane, _packet.Span);
    }

    private void SayWhoIsMissing()
    {
        if (_saving is not null)
        {
            return;
        }
        var missing = string.Join(", ", _exchange.Missing.Select(place => options.Members[place].Name));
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
        ref var tellAgain = ref _tellAgain[PlaceOf(options, peer)];
        if (_now >= tellAgain)
        {
            tellAgain = _now + TellRefusalEvery;
            observer.IdentityRefused(peer, why);
        }
        _obstacles[PlaceOf(options, peer)] = $"{options.Members[PlaceOf(options, peer)].Name} is refused: {why}";
        peers.Refuse(peer, why);
    }
}
