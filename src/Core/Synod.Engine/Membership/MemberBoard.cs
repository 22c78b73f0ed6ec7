using Synod.Contracts;
using Synod.Engine.Leaders;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>What the core actor of one log shares about its members with the host and with other groups.</summary>
internal sealed class MemberBoard
{
    internal const ulong NoRegisters = ulong.MaxValue;

    private const int OffersMax = 32;

    private volatile MemberList? _list;
    private volatile MembershipView? _view;
    private volatile MemberBoard[] _groups = [];
    private volatile StoreCatalogue _catalogue = StoreCatalogue.Empty;
    private volatile StoreStatus[] _ownStores = [];
    private volatile uint _recentLeader;
    private volatile bool _isStopping;
    private int _wantedFormat;
    private readonly Action _wakeCore;
    private readonly ReleaseGate _gate;

    internal MemberBoard(Action wakeCore)
    {
        _wakeCore = wakeCore;
        _gate = new ReleaseGate(wakeCore);
        Offers = new Mailbox<(MemberList, bool)>(OffersMax, wakeCore);
    }

    /// <summary>The core actor raises it when <see cref="List"/> has changed. Handlers must not block.</summary>
    public event Action? ListChanged;

    /// <summary>The newest list that the node knows; null until the cluster bootstrap is complete.</summary>
    public MemberList? List
    {
        get => _list;
        internal set
        {
            _list = value;
            ListChanged?.Invoke();
        }
    }

    /// <summary>The gate of the cluster, which is that of group 0.</summary>
    internal ReleaseGate Gate => (Followed ?? this)._gate;

    /// <summary>The highest format that <see cref="RequestFormat"/> has got, or 0.</summary>
    internal int WantedFormat => Volatile.Read(ref _wantedFormat);

    /// <summary>In group 0: the stores that this node and its connected peers hold.</summary>
    public StoreCatalogue Catalogue
    {
        get => _catalogue;
        internal set => _catalogue = value;
    }

    /// <summary>
    /// The <see cref="StoreStatus.WrittenUnder"/> of the registers; the highest number if the node has none. The voters
    /// do not change again before it has reached their number.
    /// </summary>
    public ulong RegistersCompleteAt
    {
        get => WrittenUnder(StoreName.Registers);
        set => SetWrittenUnder(StoreName.Registers, value);
    }

    /// <summary>The same for the object store with its chunks. <see cref="ChunkHolders"/> can end that wait.</summary>
    public ulong ChunksCompleteAt
    {
        get => WrittenUnder(StoreName.Objects);
        set => SetWrittenUnder(StoreName.Objects, value);
    }

    /// <summary>In group 0: the object store sets it; null if this node does not run that store.</summary>
    public ChunkHolders? ChunkHolders
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>In group 0: the object store sets it, while the cluster places chunks or a member wants that.</summary>
    internal ContentPlacement? Content
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The voters that are connected and not far behind; empty while the node knows no leader.</summary>
    public IEnumerable<Paxos.NodeId> ReadyVoters =>
        _view is { } view ? view.KeepingUp.Where(view.List.Voters.IsVoter) : [];

