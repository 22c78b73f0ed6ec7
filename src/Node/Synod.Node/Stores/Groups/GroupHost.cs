using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores.Logs;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Node.Stores.Groups;

/// <summary>Runs one group beside group 0, with its own directory and threads. A fault stops only this group.</summary>
internal sealed class GroupHost : IAsyncDisposable
{
    /// <summary>
    /// The segments are shorter than those of the store, because a node creates one for each group at its first start.
    /// </summary>
    private const long SegmentBytes = 16 << 20;

    private readonly GroupOptions _group;
    private readonly StoreContext _context;
    private readonly SharedLinks _links;
    private readonly LogActors _actors;
    private readonly IDataFiles _files;
    private readonly JournalWatch _watch;
    private readonly Signal _faulted = new();
    private volatile bool _hasFault;
    private Task<bool>? _closed;

    private GroupHost(GroupOptions group, StoreContext context)
    {
        (_group, _context, _links) = (group, context, context.Links.Share());
        _files = context.Machine.Files.Lock(GroupKind.DirectoryOf(context.Settings.DataDirectory, group.StoreName));
        _watch = new JournalWatch(group.StoreName, context.Journals);
        Log = context.Setup.Loggers.CreateLogger($"Synod.Group.{group.Name}");
        Order = new GroupOrder(group, Log);
        _actors = new LogActors(context.Machine, Log, Fault);
    }

    public ILogger Log { get; }

    /// <summary>The name of the group.</summary>
    public string Name => _group.Name;

    public GroupOrder Order { get; }

    /// <summary>Whether a fault has stopped the group.</summary>
    public bool HasFault => _hasFault;

    /// <summary>Whether the group runs without links, until <see cref="FirstSlots"/> knows where it begins.</summary>
    public bool AwaitsFirstSlot { get; private set; }

    /// <summary>The node of the group.</summary>
    public StateMachineNode Node { get; private set; } = null!;

    /// <summary>Decides whether this node's copy is ready.</summary>
    public LogCopy Copy { get; private set; } = null!;

    /// <inheritdoc cref="IHostedStore.Probes"/>
    public IReadOnlyList<StoreProbe> Probes { get; private set; } = [];

    /// <summary>The directory for the files of the state machine.</summary>
    public string StateDirectory { get; private set; } = "";

    private Exception? TemporaryCause => Node.FaultCause is StateStorageException { IsTemporary: true } e ? e : null;

