using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Apply;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Archives;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Snapshots;
using Synod.KeyValue.Values;
using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.KeyValue;

/// <summary>
/// The local parts of the key-value store, which are not replicated: watches, deadlines of leases, compaction, the
/// quota, and readers of snapshots.
/// </summary>
internal sealed class KeyValueService : StateMachineService
{
    private const int ReclaimedPerTurn = 1024;

    /// <summary>The time between turns while writes wait for space.</summary>
    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(20);

    private readonly KeyValueOptions _options;
    private readonly IKeyValueObserver? _observer;
    private OrderedStore _store = null!;
    private IServiceHost _host = null!;
    private LeaseKeeper _leases = null!;
    private AutoCompactor _compactor = null!;
    private StoreQuota _quota = null!;
    private AbandonedAlarms _abandoned = null!;
    private IdleRelease _release = null!;
    private ReleaseGate _gate = null!;
    private GateOpener _opener = null!;
    private IReadOnlyList<Alarm> _alarmsShown = [];
    private volatile IReadOnlyList<NodeId> _fullPeers = [];
    private int _room;

    public KeyValueService(KeyValueOptions options, IKeyValueObserver? observer)
    {
        _options = options;
        _observer = observer;
    }

    /// <summary>The watch hub; null before the node has started.</summary>
    public WatchHub? Hub { get; private set; }

    /// <summary>The readers of snapshots; null before the node has started.</summary>
    public SnapshotReaders? Readers { get; private set; }

    /// <summary>The paused reads; null before the node has started.</summary>
    public ReadSlices? Slices { get; private set; }

    /// <summary>The users and roles. Any thread may read them.</summary>
    public AccessState Access => Volatile.Read(ref _store)?.Access ?? AccessState.Initial;

    public LostKeys LostKeys { get; } = new();

    /// <summary>The counters of the store, for metrics.</summary>
    public StoreFigures Figures { get; } = new();

    /// <inheritdoc cref="OrderedStore.WeightBoundOfLease"/>
    public int WeightBoundOfLease(long id) =>
        Volatile.Read(ref _store)?.WeightBoundOfLease(id) ?? LeaseAdmission.WeightMax;

    /// <inheritdoc/>
    public override CommandRoom Room => (CommandRoom)Volatile.Read(ref _room);

    internal override bool IsFull => _quota.Reserve.IsFull;

    internal override void FullPeersChanged(IReadOnlyList<NodeId> peers) => _fullPeers = peers;

    internal override CommandRoom RoomFor(ReadOnlySpan<byte> command)
    {
        var own = Room;
        var forData = own == CommandRoom.Enough && _fullPeers.Count > 0 ? CommandRoom.None : own;
        if (forData == CommandRoom.Enough || !TakesSpace(command))
        {
            return CommandRoom.Enough;
        }
        if (!ReserveCommands.Contains(command))
        {
            return forData;
        }
        return _quota.Reserve.IsOpen ? CommandRoom.Enough : own;
    }

    internal override bool IsInTheWay(ISnapshotCursor cursor) =>
        _quota.IsPinned && cursor is StoreCursor { KeepsCompacted: true };

    internal override PauseService BeginPauses() => new KeyValuePauses(_store, _leases);

    /// <inheritdoc/>
    public override bool TakesSpace(ReadOnlySpan<byte> command) => CommandGrowth.TakesSpace(command);

    /// <inheritdoc/>
    public override void Start(IServiceHost host, IStateMachine state)
    {
        _host = host;
        _leases = new LeaseKeeper(host);
        _compactor = new AutoCompactor(_options.Compaction, SubmitAsRoot);
        var self = _options.Members.First(member => member.Id == _options.Self).ToEntry(_options.ClusterId);
        _quota = new StoreQuota(
            _options.StoreBytesGranted ?? (() => _options.StoreBytesMax), self.PublicId, SubmitAsRoot,
            revision => _observer?.CompactedForQuota(revision), _options.TotalBytesMax,
            _options.Compaction.KeepsEverything);
        _abandoned = new AbandonedAlarms(SubmitAsRoot);
        _release = new IdleRelease(SubmitAsRoot);
        _gate = ((StateMachineNode)host).Membership.Gate;
        _opener = new GateOpener(_gate, SubmitAsRoot, text => _observer?.RightEnds(text));
        Readers = new SnapshotReaders(_options, host);
        Slices = new ReadSlices(read => ((StateMachineNode)host).Submit(read));
        Use((OrderedStore)state);
        Hub = new WatchHub(_options.Watches, _store);
        _store.Files?.Report = what => _observer?.ValueFileFailed(what);
    }

    /// <inheritdoc/>
    public override void Advance(Instant now) => _leases.Advance(now, _store);

    /// <inheritdoc/>
    public override void Preload(ReadOnlySpan<ReadOnlyMemory<byte>> commands) => _store.Preload(commands);

