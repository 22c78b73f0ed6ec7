using Synod.Paxos;
using Synod.Registers.Copies;
using Synod.Registers.Core;
using Synod.Registers.Membership;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Storage;
using Synod.Storage.Disks;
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
internal sealed class RegisterNode : IRegisterNode
{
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
    private RegisterCore? _core;
    private string? _fault;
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

    /// <summary>Whether the journal has a horizon (decision 0065). Read it between turns.</summary>
    public bool HasStoredHorizons => _storage.Records.Horizons != default;

    /// <summary>
    /// Why the disk cannot take new records or checkpoints at present, or null. Read it between turns of the core
    /// actor.
    /// </summary>
    public string? DiskTrouble => _core?.NoSpace ?? _storage.CheckpointTrouble;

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
    public long BytesMaxOfCluster => _core?.BytesMaxOfCluster ?? long.MaxValue;

    /// <summary>
    /// <see cref="Bytes"/>, and the memory for expiries and removals, at the last turn. Any thread may read it.
    /// </summary>
    public long CountedBytes => _core?.CountedBytes ?? 0;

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

    /// <summary>About how many requests have come and ended. Any thread may sample them.</summary>
    internal (ulong Asked, ulong Ended) Requests => (_inbox.Ended + (ulong)_inbox.Count, _inbox.Ended);

    /// <summary>The bytes of the requests in progress. Any thread may read it.</summary>
    internal long RequestBytes => _inbox.Bytes;

    /// <summary>Null before the start.</summary>
    internal Journal? Journal => _storage.Journal;

    /// <summary>The registers of this node's acceptor. Read them between turns of the core actor.</summary>
    internal RegisterTable Table => _storage.Table;

    /// <summary>The times to live of these registers.</summary>
    internal Expiry.ExpiryClock Expiries => _storage.Expiries;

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
        _storage.Expiries.Dates = _environment.Dates;
        _storage.Table.Index = new RegisterIndex(_storage.Table, _function as IRegisterClasses);
        _acceptor = new RegisterAcceptor(
            _environment.Self, _options, _storage.Table, _storage.Records, _storage.Expiries, _storage.Floor);
        _acceptor.RefuseUpTo(_storage.Records.Membership.RefusedUpTo);
        _acceptor.PromiseAll(_storage.Mark);
        _membership = new RegisterMembership(
            _environment, _options, _function, _storage, _acceptor, _inbox, Counters);
        var requests = new RequestIntake(_environment, _options, _function, _storage, _membership, _inbox);
        _core = new RegisterCore(_environment, _storage, _acceptor, _membership, requests, _catchUps, SetFault);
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
        return _core!.Turn(now, BytesMax);
    }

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
