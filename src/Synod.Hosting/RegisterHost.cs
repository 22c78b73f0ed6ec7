using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Hosting.Blobs;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Metrics;
using Synod.Hosting.Relay;
using Synod.Hosting.Stores;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Registers;
using Synod.Storage.Disks;
using Synod.Storage.Journals;

namespace Synod.Hosting;

/// <summary>Runs the registers of a node, with their own directory and threads. A fault stops only the
/// registers.</summary>
internal sealed class RegisterHost : IHostedStore
{
    /// <summary>
    /// Begins the name of the file that shows that the journal of the registers exists. If this file exists but the
    /// journal is missing, the node must be refilled. With a suffix, <c>rm -r registers*</c> would remove both.
    /// </summary>
    private const string BegunPrefix = "begun-";

    /// <summary>Ends the name that earlier builds gave this file.</summary>
    private const string FormerBegunSuffix = "-begun";

    private static readonly TimeSpan CatchUpEveryDefault = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly RegisterHostOptions _options;
    private readonly StateMachineNode _log;
    private readonly SharedLinks _links;
    private readonly ILogger _logger;
    private readonly MonotonicClock _clock = new();
    private readonly PumpThread _core;
    private readonly CoalescedWake _coreLater;
    private readonly PumpThread _journal;
    private readonly IDataFiles _files;
    private readonly JournalWatch _watch;
    private readonly object _meterScope;
    private readonly RegisterShares _shares;
    private readonly FormatGate? _gate;
    private RegisterMetrics? _metrics;
    private RelayHost? _relay;
    private bool _isFaultLogged;
    private volatile bool _hasFailed;
    private string? _diskTrouble;

    private RegisterHost(RegisterHostOptions options, StoreContext context)
    {
        _options = options;
        _log = context.Keys;
        _links = context.Links.Share();
        _meterScope = context.MeterScope;
        _shares = new RegisterShares(options, context);
        _gate = options.Store == StoreName.Objects ? new FormatGate(_log.Membership.RequireFormat5) : null;
        _logger = context.Loggers.CreateLogger("Synod.Registers");
        _files = context.Directory.OpenBelow(options.Name);
        _watch = new JournalWatch(options.Store, context.Journals);
        Copy = new RegisterCopy(
            options.Store, _log, context.Directory.Record.Identity,
            (voters, previous) => Node.Configure(voters, previous));
        Poller = options.Store == StoreName.Registers ? SocketPoller.TryCreate() : null;
        _core = new PumpThread(options.Name, _clock, TurnCore, Faulted, Poller);
        _coreLater = new CoalescedWake(_core.Wake);
        _journal = new PumpThread($"{options.Name}-journal", _clock, now => Node.JournalTurn(now), Faulted);
    }

    /// <inheritdoc/>
    public StoreStatus Status =>
        Copy.Check(_hasFailed || Node.Fault is not null, Node.Counters.CatchUps, Node.Counters.CaughtUp);

    /// <summary>Decides when the registers vote, and whether they are ready.</summary>
    public RegisterCopy Copy { get; }

    /// <summary>The registers.</summary>
    public RegisterNode Node { get; private set; } = null!;

    /// <summary>
    /// Lets the core read its clients between its turns (docs/threads.md). It is null for the registers of the object
    /// store, and on unsupported systems. <see cref="_core"/> disposes it.
    /// </summary>
    public SocketPoller? Poller { get; }

    /// <summary>Messages between the members; null for the registers of the object store.</summary>
    public IMemberRelay? Relay => _relay?.Relay;