    /// <inheritdoc/>
    public override void BeforeCommand(ReadOnlySpan<byte> command)
    {
        _quota.Reserve.BeforeCommand(command);
        // A compaction can remove events of earlier commands in the same batch. Watchers that are up to date must get
        // these events first.
        if (Hub!.Watchers > 0 && CommandPeek.IsCompaction(command))
        {
            Hub.GiveNewUpTo(_store, CommandPeek.CompactedBy(command));
        }
    }

    /// <inheritdoc/>
    public override void LeaderCommandApplied() => _leases.LeaderCommandApplied();

    /// <inheritdoc/>
    public override void BatchApplied() => Publish();

    /// <inheritdoc/>
    public override void BeforeInstall()
    {
        Hub!.GiveAllNew(_store);
        if (_store.HasFiledValues)
        {
            Readers!.Stop(Failure.Stopped); // The files of the replaced store are deleted.
        }
    }

    /// <inheritdoc/>
    public override void Installed(IStateMachine state)
    {
        // Event positions are the same on all replicas, so each watcher continues at its position. A watcher is
        // cancelled only if its next events were compacted.
        _store.Holds.RevokeAll(); // Otherwise slow clients would keep the replaced store in memory.
        _quota.Reserve.Installed();
        Use((OrderedStore)state);
    }

    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) => _leases.Answer(question, _store);

    /// <inheritdoc/>
    public override Instant Turn(Instant now, bool isIdle)
    {
        var hasMore = Hub!.Turn(_store, now);
        if (_host.Status.IsStalled)
        {
            Hub.Stop(); // Otherwise clients would take the silence for a store without changes.
        }
        Slices!.Turn(_store);
        _store.Holds.RevokeUnused();
        // Each command reclaims some obsolete versions, and idle turns reclaim the rest. A busy turn requests another
        // turn at once if there are versions to reclaim. Otherwise occasional reads would prevent idle turns.
        hasMore |= isIdle ? _store.Reclaim(ReclaimedPerTurn) : _store.CanReclaim;
        var next = Instant.Min(Readers!.Turn(now), _leases.Turn(now, _store));
        next = Instant.Min(next, _store.TurnFiles(now));
        _release.Turn(now, _host.AppliedUpTo, _store);
        _opener.Turn(now, _store.Access);
        var isLeader = _host.Status.Leader == _options.Self;
        _compactor.Turn(now, isLeader, _store);
        LostKeys.Update(now, _store);
        Figures.ShowFiles(_store);
        TurnQuota(now, isLeader);
        _abandoned.Turn(now, isLeader, _store.RaisedAlarms, ((StateMachineNode)_host).Membership);
        ShowAlarms();
        return hasMore ? now : Instant.Min(next, now + (Room == CommandRoom.Soon ? RoomTick : IdleTick));
    }

    /// <inheritdoc/>
    public override void Stop(Failure failure)
    {
        Readers?.Stop(failure);
        Slices?.Stop(failure);
        Hub?.Stop();
    }

    private void SubmitAsRoot(WriteRequest request)
    {
        request.Caller = Access.IsEnabled ? new Caller(AccessState.Root) : Caller.Anonymous;
        request.NameCaller();
        _host.Submit(request);
    }

    private void Use(OrderedStore store)
    {
        _store = store;
        store.OutcomeBytesMax = _options.OutcomeBytesMax;
        store.RefusesLongWrites = _options.RefusesLongWrites;
        store.RequiresUsers = _options.RequiresUsers;
        store.Slices = _options.Slices;
        store.LongCommandApplied = command =>
        {
            var reader = new CommandReader(command);
            _observer?.LongWriteApplied(reader.Begin(), reader.Caller, CommandPeek.KeysOf(command));
        };
        Publish();
    }

    private void Publish()
    {
        Figures.Show(_store);
        if (_store.Access.IsBehindGate)
        {
            _gate.Open();
        }
    }

    private void TurnQuota(Instant now, bool isLeader)
    {
        _quota.Turn(now, isLeader, _store);
        if (_quota.IsPinned)
        {
            Readers!.GiveWay();
            _store.Holds.RevokeCompacted();
        }
        if (Room != _quota.Room)
        {
            Volatile.Write(ref _room, (int)_quota.Room);
            _host.RoomChanged();
        }
    }

    private Alarm[] AlarmsOfFullMembers() =>
    [
        .. from member in ((StateMachineNode)_host).Membership.List?.Members ?? []
           where member.Id == _options.Self ? IsFull : _fullPeers.Contains(member.Id)
           select new Alarm(member.PublicId, AlarmKind.NoSpace),
    ];

    private void ShowAlarms()
    {
        _store.ReportedAlarms = IsFull || _fullPeers.Count > 0 ? AlarmsOfFullMembers() : [];
        var alarms = _store.Alarms; // Each change of the alarms, and each installed snapshot, creates a new list.
        if (!ReferenceEquals(alarms, _alarmsShown))
        {
            if (!alarms.SequenceEqual(_alarmsShown))
            {
                _observer?.Alarms(alarms);
            }
            _alarmsShown = alarms;
        }
    }
}
