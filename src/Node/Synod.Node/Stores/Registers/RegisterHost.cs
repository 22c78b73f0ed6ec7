using Microsoft.Extensions.Logging;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores.Logs;
using Synod.Node.Stores.Registers.Calls;
using Synod.Node.Stores.Registers.Relay;
using Synod.Node.Strength;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Expiry;
using Synod.Storage.Disks;
using Synod.Storage.Journals;

namespace Synod.Node.Stores.Registers;

/// <summary>Runs the registers of a node, with their own directory and threads. A fault stops only the
/// registers.</summary>
internal sealed class RegisterHost : IHostedStore, IStoreShortage
{
    private static readonly TimeSpan CatchUpEveryDefault = TimeSpan.FromMinutes(10);

    /// <summary>A Redis command must end within five seconds, together with its time in the registers.</summary>
    private static readonly TimeSpan ClientQueueTimeout = TimeSpan.FromSeconds(2);

    private readonly RegisterPlace _place;
    private readonly Machine _machine;
    private readonly SharedLinks _links;
    private readonly ILogger _logger;
    private readonly IActor _core;
    private readonly IActor _journal;
    private readonly IDataFiles _files;
    private readonly JournalWatch _watch;
    private readonly NextTurn _nextTurn = new();
    private readonly BusyWatch _busy = new();
    private readonly ExpiryDates _dates;
    private RegisterTurns _turns = null!;
    private RelayHost? _relay;
    private CallLinks? _calls;

    private RegisterHost(RegisterPlace place, StoreContext context)
    {
        _place = place;
        _machine = context.Machine;
        _links = context.Links.Share();
        _logger = context.Setup.Loggers.CreateLogger("Synod.Registers");
        _files = context.Directory.OpenBelow(place.Name);
        _dates = new ExpiryDates(new MajorityClock(context).Read, () => context.Board.Gate.IsOpen)
        {
            AreDue = new GateWait(context).Continues,
        };
        _watch = new JournalWatch(place.Store, context.Journals);
        Copy = new RegisterCopy(
            place.Store, context.Keys.Node, context.Directory.Record.Identity,
            (voters, previous) => Node.Configure(voters, previous));
        _core = _machine.CreateActor(place.Name, Turn, Faulted, HasClients ? ActorRole.ReadsClients : default);
        _journal = _machine.CreateActor($"{place.Name}-journal", now => Node.JournalTurn(now), Faulted);
        Probes =
        [
            StoreProbes.OfJournal(() => Node.Journal),
            new StoreProbe(ProofStep.Turn, () => _nextTurn.AwaitAsync(_core.Wake)),
        ];
    }

    /// <inheritdoc/>
    public StoreStatus Status
    {
        get
        {
            var status = Copy.Check(_turns.IsFaulted, Node.Counters.CatchUps, Node.Counters.CaughtUp);
            return _turns.Founding?.AddTo(status) ?? status;
        }
    }

    /// <inheritdoc/>
    public StoreWork Work => new(Node.Journal?.Records ?? default, HasError: IsDiskFull || _turns.IsFaulted)
    {
        Requests = HasClients ? Node.Requests : default,
        RequestBytes = Node.RequestBytes,
    };

    /// <inheritdoc/>
    public IReadOnlyList<StoreProbe> Probes { get; }

    /// <inheritdoc/>
    public bool IsDiskFull => _turns.IsDiskFull;

    /// <summary>Decides when the registers vote, and whether they are ready.</summary>
    public RegisterCopy Copy { get; }

    /// <summary>The registers.</summary>
    public RegisterNode Node { get; private set; } = null!;

    /// <summary>Messages between the members; null for registers within another store.</summary>
    public IMemberRelay? Relay => _relay?.Relay;

    /// <summary>Serves an application while this node has no vote; null for registers within another store.</summary>
    public VoterCalls? OtherVoters => _calls?.Voters;

    /// <summary>Whether the registers are a store of their own.</summary>
    private bool HasClients => _place == RegisterKind.Place;

