using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine;

/// <summary>
/// The files of a node: its journal and its snapshots. It recovers the replicated state from them, and is the node's
/// journal actor afterwards.
/// </summary>
internal sealed class NodeStorage
{
    private const int JournalEventsMax = 4096;

    private readonly NodeContext _node;
    private readonly JournalOptions _options;
    private readonly JournalMailboxes _journalBoxes;
    private readonly SnapshotMailboxes _snapshotBoxes;
    private readonly SnapshotBoard _snapshots;
    private readonly SnapshotRecovery _snapshotRecovery;
    private readonly LogRecovery _recovery;

    /// <summary>The recovered decrees from the first one that needs a damaged value.</summary>
    private readonly Queue<LearnedDecree> _deferred = new();
    private ChosenFile? _chosen;
    private long _bytesRecovered;

    public NodeStorage(NodeContext node, JournalOptions options, DirectoryRecord directory)
    {
        _node = node;
        _options = options;
        _journalBoxes = new JournalMailboxes(
            options, node.Wakes.Journal, new Mailbox<JournalEvent>(JournalEventsMax, node.Wakes.JournalEvents));
        _snapshotBoxes = new SnapshotMailboxes(node.Wakes.Journal, node.Wakes.Core);
        _snapshots = new SnapshotBoard(node.Wakes.Core, node.Wakes.Apply) { Members = node.Members };
        _snapshotRecovery = new SnapshotRecovery(node.Options, node.Observer);
        var first = node.State.Configuration = OwnMembership.FirstOf(node.Options, directory);
        var replica = new Replica(node.Options.Self, first, LogHost.Within(options, node.Options.Replica));
        if (directory.Active)
        {
            replica.Join(first, directory.Incarnation);
        }
        _recovery = new LogRecovery(replica, new ReplicaOutput(), ApplyRecovered);
    }

    /// <summary>The journal; null before the start.</summary>
    public Journal? Journal { get; private set; }

    /// <summary>The snapshot files; null before recovery begins.</summary>
    public SnapshotFiles? Snapshots { get; private set; }

    /// <summary>Restores the newest sound snapshot, and opens the journal, whose commands come after it.</summary>
    public JournalOpening Open(IDisk disk, IDisk snapshots, IUnsyncedFile? chosen, IDisk? values)
    {
        _node.Options.Snapshots.Validate();
        _chosen = new ChosenFile(chosen, _node.Options.Identity);
        _recovery.ChosenStatements = _chosen.Statements;
        if (values is not null)
        {
            _node.State.Filed?.Use(new ValueFiles(values, _node.Options.Snapshots.VerifyEvery));
        }

        var files = _node.State.Filed?.Files;
        _snapshotRecovery.Run(snapshots, _node.State);
        _recovery.BeginAfter(_node.State.AppliedUpTo, _node.State.Configuration);
        Snapshots = new SnapshotFiles(
            snapshots, _snapshotBoxes, _snapshotRecovery.Found, _snapshotRecovery.Damaged,
            new SnapshotScrub(snapshots, (byte)SnapshotChunkKind.End, _node.Options.Snapshots.VerifyEvery)
            {
                Observer = _options.Observer,
            })
        {
            Complete = files is null ? null : file => new SnapshotCompletion(snapshots, file, files).NextChunk,
        };
        return new JournalOpening(disk, _options, _recovery);
    }

    /// <summary>Recovery is complete: from now on the journal takes records.</summary>
    public LogHost Start(JournalOpening opening, IDisk disk)
    {
        Journal = new Journal(opening, disk, _options, _journalBoxes);
        var host = _recovery.Complete(Journal.Report.LastNumber, _node.Options.Group, _journalBoxes, _node.Peers);
        host.Trim(_recovery.TrimmedUpTo);
        host.Trim(SnapshotExchange.TrimmedUpTo(_node.Options.Snapshots, Snapshots!.CoveredUpTo, Snapshots.Newest.Slot));
        return host;
    }

    /// <summary>The core actor's part in snapshots.</summary>
    public SnapshotExchange ExchangeSnapshots(LogHost host) =>
        new(_node, host, _snapshots, _snapshotBoxes, Snapshots!.Newest);

    /// <summary>The apply actor, which takes snapshots and builds states from them.</summary>
    public ApplyActor StartApplying() => new(
        _node,
        new SnapshotTaker(
            _node.Options, _snapshots, _snapshotBoxes.Pieces, Snapshots!.Newest, _bytesRecovered),
        new SnapshotBuilder(_node.Options, _snapshots, _node.State),
        _chosen!, _deferred);

    /// <summary>One turn of the journal actor.</summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="isStopping">The node stops: the journal writes what it was given, and a snapshot that is being
    /// written is abandoned.</param>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, bool isStopping)
    {
        var next = Journal!.Turn(now);
        return isStopping ? next : Instant.Min(next, Snapshots!.Turn(now));
    }

    /// <summary>
    /// Applies a command that the journal has after the snapshot. Its bytes count for the next snapshot. Otherwise a
    /// node that restarts often would never take one.
    /// </summary>
    private void ApplyRecovered(LearnedDecree decree)
    {
        if (_deferred.Count > 0 || _node.State.Apply(decree, static _ => false).Kind == AppliedKind.Interrupted)
        {
            _deferred.Enqueue(decree); // The peers have the value, and the node must start to reach them.
            return;
        }

        _bytesRecovered += decree.Decree.Value.Length;
    }
}