    /// <summary>Opens the directory of the registers and recovers their states.</summary>
    public static async Task<RegisterHost> OpenAsync(
        RegisterHostOptions options, StoreContext context, CancellationToken cancellationToken)
    {
        var opened = new RegisterHost(options, context);
        try
        {
            await opened.RecoverAsync(options, context, cancellationToken).ConfigureAwait(false);
            return opened;
        }
        catch
        {
            opened._links.Close(options.Store.Number); // Otherwise the next attempt could not open the links.
            await opened.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The names of the files that show that a node has run these registers.</summary>
    public static string[] MarkersOf(string name) => [BegunPrefix + name, name + FormerBegunSuffix];

    /// <inheritdoc/>
    public void Wake() => _core.Wake();

    /// <inheritdoc/>
    public void Start()
    {
        _metrics = _options.Store == StoreName.Registers ? new RegisterMetrics(Node, _meterScope) : null;
        _journal.Start();
        _core.Start();
        _relay?.Start();
    }

    /// <inheritdoc/>
    public long EstimateBytes() => Node.Bytes;

    /// <inheritdoc/>
    public Task<string> SaveAsync(ArchiveWriter archive) => RegisterPart.SaveAsync(Node, archive);

    /// <inheritdoc/>
    public void Stop() => Node.Stop();

    /// <summary>
    /// Ends waiting requests and closes the directory. Nothing needs to be written, because every acknowledged change
    /// is on the disks of a quorum.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        Node?.Stop();
        foreach (var pump in new[] { _core, _journal })
        {
            if (!pump.Stop(StopTimeout))
            {
                _logger.PumpDoesNotStop(pump.Name);
            }
        }
        _relay?.Dispose();
        _metrics?.Dispose();
        _watch.Dispose();
        _files.Dispose();
        _core.Dispose();
        _journal.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task RecoverAsync(
        RegisterHostOptions options, StoreContext context, CancellationToken cancellationToken)
    {
        var (directory, memory) = (context.Directory, context.Memory);
        var identity = directory.Record.Identity;
        var marks = directory.Files.OpenDisk();
        var begunFile = BegunPrefix + options.Name;
        var hasBegun = marks.List().Contains(begunFile);
        var journal = memory.Limit(
            new JournalOptions
            {
                Identity = identity,
                MustExist = marks.List().Intersect(MarkersOf(options.Name)).Any(),
            });
        journal = _watch.Attach(_files, journal);
        var limits = options.Limits with { CatchUpEvery = options.Limits.CatchUpEvery ?? CatchUpEveryDefault };
        limits = limits with { RequestBytesMax = _shares.RequestBytesMax };
        var links = _links.Open(options.Store.Number, identity, _core.Wake);
        _relay = options.Store == StoreName.Registers ? new RelayHost(context, links, () => Node.IsServing) : null;
        var levels = new MemberLevels(_log, Relay, _clock, limits.RequestTimeout);
        Node = new RegisterNode(limits, options.Function, new RegisterEnvironment(
            directory.Record.Node, journal, _relay?.Links ?? links,
            BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)), _core.Wake, _journal.Wake)
        {
            WakeRequests = WakeForRequest,
            Gate = _gate,
            Clock = () => _clock.Now,
            HasClockStopped = new ClockStops(TimeProvider.System).HasStopped,
            AllowsTransactions = levels.AllowsTransactions,
            ConfirmOlderMember = levels.ConfirmOlderMember,
            RoundMin = () => SkippedRounds.For(((KeyValue.OrderedStore)_log.State.Machine).CompactedRevision),
        });
        var disk = _files.OpenDisk();
        var opening = Node.OpenJournal(disk, _files.OpenDisk());
        while (!opening.Step())
        {
            // The disk creates a file on its own thread, so the opening has to wait for it.
            await Task.Delay(1, cancellationToken).ConfigureAwait(false);
        }
        Node.Start(opening, disk);
        if (!hasBegun)
        {
            marks.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, begunFile, 0, default, 0));
            if (!marks.TryTakeCompletion(out var saved) || saved.Error is not null)
            {
                throw new NodeStartException(
                    $"the file {begunFile} in {directory.Files.Path} cannot be written: {saved.Error}");
            }
        }
    }

    /// <summary>Only a request from the thread pool can have others queued behind it, which share its wake.</summary>
    private void WakeForRequest()
    {
        if (Thread.CurrentThread.IsThreadPoolThread)
        {
            _coreLater.Request();
        }
        else
        {
            _core.Wake();
        }
    }

    /// <summary>The thread continues after a fault. Otherwise its clients would hang without an error.</summary>
    private Instant TurnCore(Instant now)
    {
        try
        {
            return _hasFailed ? Node.Turn(now) : TurnWithLog(now);
        }
        catch (Exception e) when (!_hasFailed)
        {
            _hasFailed = true;
            Faulted(_core, e);
            Node.Stop();
            _links.Close(_options.Store.Number);
            return now;
        }
    }

    private Instant TurnWithLog(Instant now)
    {
        var followAt = Copy.Follow(now);
        _shares.Apply(Node, _logger);
        _gate?.Poll();
        var next = Node.Turn(now);
        next = _gate is { IsClosed: true } ? Instant.Min(next, now + FormatGate.PollEvery) : next;
        if (Node.HasStoredTransactions)
        {
            // 0.1.0 would take a checkpoint with intents for damage. No record waits, so a full disk can still delete.
            _log.Membership.RequestFormat5();
        }
        if (Node.Membership is { IsComplete: true } complete)
        {
            Copy.WrittenUnder = complete.Configuration;
        }
        if (Node.Fault is { } fault && !_isFaultLogged)
        {
            _isFaultLogged = true;
            _links.Close(_options.Store.Number);
            _logger.RegistersStopped(fault);
        }
        if (Node.DiskTrouble != _diskTrouble)
        {
            _diskTrouble = Node.DiskTrouble;
            if (_diskTrouble is not null)
            {
                _logger.RegisterDiskTrouble(_diskTrouble);
            }
        }
        return Instant.Min(next, followAt);
    }

    private void Faulted(PumpThread pump, Exception e) => _logger.PumpFaulted(e, pump.Name);
}