    /// <summary>Opens the directory of the registers and recovers their states.</summary>
    public static async Task<RegisterHost> OpenAsync(
        RegisterHostOptions options, RegisterPlace place, RegisterShares shares, StoreContext context,
        CancellationToken cancellationToken)
    {
        var opened = new RegisterHost(place, context);
        try
        {
            await opened.RecoverAsync(options, shares, context, cancellationToken);
            return opened;
        }
        catch
        {
            opened._links.Close(place.Store.Number); // Otherwise the next attempt could not open the links.
            await opened.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Measure(Meters meters) => RegisterMetrics.Publish(Node, meters.Create("Synod.Registers"));

    /// <inheritdoc/>
    public void Wake() => _core.Wake();

    /// <inheritdoc/>
    public void Follow(IProofSource proofs) => _relay?.Clients.Look(_machine.Now, proofs);

    /// <inheritdoc/>
    public void Start()
    {
        _journal.Start();
        _core.Start();
        _relay?.Start();
    }

    /// <inheritdoc/>
    public long EstimateBytes() => Node.Bytes;

    /// <inheritdoc/>
    public Task<string> SaveAsync(ArchiveWriter archive) =>
        RegisterPart.SaveAsync(Node, archive, _machine.Time, _dates);

    /// <inheritdoc/>
    public void Stop() => Node.Stop();

    /// <summary>
    /// Ends waiting requests and closes the directory. Nothing needs to be written, because every acknowledged change
    /// is on the disks of a quorum.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        Node?.Stop();
        _core.Stop(_logger);
        _journal.Stop(_logger);
        _relay?.Dispose();
        _watch.Dispose();
        _files.Dispose();
        _core.Dispose();
        _journal.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task RecoverAsync(
        RegisterHostOptions options, RegisterShares shares, StoreContext context,
        CancellationToken cancellationToken)
    {
        var (directory, number) = (context.Directory, _place.Store.Number);
        var identity = directory.Record.Identity;
        var hasBegun = _place.IsAmong(directory.Files.OpenDisk().List());
        var journal = _watch.Attach(_files, context.Limits.Queues.Limit(
            new JournalOptions { Identity = identity, MustExist = hasBegun }));
        var limits = _machine.Tune(options.Limits with
        {
            CatchUpEvery = options.Limits.CatchUpEvery ?? CatchUpEveryDefault,
            RequestBytesMax = shares.RequestBytesMax,
            QueueTimeout = HasClients ? ClientQueueTimeout : null,
        });
        var links = _links.Open(number, identity, _core.Wake);
        _relay = HasClients ? new RelayHost(context, links, () => Node.IsServing) : null;
        var seed = _machine.NextRandom();
        if (_relay is { } relay)
        {
            _calls = new CallLinks(relay.Links, () => relay.Relay.TakesClients ? Node : null, _machine.Time, seed);
        }
        Node = new RegisterNode(limits, options.Function, _machine.Tune(new RegisterEnvironment(
            directory.Record.Node, journal, _calls ?? links, seed, _core.Wake, _journal.Wake)
        {
            WakeRequests = _machine.Coalesce(_core.Wake, onlyFromPool: true),
            Clock = () => _machine.Now,
            HasClockStopped = new ClockStops(_machine.Time).HasStopped,
            Dates = HasClients ? _dates : null,
            IsGateOpen = () => context.Board.Gate.IsOpen,
            AllowsTransactions = () => HasClients,
            RoundMin = () => SkippedRounds.After(context.Keys.CompactedRevision),
        }));
        _turns = new RegisterTurns(Node, _place, Copy, shares, _links, _logger)
        {
            Founding = options.AwaitsVoters && !hasBegun ? new RegisterFounding(context.Board, MarkDirectory) : null,
        };
        var disk = _files.OpenDisk();
        var opening = Node.OpenJournal(disk, _files.OpenDisk());
        await LogFiles.CompleteAsync(_machine, opening, cancellationToken);
        Node.Start(opening, disk);
        if (_turns.Founding is null && !directory.Files.OpenDisk().List().Contains(_place.Marker))
        {
            MarkDirectory();
        }

        void MarkDirectory() => new OfflineFiles(_machine).Write(directory.Files, _place.Marker, []);
    }

    private Instant Turn(Instant now)
    {
        _nextTurn.Reached();
        var next = _turns.Turn(now);
        if (_busy.Take(now, _machine.Now))
        {
            _logger.ProcessorBusy(_place.Store.Text);
        }
        return next;
    }

    private void Faulted(IActor pump, Exception e) => _logger.PumpFaulted(e, pump.Name);
}
