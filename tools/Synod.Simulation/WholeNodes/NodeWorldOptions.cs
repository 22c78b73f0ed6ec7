using Synod.Blobs;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Values;
using Synod.Paxos.Multi;
using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Simulation.WholeNodes;

/// <summary>The sizes, limits and times that a seed gives to a world of whole nodes.</summary>
internal sealed class NodeWorldOptions
{
    /// <summary>The revisions that a restore or recovery skips.</summary>
    public const long SkippedRevisions = 1_000_000_000;

    private const long RoundsPerRevision = 100;


    /// <summary>Their number shares no divisor with that of the mistakes, so that the seeds cover each pair.</summary>
    private static readonly (int Founders, int Members)[] Sizes =
        [(3, 5), (3, 3), (1, 3), (1, 3), (3, 3), (2, 5), (2, 3)];

    public NodeWorldOptions(ulong seed, Chance chance)
    {
        (Founders, Members) = Sizes[seed % (ulong)Sizes.Length];
        (ForgetsFlags, HasAllStores) = (seed % 3 != 1, seed % 5 != 0);
        Journal = chance.OneIn(2) ? WorldOptions.SmallJournal : RandomWorld.TinyJournal();
        Snapshots = chance.OneIn(2) ? new SnapshotOptions() : RandomWorld.SmallSnapshots(chance);
        Values = seed % 32 < 16 ? null : new() { ValueBytesMin = 1, MemoryBytes = 16, SnapshotBytesMin = 1 };
        Checkpoints = chance.OneIn(2) ? new() : new() { JournalBytesMin = chance.Between(2_000, 100_000) };
        Blobs = new BlobOptions
        {
            CollectInterval = TimeSpan.FromMilliseconds(chance.Between(1500, 6000)),
            TransferTimeout = RequestTimeout,
            ResendAfter = TimeSpan.FromMilliseconds(300),
            ScrubChunksPerPass = 2,
        };
        Registers = new RegisterOptions
        {
            RequestTimeout = RequestTimeout,
            CatchUpEvery = TimeSpan.FromMinutes(10),
            RemoveAfter = TimeSpan.FromMilliseconds(chance.Between(100, 3000)),
            // With a slow rescan, a change of members lasts as long as in a large store.
            RescanPerSecondMax = chance.OneIn(2) ? 50_000 : 40,
        };
    }

    /// <summary>Three members with the timers of the product, and room for long values.</summary>
    public NodeWorldOptions()
    {
        (Founders, Members, HasAllStores) = (3, 3, true);
        (Registers, Checkpoints) = (new() { CatchUpEvery = TimeSpan.FromMinutes(10) }, new());
        (RequestTimeout, VerifyPause) = (Registers.RequestTimeout, TimeSpan.FromMinutes(10));
        Journal = new() { SegmentBytes = 8 << 20, BatchBytesMax = 2 << 20, WriteBytesMax = 3 << 20 };
        Snapshots = new() { EveryDecrees = 200, TailDecrees = 20, JournalPerSnapshotMin = 0 };
        Values = new() { MemoryBytes = 1 << 20, SnapshotBytesMin = 4 << 20 };
        Blobs = new() { CollectInterval = TimeSpan.FromSeconds(20) };
    }

    public TimeSpan RequestTimeout { get; } = TimeSpan.FromSeconds(1.5);

    /// <summary>The pause between two verifications of a journal.</summary>
    public TimeSpan VerifyPause { get; } = TimeSpan.FromSeconds(3);

    public int Founders { get; set; }

    /// <summary>The size to which the operator grows the cluster.</summary>
    public int Members { get; }

    /// <summary>Whether any start can lack flags.</summary>
    public bool ForgetsFlags { get; }

    /// <summary>Some worlds have few stores, because the slowest hides that another is ready too early.</summary>
    public bool HasAllStores { get; }

    public ReplicaOptions Replica { get; } = new();

    public JournalOptions Journal { get; }

    public SnapshotOptions Snapshots { get; }

    /// <summary>When the values of the keys move to files; null if they never do.</summary>
    public ValueOptions? Values { get; }

    public CheckpointOptions Checkpoints { get; }

    public RegisterOptions Registers { get; }

    public BlobOptions Blobs { get; }

    /// <summary>The rounds that registers skip together with these revisions.</summary>
    public static ulong RoundsFor(long revisions) => (ulong)(Math.Max(0, revisions) * RoundsPerRevision);

    public KeyValueOptions Of(StoreName log, DirectoryRecord record, IReadOnlyList<InitialMember> members) => new()
    {
        Self = record.Node,
        ClusterId = record.ClusterId,
        Identity = record.Identity,
        Group = log.Number,
        Members = members,
        Replica = Replica,
        Snapshots = Snapshots,
        Values = Values ?? new(),
        Compaction = CompactionOptions.Off,
        RequestTimeout = RequestTimeout,
    };
}
