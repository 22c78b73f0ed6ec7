using System.Buffers;
using System.Text;
using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>A whole node, a cluster by itself, on a disk in memory: the test gives its actors their turns.</summary>
internal sealed class WholeNode
{
    private const int RoundsMax = 1000;
    private static readonly TimeSpan RoundStep = TimeSpan.FromMilliseconds(20);
    private readonly MemoryDisk _journalDisk;
    private readonly MemoryDisk _snapshotDisk;
    private readonly ulong _seed;

    /// <summary>Begins a life of the node.</summary>
    /// <param name="adjust">Changes its options.</param>
    /// <param name="hasSmallDisk">Segments and batches are small.</param>
    /// <param name="before">An earlier life, which has been left alone since: its disks are gone on with.</param>
    /// <param name="service">Takes the place of the store's service. Then there is no <see cref="KeyValue"/>.</param>
    public WholeNode(
        Func<KeyValueOptions, KeyValueOptions>? adjust = null, bool hasSmallDisk = false, WholeNode? before = null,
        ulong seed = 7, TimeSpan? verifyPause = null, bool hasValueFiles = false, StateMachineService? service = null)
    {
        _journalDisk = before?._journalDisk.Reopened() ?? new MemoryDisk();
        _snapshotDisk = before?._snapshotDisk.Reopened() ?? new MemoryDisk();
        Now = before?.Now ?? Now;
        _seed = before?._seed + 1 ?? seed; // Each life needs its own, or its session would be taken for the one before.
        var self = new NodeId(1);
        var identity = new DataIdentity(17);
        var directory = Directory = new DataDirectory(IdentityDisk);
        var options = new KeyValueOptions
        {
            Self = self,
            ClusterId = 1,
            Identity = identity,
            Members = [new InitialMember(self, "n1", ["http://here"])],
        };
        options = adjust is null ? options : adjust(options);
        identity = options.Identity;
        var record = DirectoryRecord.Fresh(identity, 1, options.Self, $"n{options.Self.Number}");
        if (options.Members.Count > 1)
        {
            // The others are scripted: all members have confirmed their identities before.
            record = record with
            {
                Active = true,
                Members =
                [.. options.Members.Select(m => new MemberIdentity(m.Id, new DataIdentity(16 + m.Id.Number)))]
            };
        }
        directory.Save(record, static () => { });
        var journal = new JournalOptions { Identity = identity, SegmentBytes = 16 << 20, VerifyPauseMin = verifyPause };
        if (options.Replica.CommandBytesMax > journal.BatchBytesMax)
        {
            journal = journal with { BatchBytesMax = options.Replica.CommandBytesMax + (1 << 20) };
        }
        if (hasSmallDisk)
        {
            journal = journal with { SegmentBytes = 1 << 18, BatchBytesMax = 1 << 16, WriteBytesMax = 1 << 16 };
        }
        var wakes = new NodeWakes(static () => { }, static () => { }, () => OnApplyWoken?.Invoke())
        {
            SendAnswers = () => OnPauseEnded?.Invoke(),
        };
        var environment = new NodeEnvironment(directory, journal, Peers, Observer, _seed, wakes);
        Node = service is null
            ? (KeyValue = new KeyValueNode(options, environment)).Node
            : new StateMachineNode(options, new OrderedStore(), service, environment);
        ValueDisk = _snapshotDisk.OtherHandle();
        var opening = Node.OpenJournal(_journalDisk, _snapshotDisk, null, hasValueFiles ? ValueDisk : null);
        while (!opening.Step())
        {
            Assert.True(RoundsMax > 0);
        }
        Node.Start(opening, _journalDisk);
    }

    public StateMachineNode Node { get; }

    /// <summary>The key-value store on the node.</summary>
    public KeyValueNode KeyValue { get; } = null!;

    /// <summary>Called within the turn that wakes the apply actor.</summary>
    public Action? OnApplyWoken { get; set; }

    /// <summary>Called at the end of each pause of a long command.</summary>
    public Action? OnPauseEnded { get; set; }

    public DataDirectory Directory { get; }

    public MemoryDisk IdentityDisk { get; } = new();

    public MemoryDisk JournalDisk => _journalDisk;

    /// <summary>The handle for values. It also shows the snapshots.</summary>
    public MemoryDisk ValueDisk { get; }

    public ScriptedPeers Peers { get; } = new();

    public QuietObserver Observer { get; } = new();

    public Instant Now { get; set; } = new(1_000_000_000);

    /// <summary>Gives all actors turns until the condition holds.</summary>
    public void RunUntil(string what, Func<bool> condition)
    {
        for (var round = 0; round < RoundsMax; round++)
        {
            if (condition())
            {
                return;
            }
            Turn();
        }
        Assert.Fail($"not within {RoundsMax} rounds: {what}");
    }

    /// <summary>One round: each actor has one turn.</summary>
    public void Turn()
    {
        Now += RoundStep;
        Node.CoreTurn(Now);
        Node.JournalTurn(Now);
        Node.ApplyTurn(Now);
        Node.CoreTurn(Now);
    }

    /// <summary>Runs until it leads and serves, and its session is open.</summary>
    public void Begin()
    {
        var first = PutOf(1);
        Node.Submit(first);
        RunUntil("the first write is done", () => first.Ended.Count == 1);
        Assert.Null(first.Ended.Failure);
    }

    /// <summary>A write of so many bytes.</summary>
    public static RecordedWrite PutOf(int bytes, string key = "k")
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        writer.Put(new PutOperation { Key = Encoding.UTF8.GetBytes(key), Value = new byte[bytes] });
        return new RecordedWrite(command.WrittenSpan.ToArray());
    }

    internal sealed class QuietObserver : INodeObserver
    {
        public List<string> Faults { get; } = [];

        public List<NodeId> LinksDown { get; } = [];

        public List<SnapshotNotice> Snapshots { get; } = [];

        public int RequestsFailed { get; private set; }

        public void Snapshot(in SnapshotNotice notice) => Snapshots.Add(notice);

        public void RequestFailed(Exception exception) => RequestsFailed++;

        public void Replica(in ReplicaEvent e)
        {
        }

        public void Link(NodeId peer, bool up, string? reason) => LinksDown.Add(peer);

        public void ClusterBootstrap(string what)
        {
        }

        public void IdentityRefused(NodeId peer, string why)
        {
        }

        public void Space(string? alarm)
        {
        }

        public void Damage(string what)
        {
        }

        public void Fault(string why) => Faults.Add(why);
    }
}