    /// <summary>
    /// Opens the directory of a group and recovers its state. If the state machine of a group that has run before
    /// reports a temporary fault, the returned group has that fault. So a full disk stops only this group.
    /// </summary>
    public static async Task<GroupHost> OpenAsync(
        GroupOptions group, StoreContext context, CancellationToken cancellation)
    {
        var opened = new GroupHost(group, context);
        try
        {
            await opened.OpenAsync(cancellation);
            lock (context.Following)
            {
                opened.Node.Membership.Follow(context.Board, group.Number);
            }
            return opened;
        }
        catch (InvalidDataException damage)
        {
            opened._links.Close(group.Number);
            await opened.DisposeAsync();
            throw new DirectoryRefusedException(damage.Message) { IsDamage = true };
        }
        catch
        {
            opened._links.Close(group.Number); // Otherwise the next attempt could not open the links.
            await opened.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the threads, unless the group has stopped during its recovery.</summary>
    public void Start()
    {
        if (!HasFault)
        {
            _actors.Start(Node);
        }
    }

    /// <returns>Whether the fault is temporary.</returns>
    public async Task<bool> AwaitFaultAsync(CancellationToken cancellation)
    {
        await _faulted.WaitAsync(cancellation);
        return TemporaryCause is not null;
    }

    /// <summary>Ends waiting requests, writes what is in memory to the journal, and closes the directory.</summary>
    /// <returns>False if a thread of the group still runs.</returns>
    public Task<bool> CloseAsync() => _closed ??= CloseOnceAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(CloseAsync());

    private async Task<bool> CloseOnceAsync()
    {
        var haveEnded = await _actors.StopAsync();
        if (haveEnded)
        {
            DisposeMachine(); // Only now, because the threads use it.
        }
        _watch.Dispose();
        _files.Dispose();
        _actors.Dispose();
        return haveEnded;
    }

    private void DisposeMachine()
    {
        try
        {
            (Node?.State.Machine as IDisposable)?.Dispose();
        }
        catch (StateStorageException e)
        {
            Log.StateNotClosed(Name, e.Message);
        }
    }

    private async Task OpenAsync(CancellationToken cancellation)
    {
        var (host, board, node) = (_context.Machine, _context.Board, _context.Keys.Options);
        // The present voters found a group that is new to the cluster.
        var members = board.List?.Members.Where(static m => m.IsVoter).Select(static m => m.ToInitial()).ToList()
            ?? node.Members;
        var groups = Math.Max(
            _context.Setup.Stores.Count(static store => store.Name.HasLog),
            board.Catalogue.Stores.Count(static store => store.HasLog));
        var memory = _context.Limits.Queues.ShareOf(Math.Max(1, groups));
        // A group can be added to a cluster that exists, so its directory may be empty.
        var directory = NodeDirectory.Open(
            host, _files, NodeDirectory.NewRecord(host, node.ClusterId, node.Self, _context.Settings.Name));
        Order.CheckAndRecord(host, directory);
        var options = memory.Limit(new NodeOptions
        {
            Self = node.Self,
            ClusterId = node.ClusterId,
            Identity = directory.Record.Identity,
            Members = members,
            Group = _group.Number,
            Snapshots = _group.Snapshots,
            Replica = node.Replica,
        });
        options = options with { OutstandingBytesMax = _group.OutstandingBytesMax ?? options.OutstandingBytesMax };
        // A group with its own limit admits that much. With little memory, its leader would otherwise refuse a part.
        var pending = Math.Max(options.Replica.PendingBytesMax, _group.OutstandingBytesMax ?? 0);
        options = options with { Replica = options.Replica with { PendingBytesMax = pending } };
        var journal = memory.Limit(new JournalOptions
        {
            Identity = directory.Record.Identity,
            MustExist = directory.Record.JournalBegun,
            SegmentBytes = SegmentBytes,
        });
        journal = _watch.Attach(directory, journal);
        var state = StateDirectory = GroupKind.CreateStateDirectory(host, _files);
        var probeFile = new ProbeFile(host.Files, Path.Combine(state, "synod-probe"), Log);
        probeFile.DeleteLeftover();
        var service = _group.CreateService?.Invoke() ?? new StateMachineService();
        var machine = CreateMachine(state, directory.Record.JournalBegun);
        if (machine.DurableUpTo > Slot.Zero && !directory.Record.JournalBegun)
        {
            (machine as IDisposable)?.Dispose();
            throw new NodeStartException(
                $"{state} has the state of group {_group.Name} up to slot {machine.DurableUpTo}, but the journal of the "
                + "group is missing. The state belongs to another log: move it away, and the group is filled by the other "
                + "members");
        }
        Begin(directory, options, machine);
        var name = new GroupName(Name, (peer, other) =>
            Order.Report(members.FirstOrDefault(member => member.Id == peer)?.Name ?? peer.ToString(), other));
        Node = new StateMachineNode(
            host.Tune(options), machine, service,
            new NodeEnvironment(
                directory.Identity, journal,
                OpenLinks(directory, name),
                new LogObserver(Log, members, Fault) { IsFaultFinal = () => TemporaryCause is null },
                host.NextRandom(), _actors.Wakes));
        Copy = new LogCopy(_group.StoreName, Node) { WasActive = directory.Record.Active };
        Probes = machine is IStoredStateMachine && !host.Files.IsInMemory
            ? [.. StoreProbes.OfLog(Node), StoreProbes.OfStateFiles(Node, probeFile)]
            : StoreProbes.OfLog(Node);
        await RecoverAsync(directory, cancellation);
    }

    private void Begin(NodeDirectory directory, NodeOptions options, IStateMachine empty)
    {
        if (_group.SkipNumbers is null)
        {
            return;
        }
        var first = _context.FirstSlots.Open(_group.Number, directory, options.Members, _context.Keys);
        AwaitsFirstSlot = first is null;
        if (first is { Number: > 0 } slot && empty is not UnavailableState)
        {
            FirstSnapshot.Write(options, slot, empty, new OfflineFiles(_context.Machine).OpenSnapshot(_files, slot));
        }
    }

    private IPeers OpenLinks(NodeDirectory directory, GroupName name)
    {
        if (AwaitsFirstSlot)
        {
            return new NoPeers();
        }
        return _links.Open(_group.Number, directory.Record.Identity, _actors.WakeCore, name);
    }

    private IStateMachine CreateMachine(string state, bool hasRun)
    {
        try
        {
            return _group.Create(state);
        }
        catch (StateStorageException e) when (e.IsTemporary && hasRun)
        {
            return new UnavailableState(e);
        }
    }

    private async Task RecoverAsync(NodeDirectory directory, CancellationToken cancellation)
    {
        if (Node.State.Machine is UnavailableState unavailable)
        {
            Node.Abort(unavailable.Cause);
            return;
        }
        try
        {
            await LogFiles.RecoverAsync(_context.Machine, Node, directory, Log, cancellation);
        }
        catch (StateStorageException e) when (e.IsTemporary && directory.Record.JournalBegun)
        {
            Node.Abort(e);
        }
    }

    private void Fault(string why)
    {
        var temporary = TemporaryCause;
        if (temporary is null)
        {
            Log.GroupStopped(_group.Name, why);
        }
        else
        {
            Log.GroupPaused(_group.Name, temporary.Message);
        }
        _links.Close(_group.Number);
        _hasFault = true;
        _faulted.Set();
    }
}
