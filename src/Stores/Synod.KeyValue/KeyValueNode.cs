using Synod.Engine;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.KeyValue;

/// <summary>
/// Receives events of the key-value store for logs. The apply actor calls the methods, so they must be short and must
/// not throw.
/// </summary>
internal interface IKeyValueObserver
{
    /// <summary>
    /// The store is near its quota or has reached it, so the history before this revision is compacted early.
    /// </summary>
    void CompactedForQuota(long revision);

    /// <summary>The alarms of the cluster have changed. The list is empty if the last one was cleared.</summary>
    void Alarms(IReadOnlyList<Alarm> alarms);

    /// <summary>A file of values cannot be written or deleted, or is damaged. The node continues.</summary>
    void ValueFileFailed(string what)
    {
    }

    /// <summary>A user will lose a store when all members are upgraded. The text names the remedy.</summary>
    void RightEnds(string what)
    {
    }

    /// <summary>A command has delayed other clients for more than about 50 ms.</summary>
    /// <param name="kind">The kind of the command.</param>
    /// <param name="caller">Its sender.</param>
    /// <param name="keys">The first keys that it names. A command for leases has none.</param>
    void LongWriteApplied(CommandKind kind, Caller caller, KeyInterval keys)
    {
    }
}

/// <summary>
/// One member of a replicated key-value store: an <see cref="OrderedStore"/> on a <see cref="StateMachineNode"/>.
/// </summary>
internal sealed class KeyValueNode : INode
{
    private readonly KeyValueService _service;
    private readonly bool _requiresUsers;

    /// <summary>Null unless this node refuses long writes.</summary>
    private readonly LeaseAdmission? _leases;
    private readonly Func<long, int> _weightBoundOfLease;

    /// <summary>Creates a node. It does not start any I/O.</summary>
    /// <param name="options">The identity and limits of the node.</param>
    /// <param name="environment">The disk, network and clock of the node.</param>
    /// <param name="observer">Receives events of the store. It can be null.</param>
    public KeyValueNode(KeyValueOptions options, NodeEnvironment environment, IKeyValueObserver? observer = null)
    {
        ClusterId = options.ClusterId;
        _requiresUsers = options.RequiresUsers;
        _service = new KeyValueService(options, observer);
        (_leases, _weightBoundOfLease) = (options.RefusesLongWrites ? new() : null, _service.WeightBoundOfLease);
        Node = new StateMachineNode(options, OrderedStore.WithFiles(options.Values), _service, environment);
    }

    /// <summary>The node below the store, with its recovery, actors and state.</summary>
    public StateMachineNode Node { get; }

    /// <inheritdoc/>
    public NodeStatus Status => Node.Status;

    /// <inheritdoc/>
    public ulong ClusterId { get; }

    /// <inheritdoc/>
    public IReadOnlyList<Member> Members => Node.Members;

    /// <inheritdoc/>
    public IReadOnlyList<Member> LeavingMembers =>
    [
        .. from m in Node.Membership.List?.Members ?? []
           where m.Role == MemberRole.Leaving
           select new Member(m.Id, m.PublicId, m.Name, [m.PeerUrl], []) { IsLearner = true },
    ];

    /// <inheritdoc/>
    public AccessState Access => RequiredUsers.ForClients(_service.Access, _requiresUsers);

    /// <summary>The state of the log, also while <see cref="Access"/> is provisional.</summary>
    internal AccessState AppliedAccess => _service.Access;

    /// <inheritdoc/>
    public bool PeerNeedsLogin => Node.Membership.Catalogue.NeedsLogin;

    /// <summary>The watch hub, for metrics; null before the node has started.</summary>
    public WatchHub? Watches => _service.Hub;

    /// <summary>The counters of the store, for metrics.</summary>
    public StoreFigures Figures => _service.Figures;

    /// <inheritdoc/>
    public void Submit(WriteRequest request)
    {
        // At its place in the log, the command could still find authentication off.
        if (Access is { IsProvisional: true } early && early.RightsOf(request.Caller) is { IsRoot: false } rights)
        {
            request.Fail(rights.Refusal);
            return;
        }
        request.Pauses = _service.Slices;

        // A cluster that has never had users stores its commands without a caller.
        if (Access.Revision != AccessState.Initial.Revision)
        {
            request.NameCaller();
        }
        if (StoreWork.IsAlwaysLight(request.Command.Span, Figures.BytesUsed)
            && !(Figures.CanMeetDamage && NeededValues.ExistFor(request.Command.Span))
            && TryAdmit(request) is { } admitted)
        {
            Node.Submit(admitted);
        }
        else
        {
            Node.Submit(new WorkCheck(Node, request, _leases));
        }
    }

    /// <inheritdoc/>
    public void Submit(ReadRequest request)
    {
        request.Pauses = _service.Slices;
        Node.Submit(request);
    }

    /// <inheritdoc/>
    public void Submit(LeaseRequest request) => Node.Submit(request);

    /// <inheritdoc/>
    public void Submit(MemberChangeRequest request) => Node.Submit(request);

    /// <inheritdoc/>
    public void Submit(WatchHubRequest request)
    {
        request.Hub = _service.Hub;
        Node.Submit(request);
    }

    /// <inheritdoc/>
    public void Submit(SnapshotStream request)
    {
        request.Readers = _service.Readers;
        Node.Submit(request);
    }

    /// <inheritdoc/>
    public void TransferLeadership(NodeId to) => Node.TransferLeadership(to);

    /// <inheritdoc cref="Values.LostKeys"/>
    internal IReadOnlyList<Storage.Values.ValueName> LostKeys => _service.LostKeys.All;

    /// <summary>See <see cref="SessionOwners.OpeningMax"/>.</summary>
    internal static int OpeningSessionsMax => SessionOwners.OpeningMax;

    /// <summary>See <see cref="SessionOwners.Excess"/>. Call it within a read.</summary>
    internal List<ulong> FindExcessSessions() => SessionOwners.Excess(Node.State.Sessions.Clients);

    /// <summary>The request to propose; null if only the store can tell whether the write is short.</summary>
    private CommandRequest? TryAdmit(WriteRequest write) => _leases is null ? write
        : OrderedStore.IsAlwaysShort(write.Command.Span, out var attached)
            ? _leases.TryAdmit(write, attached, _weightBoundOfLease) : null;
}

/// <summary>Gives access to the store in the state of a node.</summary>
internal static class KeyValueState
{
    extension(ReplicatedState state)
    {
        /// <summary>The key-value store.</summary>
        public OrderedStore Store => (OrderedStore)state.Machine;
    }
}
