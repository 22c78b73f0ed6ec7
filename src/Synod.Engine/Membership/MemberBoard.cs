using Synod.Contracts;

namespace Synod.Engine.Membership;

/// <summary>What the core actor of one log shares about its members with the host and with other groups.</summary>
public sealed class MemberBoard
{
    internal const ulong NoRegisters = ulong.MaxValue;

    private const int OffersMax = 32;

    private volatile MemberList? _list;
    private volatile MembershipView? _view;
    private volatile MemberBoard[] _groups = [];
    private ulong _registersCompleteAt = NoRegisters;
    private ulong _chunksCompleteAt = NoRegisters;

    internal MemberBoard(Action wakeCore) => Offers = new Mailbox<MemberList>(OffersMax, wakeCore);

    /// <summary>The newest list that the node knows; null until the cluster bootstrap is complete.</summary>
    public MemberList? List
    {
        get => _list;
        internal set => _list = value;
    }

    /// <summary>
    /// The number of the newest <see cref="MemberList.Voters"/> under which all registers are written. The voters do
    /// not change again before that. The host sets it if the node has registers.
    /// </summary>
    public ulong RegistersCompleteAt
    {
        get => Volatile.Read(ref _registersCompleteAt);
        set => Volatile.Write(ref _registersCompleteAt, value);
    }

    /// <summary>The same for the registers and chunks of the object store, if the node has one.</summary>
    public ulong ChunksCompleteAt
    {
        get => Volatile.Read(ref _chunksCompleteAt);
        set => Volatile.Write(ref _chunksCompleteAt, value);
    }

    /// <summary>The voters that are connected and not far behind; empty while the node knows no leader.</summary>
    public IEnumerable<Paxos.NodeId> ReadyVoters =>
        _view is { } view ? view.KeepingUp.Where(view.List.Voters.IsVoter) : [];

    internal Mailbox<MemberList> Offers { get; }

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

    /// <summary>
    /// Passes on a list that the host got from another node. The node adopts it if it is newer. If too many lists
    /// wait, it is dropped; the host gets it again.
    /// </summary>
    public void Offer(MemberList list) => Offers.TryPost(list);
}