    /// <summary>
    /// For an election timeout after a change of members: those that kept up before it, and are still connected.
    /// Otherwise null. It is only for the status.
    /// </summary>
    internal IReadOnlyList<Paxos.NodeId>? BeforeChange
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="ClusterBootstrap.Obstacle"/>
    internal string? FoundingObstacle
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>In group 0: a store that takes long to follow the last change of voters; otherwise null.</summary>
    internal StoreName? DelaysChanges
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Whether the autopilot has had nothing urgent to do at some time since the start. True without an autopilot.
    /// </summary>
    public bool HasSettled
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    } = true;

    /// <summary>After <see cref="BeginStop"/>: whether this node has transferred its votes, or may keep them.</summary>
    public bool MayStop
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    }

    /// <summary>In group 0 of a whole node: the host sets it before the first turn. Otherwise null.</summary>
    internal IProofSource? Proofs { get; set; }

    /// <summary>In a whole node: the leader, or for the time of an election the last one. Otherwise none.</summary>
    internal Paxos.NodeId RecentLeader
    {
        get => new(_recentLeader);
        set => _recentLeader = value.Number;
    }

    internal bool IsStopping => _isStopping;

    /// <summary>In group 0: the voters that stop with their votes. No log counts on them.</summary>
    internal IReadOnlyList<Paxos.NodeId> Pausing
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = [];

    internal Mailbox<(MemberList List, bool HasQuorum)> Offers { get; }

    internal IReadOnlyList<StoreStatus> OwnStores => _ownStores;

    /// <summary>The board of group 0, if this is the board of another group.</summary>
    internal MemberBoard? Followed { get; private set; }

    internal IReadOnlyList<MemberBoard> Groups => _groups;

    /// <summary>Null while the node knows no leader, because its list may be outdated then.</summary>
    internal MembershipView? View
    {
        get => _view;
        set => _view = value;
    }

    /// <summary>Like <see cref="View"/>, but it outlasts an election, such as the one after each change.</summary>
    internal MembershipView? RecentView
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal uint Group { get; private set; }

    /// <summary>Makes this group follow the members of group 0. Call it before the group's actors run.</summary>
    /// <param name="first">The board of group 0 on this node.</param>
    /// <param name="group">The number of this group.</param>
    public void Follow(MemberBoard first, uint group)
    {
        (Followed, Group) = (first, group);
        first._groups = [.. first._groups.Where(other => other.Group != group), this];
    }

    /// <summary>There is a new verdict, for which a change of members may wait.</summary>
    internal void ProofsArrived() => _wakeCore();

    /// <summary>The first of these voters in the order of the <see cref="LeaderChoice"/>, apart from stalls.</summary>
    internal Paxos.NodeId BestOf(Paxos.Instant now, Paxos.Configuration configuration, IEnumerable<Paxos.NodeId> voters)
    {
        var proofs = (Followed ?? this).Proofs;
        var verdict = proofs?.Last is { } last && last.HoldsAt(now) ? last : null;
        return voters
            .Select(voter => new Candidate(
                voter, HasStalled: false, Reach.Of(voter, verdict, configuration.Voters, Group),
                proofs?.StandingOf(voter) ?? default, IsFit: true))
            .MaxBy(static voter => voter.Precedence).Id;
    }

    /// <summary>In group 0: forgets a removed group, because changes of members would wait for it.</summary>
    internal void Forget(uint group) => _groups = [.. _groups.Where(other => other.Group != group)];

    /// <summary>
    /// Passes on a list that the host got from another node. The node adopts it if it is newer. If too many lists
    /// wait, it is dropped; the host gets it again.
    /// </summary>
    public void Offer(MemberList list) => Offer(list, hasQuorum: false);

    /// <inheritdoc cref="Offer(MemberList)"/>
    /// <param name="list">The list.</param>
    /// <param name="hasQuorum">Whether its cluster has a leader, and a quorum without this node.</param>
    public void Offer(MemberList list, bool hasQuorum) => Offers.TryPost((list, hasQuorum));

    /// <summary>In group 0: asks the autopilot to prepare the other members for this node's end.</summary>
    public void BeginStop()
    {
        _isStopping = true;
        _wakeCore();
    }

    /// <summary>Moves the data directory to at least this format. No journal waits; a failure stops nothing.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such format.</exception>
    public void RequestFormat(int format)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(format, DirectoryText.GateFormat);
        for (var wanted = WantedFormat; wanted < format; wanted = WantedFormat)
        {
            Interlocked.CompareExchange(ref _wantedFormat, format, wanted);
            _wakeCore();
        }
    }

    /// <summary>In group 0: sets the other stores that this node holds. One thread at a time may call it.</summary>
    public void Report(IReadOnlyList<StoreStatus> stores)
    {
        if (!stores.SequenceEqual(_ownStores))
        {
            _ownStores = [.. stores];
            _wakeCore();
        }
    }

    private ulong WrittenUnder(StoreName store) =>
        Array.Find(_ownStores, status => status.Store == store)?.WrittenUnder ?? NoRegisters;

    private void SetWrittenUnder(StoreName store, ulong number)
    {
        var others = _ownStores.Where(status => status.Store != store);
        var own = new StoreStatus(store, StoreCondition.Ready) { WrittenUnder = number };
        Report([.. number == NoRegisters ? others : others.Append(own)]);
    }
}
