using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Membership;
using Synod.Hosting.Cluster;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Registers;
using Synod.Storage.Disks;
using Synod.Storage.Journals;

namespace Synod.Hosting;

/// <summary>Runs the registers of a node, with their own directory and threads. A fault stops only the
/// registers.</summary>
/// <remarks>
/// The registers use the configuration of the node's log. The node votes on registers only after the log has admitted
/// it. A member that has lost its data directory therefore cannot vote on registers either.
/// </remarks>
internal sealed class RegisterHost : IDisposable
{
    /// <summary>The group number of the registers in the shared links. It is the highest possible one.</summary>
    public const uint Group = SharedLinks.GroupsMax - 1;

    /// <summary>
    /// Begins the name of the file that shows that the journal of the registers exists. If this file exists but the
    /// journal is missing, the node must be refilled. With a suffix, <c>rm -r registers*</c> would remove both.
    /// </summary>
    private const string BegunPrefix = "begun-";

    /// <summary>Ends the name that earlier builds gave this file.</summary>
    private const string FormerBegunSuffix = "-begun";

    private static readonly TimeSpan AdmissionPollEvery = TimeSpan.FromMilliseconds(5);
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
    private readonly DataIdentity _identity;
    private ulong _configured;
    private bool _isFaultLogged;
    private bool _hasFailed;
    private string? _diskTrouble;

    private RegisterHost(
        RegisterHostOptions options, NodeDirectory directory, StateMachineNode log, SharedLinks links,
        ILoggerFactory loggers)
    {
        _options = options;
        _log = log;
        _links = links;
        _logger = loggers.CreateLogger("Synod.Registers");
        Poller = options.Group == Group ? SocketPoller.TryCreate() : null;
        _core = new PumpThread(options.Name, _clock, TurnCore, Faulted, Poller);
        _coreLater = new CoalescedWake(_core.Wake);
        _journal = new PumpThread($"{options.Name}-journal", _clock, now => Node.JournalTurn(now), Faulted);
        _files = directory.OpenBelow(options.Name);
        _identity = directory.Record.Identity;
        options.Completed(log.Membership, 0);
    }

    /// <summary>The registers.</summary>
    public RegisterNode Node { get; private set; } = null!;

    /// <summary>
    /// Lets the core read its clients between its turns (decision 0036). It is null for the registers of the object
    /// store, and on unsupported systems. <see cref="_core"/> disposes it.
    /// </summary>
    public SocketPoller? Poller { get; }

    /// <summary>Opens the directory of the registers and recovers their states.</summary>
    /// <param name="options">The change function and limits.</param>
    /// <param name="directory">The data directory of the node.</param>
    /// <param name="log">The log, whose configuration the registers use.</param>
    /// <param name="memory">The memory of the process.</param>
    /// <param name="links">The links of all groups.</param>
    /// <param name="loggers">Where the registers log.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    public static async Task<RegisterHost> OpenAsync(
        RegisterHostOptions options, NodeDirectory directory, StateMachineNode log, MemoryBudget memory,
        SharedLinks links, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var opened = new RegisterHost(options, directory, log, links, loggers);
        try
        {
            await opened.OpenAsync(options, directory, memory, cancellationToken).ConfigureAwait(false);
            return opened;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Whether the node has run these registers in an earlier process.</summary>
    public static bool HasBegun(NodeDirectory directory, string name) =>
        directory.Files.OpenDisk().List().Any(file => file == BegunPrefix + name || file == name + FormerBegunSuffix);

    /// <summary>The member list has changed.</summary>
    public void Wake() => _core.Wake();

    /// <summary>Starts the threads.</summary>
    public void Start()
    {
        _journal.Start();
        _core.Start();
    }

    /// <summary>
    /// Ends waiting requests and closes the directory. Nothing needs to be written, because every acknowledged change
    /// is on the disks of a quorum.
    /// </summary>
    public void Dispose()
    {
        Node?.Stop();
        foreach (var pump in new[] { _core, _journal })
        {
            if (!pump.Stop(StopTimeout))
            {
                _logger.PumpDoesNotStop(pump.Name);
            }
        }
        _files.Dispose();
        _core.Dispose();
        _journal.Dispose();
    }

    private async Task OpenAsync(
        RegisterHostOptions options, NodeDirectory directory, MemoryBudget memory, CancellationToken cancellationToken)
    {
        var identity = directory.Record.Identity;
        var marks = directory.Files.OpenDisk();
        var begunFile = BegunPrefix + options.Name;
        var hasBegun = marks.List().Contains(begunFile);
        var journal = memory.Limit(
            new JournalOptions { Identity = identity, MustExist = HasBegun(directory, options.Name) });
        Node = new RegisterNode(options.Limits, options.Function, new RegisterEnvironment(
            directory.Record.Node, journal, _links.Open(options.Group, identity, _core.Wake),
            BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)), _core.Wake, _journal.Wake)
        {
            WakeRequests = WakeForRequest,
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
            _links.Close(_options.Group);
            return now;
        }
    }

    private Instant TurnWithLog(Instant now)
    {
        var isAdmitted = _log.Status.Serving;
        if (isAdmitted)
        {
            Follow(_log.Membership.List!);
        }
        var next = Node.Turn(now);
        if (Node.Membership is { IsComplete: true } complete)
        {
            _options.Completed(_log.Membership, complete.Configuration);
        }
        if (Node.Fault is { } fault && !_isFaultLogged)
        {
            _isFaultLogged = true;
            _links.Close(_options.Group);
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
        return isAdmitted || _configured != 0 ? next : Instant.Min(next, now + AdmissionPollEvery);
    }

    /// <summary>Takes part in a configuration if this incarnation votes in it, or voted in the one before.</summary>
    private void Follow(MemberList list)
    {
        if (list.Voters.Number > _configured && list.Find(_log.Status.Self) is { } own && own.Identity == _identity
            && (own.IsVoter || list.PreviousVoters?.IncarnationOf(own.Id) == own.Incarnation)
            && Node.Configure(list.Voters, list.PreviousVoters))
        {
            _configured = list.Voters.Number;
        }
    }

    private void Faulted(PumpThread pump, Exception e) => _logger.PumpFaulted(e, pump.Name);
}
