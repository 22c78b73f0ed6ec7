using Synod.Blobs;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Values;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.Worlds;
using Synod.Storage.Journals;
using Synod.ZooKeeper;

namespace Synod.Simulation.WholeNodes;

/// <summary>The sizes, limits and times that a seed gives to a world of whole nodes.</summary>
internal sealed class NodeWorldOptions
{
    /// <summary>Their number shares no divisor with that of the mistakes, so that the seeds cover each pair.</summary>
    private static readonly (int Founders, int Members)[] Sizes =
        [(3, 5), (3, 3), (1, 3), (1, 3), (3, 3), (2, 5), (2, 3)];

    public NodeWorldOptions(ulong seed, Chance chance)
    {
        (Founders, Members) = Sizes[seed % (ulong)Sizes.Length];
        (ForgetsFlags, HasAllStores) = (seed % 3 != 1, seed % 5 != 0);
        IsWindows = seed % 2 == 0;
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
            RemoveAfter = TimeSpan.FromMilliseconds(chance.Between(100, 3000)),
            WaitingTombstonesMax = 1,
            ShortValueBytesMax = seed % 3 == 0 ? 1024 : 0,
            // With a slow rescan, a change of members lasts as long as in a large store.
            RescanPerSecondMax = chance.OneIn(2) ? 50_000 : 40,
        };
    }

    /// <summary>Three members with the timers of the product, and room for long values.</summary>
    public NodeWorldOptions()
    {
        (Founders, Members, HasAllStores, ClientPauseMillisecondsMax) = (3, 3, true, 3000);
        (Registers, Checkpoints) = (new() { WaitingTombstonesMax = 64 }, new());
        (RequestTimeout, VerifyPause) = (Registers.RequestTimeout, TimeSpan.FromMinutes(10));
        Journal = new() { SegmentBytes = 8 << 20, BatchBytesMax = 2 << 20, WriteBytesMax = 3 << 20 };
        Snapshots = new() { EveryDecrees = 200, TailDecrees = 20, JournalPerSnapshotMin = 0 };
        Values = new() { MemoryBytes = 1 << 20, SnapshotBytesMin = 4 << 20 };
        Blobs = new() { CollectInterval = TimeSpan.FromSeconds(20) };
    }

    public TimeSpan RequestTimeout { get; } = TimeSpan.FromSeconds(1.5);

    /// <summary>The pause between two verifications of a journal.</summary>
    public TimeSpan VerifyPause { get; } = TimeSpan.FromSeconds(3);

    public int ClientPauseMillisecondsMax { get; } = 600;

    /// <summary>By default five members, a replacement and a clone.</summary>
    public int Machines { get; init; } = 7;

    public int Founders { get; set; }

    /// <summary>The size to which the operator grows the cluster.</summary>
    public int Members { get; }

    /// <summary>Whether <c>synod init</c> prepares the founders, and no settings say whether a node founds.</summary>
    public bool UsesInit { get; set; }

    /// <summary>Whether other machines can reach a port for clients, whose certificates name users.</summary>
    public bool HasClientPorts { get; set; }

    /// <summary>Whether any start can lack flags.</summary>
    public bool ForgetsFlags { get; }

    /// <summary>Some worlds have few stores, because the slowest hides that another is ready too early.</summary>
    public bool HasAllStores { get; }

    /// <summary>The memory of each process.</summary>
    public long MemoryBytes { get; init; } = 512 << 20;

    /// <summary>See <see cref="NodeSettings.QuotaBytes"/>.</summary>
    public long QuotaBytes { get; init; }

    public CompactionOptions Compaction { get; } = new();

    /// <summary>Whether the file systems refuse what that of Windows refuses.</summary>
    public bool IsWindows { get; init; }

    /// <summary>Whether the nodes run the tree of ZooKeeper clients too.</summary>
    public bool HasTree { get; init; }

    public JournalOptions Journal { get; set; }

    public SnapshotOptions Snapshots { get; init; }

    /// <summary>When the values of the keys move to files; null for the sizes of the product.</summary>
    public ValueOptions? Values { get; init; }

    public CheckpointOptions Checkpoints { get; }

    public RegisterOptions Registers { get; }

    public BlobOptions Blobs { get; init; }

    /// <summary>Interprets the changes of the registers. The clients of a world need the default.</summary>
    public IChangeFunction Function { get; set; } = new SwapFunction();

    /// <summary>Replaces the code of the further groups, except the tree. The usual clients need the default.</summary>
    public Func<SimulatedProcess, GroupOptions>? OwnGroup { get; init; }

    /// <summary>The code of a store beside the keys. The tokens of the group are its slots.</summary>
    public StorePlan PlanOf(StoreName store, SimulatedProcess machine) =>
        store == StoreName.Objects ? new BlobPlan(Blobs with { Placement = machine.Host.Placement })
        : store == StoreName.Registers ? new RegisterPlan(new() { Function = Function })
        : new GroupPlan((store == NodeWorld.Tree ? null : OwnGroup?.Invoke(machine)) ?? new()
        {
            Number = store.Number,
            Name = store.Text,
            Create = _ =>
                store == NodeWorld.Tree ? TreeState.Create(machine.NextRandom()) : new SwapMap(machine.Host),
            CreateService =
                store == NodeWorld.Tree ? () => new TreeService(new TreeOptions(new TreeClock(machine))) : null,
            SkipNumbers = store == NodeWorld.Tree ? static (tree, count) => ((TreeState)tree).Zxids.Skip(count) : null,
        });

    /// <summary>Gives a part of the node the sizes and times of this world.</summary>
    public object Tune(object options, NodeBug bug) => options switch
    {
        JournalOptions given => bug.PlantIn(Journal with
        {
            Identity = given.Identity,
            MustExist = given.MustExist,
            Observer = given.Observer,
            VerifyPauseMin = given.VerifyPauseMin is null ? null : VerifyPause,
        }),
        KeyValueOptions keys =>
            keys with { Snapshots = Snapshots, RequestTimeout = RequestTimeout, Values = Values ?? keys.Values },
        NodeOptions group => group with { Snapshots = Snapshots, RequestTimeout = RequestTimeout },
        ValueOptions given => Values ?? given,
        RegisterOptions given =>
            Registers with { CatchUpEvery = given.CatchUpEvery, RequestBytesMax = given.RequestBytesMax },
        RegisterEnvironment registers => registers with { Checkpoints = Checkpoints },
        _ => options,
    };

    private sealed class TreeClock(Machine machine) : ITreeClock
    {
        public Moment Now => new(machine.Now, machine.Time.GetUtcNow().ToUnixTimeMilliseconds());
    }
}
