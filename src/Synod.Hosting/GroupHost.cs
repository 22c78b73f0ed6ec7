using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Hosting.Cluster;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Hosting;

/// <summary>Runs one group beside group 0, with its own directory and threads. A fault stops only this group.</summary>
internal sealed class GroupHost : IAsyncDisposable
{
    /// <summary>
    /// The segments are shorter than those of the store, because a node creates one for each group at its first start.
    /// </summary>
    private const long SegmentBytes = 16 << 20;

    private readonly GroupOptions _group;
    private readonly SharedLinks _links;
    private readonly ILogger _log;
    private readonly ActorThreads _threads;
    private readonly IDataFiles _files;
    private bool _isRunning;
    private volatile bool _hasFault;

    private GroupHost(GroupOptions group, NodeHostOptions host, SharedLinks links, ILoggerFactory loggers)
    {
        _group = group;
        _links = links;
        _log = loggers.CreateLogger($"Synod.Group.{group.Name}");
        Order = new GroupOrder(group, _log);
        _threads = new ActorThreads(_log, Fault);
        _files = host.OpenFiles(DirectoryOf(host, group));
    }

    /// <summary>The name of the group.</summary>
    public string Name => _group.Name;

    public GroupOrder Order { get; }

    /// <summary>Whether a fault has stopped the group. Only a restart of the process starts it again.</summary>
    public bool HasFault => _hasFault;

    /// <summary>The node of the group.</summary>
    public StateMachineNode Node { get; private set; } = null!;

    /// <summary>Opens the directory of a group and recovers its state.</summary>
    /// <param name="group">The group.</param>
    /// <param name="host">The settings of the whole node.</param>
    /// <param name="node">The options of group 0, from which this group takes cluster, members and limits.</param>
    /// <param name="memory">The memory that this group may use.</param>
    /// <param name="links">The links of all groups.</param>
    /// <param name="loggers">Where the group logs.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    public static async Task<GroupHost> OpenAsync(
        GroupOptions group, NodeHostOptions host, NodeOptions node, MemoryBudget memory, SharedLinks links,
        ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        var opened = new GroupHost(group, host, links, loggers);
        try
        {
            await opened.OpenAsync(host, node, memory, loggers, cancellationToken).ConfigureAwait(false);
            return opened;
        }
        catch (InvalidDataException damage)
        {
            await opened.DisposeAsync().ConfigureAwait(false);
            throw new DirectoryRefusedException(damage.Message) { IsDamage = true };
        }
        catch
        {
            await opened.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public static string DirectoryOf(NodeHostOptions host, GroupOptions group) =>
        Path.Combine(host.DataDirectory, "groups", group.Name);

    /// <summary>Starts the threads.</summary>
    public void Start()
    {
        _isRunning = true;
        _threads.Start(Node);
    }

    /// <summary>Ends waiting requests, writes what is in memory to the journal, and closes the directory.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isRunning)
        {
            Node.Stop();
            await NodeFiles.FlushAsync(Node).ConfigureAwait(false);
        }
        if (_threads.Stop())
        {
            (Node?.State.Machine as IDisposable)?.Dispose(); // Only now, because the threads use it.
        }
        _files.Dispose();
        _threads.Dispose();
    }

    private async Task OpenAsync(
        NodeHostOptions host, NodeOptions node, MemoryBudget memory, ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        // A group can be added to a cluster that exists, so its directory may be empty.
        var directory =
            NodeDirectory.Open(_files, host, NodeDirectory.NewRecord(node.ClusterId, node.Self, host.Name));
        Order.CheckAndRecord(directory);
        var options = memory.Limit(new NodeOptions
        {
            Self = node.Self,
            ClusterId = node.ClusterId,
            Identity = directory.Record.Identity,
            Members = node.Members,
            Group = _group.Number,
            Snapshots = _group.Snapshots,
            Replica = node.Replica,
        });
        var journal = memory.Limit(new JournalOptions
        {
            Identity = directory.Record.Identity,
            MustExist = directory.Record.JournalBegun,
            SegmentBytes = SegmentBytes,
        });
        var state = Directory.CreateDirectory(Path.Combine(_files.Path, "state")).FullName;
        var machine = _group.Create(state);
        if (machine.DurableUpTo > Slot.Zero && !directory.Record.JournalBegun)
        {
            (machine as IDisposable)?.Dispose();
            throw new NodeStartException(
                $"{state} has the state of group {_group.Name} up to slot {machine.DurableUpTo}, but the journal of the "
                + "group is missing. The state belongs to another log: move it away, and the group is filled by the other "
                + "members");
        }
        var name = new GroupName(Name, (peer, other) =>
            Order.Report(node.Members.FirstOrDefault(member => member.Id == peer)?.Name ?? peer.ToString(), other));
        Node = new StateMachineNode(
            options, machine, _group.CreateService?.Invoke() ?? new StateMachineService(),
            new NodeEnvironment(
                directory.Identity, journal,
                _links.Open(_group.Number, directory.Record.Identity, _threads.WakeCore, name),
                new LogObserver(loggers.CreateLogger($"Synod.Group.{_group.Name}"), node.Members, Fault),
                BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)), _threads.Wakes));
        await NodeFiles.RecoverAsync(Node, directory, _log, cancellationToken).ConfigureAwait(false);
    }

    private void Fault(string why)
    {
        _hasFault = true;
        _log.GroupStopped(_group.Name, why);
        _links.Close(_group.Number);
    }
}
