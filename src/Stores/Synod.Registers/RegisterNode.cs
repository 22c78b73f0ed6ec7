using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Membership;
using Synod.Registers.Messages;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Storage;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Registers;

/// <summary>
/// One member of a leaderless key-value store, without sockets, threads or clocks. Every key is a CASPaxos register.
/// The node has two actors, the core and the journal. The host calls the turns of both.
/// </summary>
/// <remarks>
/// The order of calls is: constructor, <see cref="OpenJournal"/>, steps of the opening until it is complete,
/// <see cref="Start"/>, turns. The node serves after <see cref="Configure"/>. Clients may submit requests from any
/// thread at any time; each request ends exactly once.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterNode : IRegisterNode
{
    private const int PeerEventsPerTurn = 512;
    private const int RequestsPerTurn = 4096;

    private readonly RegisterOptions _options;
    private readonly IChangeFunction _function;
    private readonly RegisterEnvironment _environment;
    private readonly RequestInbox _inbox;
    private readonly CatchUpRequests _catchUps;
    private readonly RegisterStorage _storage;
    private readonly Func<Instant, Instant> _coreTurn;
    private readonly Func<Instant, Instant> _journalTurn;
    private RegisterAcceptor _acceptor = null!;
    private RegisterMembership _membership = null!;
    private long _bytesMaxOfCluster = long.MaxValue;
    private long _countedBytes;
    private bool _hasTurned;
    private string? _noSpace;
    private string? _fault;
    private Instant _blockedSince = Instant.Never;
    private volatile bool _isStopping;

    /// <summary>Builds a node. It reads and sends nothing yet.</summary>
    /// <param name="options">Its limits.</param>
    /// <param name="function">Interprets changes; the same on every node.</param>
    /// <param name="environment">The links, limits and callbacks that the host provides.</param>
    public RegisterNode(RegisterOptions options, IChangeFunction function, RegisterEnvironment environment)
    {
        _options = options;
        _function = function;
        _environment = environment;
        _storage = new RegisterStorage(
            environment.Journal, environment.Checkpoints, options.ClockDriftMax, environment.WakeCore,
            environment.WakeJournal);
        _inbox = new RequestInbox(options, environment.WakeRequests);
        _catchUps = new CatchUpRequests(Counters);
        _coreTurn = TurnCore;
        _journalTurn = _storage.JournalTurn;
    }

    /// <inheritdoc/>
    public string? Fault => Volatile.Read(ref _fault);

    /// <inheritdoc/>
    public bool AllowsTransactions => _environment.AllowsTransactions();

    /// <summary>Whether this node has stored a step of a transaction since its start. Read it between turns.</summary>
    public bool HasStoredTransactions => _storage.Records.HadTransactions;

    /// <summary>Whether the journal has a horizon (decision 0065). Read it between turns.</summary>
    public bool HasStoredHorizons => _storage.Records.Horizons != default;

    /// <summary>
    /// Why the disk cannot take new records or checkpoints at present, or null. Read it between turns of the core
    /// actor.
    /// </summary>
    public string? DiskTrouble => _noSpace ?? _storage.CheckpointTrouble;

    /// <summary>Figures for metrics.</summary>
    public RegisterCounters Counters { get; } = new();

    /// <summary>The number of registers in this node's acceptor, deleted ones included. Any thread may read
    /// it.</summary>
    public int Count => _storage.Table.Count;

    /// <summary>The memory of these registers, in bytes. Any thread may read it.</summary>
    public long Bytes => _storage.Table.Bytes;

    /// <summary>
    /// This node's limit for <see cref="CountedBytes"/>. Above it, changes that need more memory fail with
    /// <see cref="RegisterFailure.NoMemory"/>. Recovery and repair ignore it. Set it between turns of the core actor.
    /// </summary>
    public long BytesMax { get; set => field = Math.Max(value, 1); } = long.MaxValue;

    /// <summary>The limit in force: the lowest that a member has reported. Any thread may read it.</summary>
    public long BytesMaxOfCluster => Volatile.Read(ref _bytesMaxOfCluster);

    /// <summary>
    /// <see cref="Bytes"/>, and the memory for expiries and removals, at the last turn. Any thread may read it.
    /// </summary>
    public long CountedBytes => Volatile.Read(ref _countedBytes);

    /// <summary>
    /// The highest round that this node has stored. Versions follow the rounds. Any thread may read it.
    /// </summary>
    public ulong HighestRound => Math.Max(_acceptor.HighestRound, _storage.Mark);

    /// <summary>The number of requests in progress. Any thread may read it.</summary>
    public int RequestsInProgress => _inbox.Count;

    /// <summary>Whether the node belongs to a cluster, so that it takes requests.</summary>
    public bool IsServing => _membership is { IsMember: true, Actor: not null } && Fault is null && !_isStopping;

    /// <summary>How far the newest change of members has come. Read it between turns of the core actor.</summary>
    public RescanProgress Membership => _membership?.Progress ?? default;

    /// <summary>The last record of the journal, and the last durable one. Any thread may sample them.</summary>
    internal (ulong Asked, ulong Durable) Records => (_storage.Records.LastRecord, _storage.Records.PersistedUpTo);

    /// <summary>The registers of this node's acceptor. Read them between turns of the core actor.</summary>
    internal RegisterTable Table => _storage.Table;

    /// <summary>
    /// Begins recovery. The host calls the opening's steps until it is complete, and then <see cref="Start"/>.
    /// </summary>
    /// <param name="disk">The journal's handle on the directory of the registers.</param>
    /// <param name="checkpoints">Another handle, for checkpoints.</param>
    public JournalOpening OpenJournal(IDisk disk, IDisk checkpoints) => _storage.Open(disk, checkpoints);

    /// <summary>Completes the recovery. After this call the host may call the turns of the actors.</summary>
    public void Start(JournalOpening opening, IDisk disk)
    {
        _storage.Start(opening, disk);
        _storage.UseGate(_environment.Gate);
        _acceptor = new RegisterAcceptor(
            _environment.Self, _options, _storage.Table, _storage.Records, _storage.Expiries, _storage.Floor);
        _acceptor.RefuseUpTo(_storage.Records.Membership.RefusedUpTo);
        _acceptor.PromiseAll(_storage.Mark);
        _acceptor.Horizons.AreAllowed = _environment.AllowsHorizons;
        _membership = new RegisterMembership(
            _environment, _options, _function, _storage, _acceptor, _inbox, Counters);
    }

    /// <summary>
    /// Sets the members. Call it between turns of the core actor, when the log has this configuration and this node may
    /// vote in it. Requests in progress continue.
    /// </summary>
    /// <remarks>
    /// After a change of members, every register is written once under the new configuration;
    /// <see cref="Membership"/> shows the progress. Until that is complete, the members must not change again, and the
    /// removed nodes must run. So tell them the new configuration too. A node that was removed cannot become a member
    /// again; use a new directory and a new number.
    /// </remarks>
    /// <param name="configuration">The newest configuration.</param>
    /// <param name="previous">
    /// The configuration before it, also after a restart; null if the cluster has never changed its members.
    /// </param>
    /// <returns>
    /// False if the node has already taken part in a later configuration. The log will catch up; call again then.
    /// </returns>
    public bool Configure(Configuration configuration, Configuration? previous = null) =>
        _membership.TryAdopt(configuration, previous);

    /// <inheritdoc/>
    public void ConfirmOlderMember(Action<bool> ended) => _environment.ConfirmOlderMember(ended);

    /// <inheritdoc/>
    public void Submit(RegisterRequest request) => _inbox.Post(request);

    /// <summary>One turn of the core actor.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant Turn(Instant now) => Guarded(_coreTurn, now);

    /// <summary>One turn of the journal actor.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant JournalTurn(Instant now) => Guarded(_journalTurn, now);

    /// <summary>Stops serving. In its next turn the core actor ends every request.</summary>
    public void Stop()
    {
        _isStopping = true;
        _environment.WakeCore();
    }

    /// <summary>
    /// Calls back on the core actor when this node's disk has every change that was chosen before the call. The result
    /// is false if the node cannot catch up now: it has no vote, its members change, or its disk is full.
    /// </summary>
    internal void CatchUp(Action<bool> end)
    {
        _catchUps.Add(end);
        _environment.WakeCore();
    }

    private Instant TurnCore(Instant now)
    {
        if (_isStopping || Fault is not null)
        {
            _inbox.Close();
            _membership.Stop();
            _catchUps.Begin(null);
            _catchUps.End(null);
            return Instant.Never;
        }
        now = UpdateTime(now);
        if (!_hasTurned)
        {
            _hasTurned = true;
            _storage.Expiries.Resume(now, _storage.RunningTime);
        }
        TakeJournalEvents(now);
        _membership.Turn();
        _membership.Context?.Memory.SetOwnLimit(BytesMax);
        var more = TakePeerEvents();
        more |= TakeRequests();
        now = UpdateTime(_acceptor.Now);
        more |= _acceptor.RestoreExpiries();
        _membership.Actor?.CatchUp.IsPaused = _noSpace is not null;
        _catchUps.Begin(_membership.Actor?.CatchUp);
        var next = _acceptor.ForgetPromises();
        _membership.Transactions.Turn();
        next = Instant.Min(next, _membership.Actor?.Turn(_storage.Records.PersistedUpTo) ?? Instant.Never);
        _catchUps.End(_membership.Actor?.CatchUp);
        next = Instant.Min(next, _membership.Transactions.Next);
        if (_storage.Expiries.TryTakeRecordDue(now, out var recordDue))
        {
            _storage.Records.AddRunningTime(_storage.Expiries.RunningTime(now));
        }
        next = Instant.Min(next, Instant.Min(recordDue, _storage.Turn(now)));
        next = Instant.Min(next, FailBlockedRequests(now));
        Volatile.Write(ref _bytesMaxOfCluster, _membership.Context?.Memory.BytesMax ?? BytesMax);
        Volatile.Write(ref _countedBytes, _acceptor.Bytes);
        return more ? now : next;
    }

    /// <summary>Call it after taking an input. Otherwise a time to live could count from before its request.</summary>
    private Instant UpdateTime(Instant known)
    {
        var now = _acceptor.Now = _environment.Clock?.Invoke() ?? known;
        _membership.Context?.Now = now;
        if (_environment.HasClockStopped())
        {
            _storage.Expiries.ForgetBounds(now);
        }
        return now;
    }

    /// <summary>
    /// Ends the requests in the queue if the node has taken none for longer than a request may last, for example because
    /// the disk has stalled. They would otherwise wait as long as the disk.
    /// </summary>
    /// <returns>When this is due next.</returns>
    private Instant FailBlockedRequests(Instant now)
    {
        if (_storage.Records.HasRoom && !_membership.IsSwitching)
        {
            _blockedSince = Instant.Never;
            return Instant.Never;
        }
        _blockedSince = Instant.Min(_blockedSince, now);
        if (now - _blockedSince < _options.RequestTimeout)
        {
            return _blockedSince + _options.RequestTimeout;
        }
        while (_inbox.TryTake(out var request))
        {
            _inbox.Fail(request, RegisterFailure.NoQuorum);
        }
        _membership.FailParked(RegisterFailure.NoQuorum);
        return Instant.Never;
    }

    private void TakeJournalEvents(Instant now)
    {
        while (_storage.TryTakeEvent(now, out var e))
        {
            switch (e.Kind)
            {
                case JournalEventKind.Persisted:
                    _membership.Context?.Outbox.Release(e.UpTo);
                    break;
                case JournalEventKind.Fault:
                    SetFault(e.Text!);
                    break;
                case JournalEventKind.NoSpace or JournalEventKind.SpaceAgain:
                    _noSpace = e.Text;
                    _membership.Transactions.Reserve.SetDiskFull(_noSpace is not null);
                    break;
                case JournalEventKind.Damaged:
                    break; // The storage repairs it.
                default:
                    Check.Fail($"journal event {e.Kind}");
                    break;
            }
        }
    }

    private bool TakePeerEvents()
    {
        for (var i = 0; i < PeerEventsPerTurn; i++)
        {
            // While too many records wait for the disk, packets stay in the links. Flow control then slows the peers
            // down.
            if (!_storage.Records.HasRoom || !_environment.Peers.TryTakeEvent(out var e))
            {
                return false;
            }
            if (e.Kind == PeerEventKind.Frame)
            {
                UpdateTime(_acceptor.Now);
                _membership.TakePacket(e);
            }
            else if (e.Lane == PeerLane.Data)
            {
                _membership.SetLink(e);
            }
        }
        return true;
    }

    private bool TakeRequests()
    {
        for (var i = 0; i < RequestsPerTurn; i++)
        {
            // While the configuration changes, requests stay in the queue.
            if (!_storage.Records.HasRoom || _membership is { IsMember: true, Actor: null }
                || !_inbox.TryTake(out var request))
            {
                return false;
            }
            if (!_membership.IsMember || (request is TransactionRequest && !AllowsTransactions))
            {
                _inbox.Fail(request, RegisterFailure.NotServing);
            }
            else if (_noSpace is not null && TakesSpace(request))
            {
                _inbox.Fail(request, RegisterFailure.NoSpace);
            }
            else if (request is ChangeRequest { Window: { } window } change && !window.TryEnter(
                change, _membership.Transactions.LengthOf(change.Key.Span), _options.StepBytesMax))
            {
                _inbox.Return(change);
            }
            else
            {
                _membership.Actor!.Take(request);
            }
        }
        return true;
    }

    private bool TakesSpace(RegisterRequest request) => request switch
    {
        ChangeRequest change => _function.TakesSpace(change.Change.Span),
        ChangesRequest several => several.Changes.Any(change => _function.TakesSpace(change.Span)),
        _ => request is ComputeRequest { IsReadOnly: false },
    };

    /// <summary>Any exception in a turn is a fault of the node, because its state is unknown then.</summary>
    private Instant Guarded(Func<Instant, Instant> turn, Instant now)
    {
        try
        {
            return turn(now);
        }
#pragma warning disable CA1031 // The exception is reported, and the node ends.
        catch (Exception broken)
#pragma warning restore CA1031
        {
            SetFault(broken.ToString());
            return Instant.Never;
        }
    }

    private void SetFault(string why)
    {
        if (Interlocked.CompareExchange(ref _fault, why, null) is null)
        {
            _environment.WakeCore();
        }
    }
}
