using Synod.Api.Etcd.Services;
using Synod.KeyValue;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Protocol.Etcd;
using Synod.Simulation.Faults;
using Synod.Simulation.Load;
using Synod.Simulation.Nodes;
using Synod.Simulation.Planted;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulator.Slices;

/// <summary>What has happened between two slices of a call.</summary>
internal enum Interruption
{
    Write,

    /// <summary>The revision of the call was compacted, and the call has still succeeded.</summary>
    Compaction,
    Snapshot,
    LeaderChange,
    Crash,
    Cancellation,
}

internal enum SliceBug
{
    None,
    HoldsKeepNothing,
    ComparisonsSeeLaterWrites,
    HoldIsNotReleased,
}

/// <summary>
/// A random world in which a slice has a few keys, and slices and commands take time. Beside its usual clients, others
/// make the calls of etcd's API that take slices.
/// </summary>
internal sealed class SliceWorld
{
    private static readonly TimeSpan s_chaosMost = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_sideWritesEvery = TimeSpan.FromMilliseconds(400);

    private readonly Chance _chance;
    private readonly SliceBug _bug;

    /// <summary>Whether holds are revoked, as when writes need their space. That also hides forgotten holds.</summary>
    private readonly bool _revokesHolds;
    private readonly List<SliceClient> _clients;
    private readonly List<JudgedCall> _ended = [];

    public SliceWorld(ulong seed, SliceBug bug = SliceBug.None)
    {
        (_chance, _bug) = (new Chance(seed ^ 0x511CE), bug);
        var keys = _chance.OneIn(4) ? 150 : 24; // The larger number needs several leaves of the index.
        var (steps, options) = (_chance.Between(1, keys / 4), RandomWorld.OptionsOf(seed));
        options = seed % 4 == 0 ? options : SlowCommands.WithShortLog(options);
        _revokesHolds = _chance.OneIn(2) && bug != SliceBug.HoldIsNotReleased;
        World = new World(options with
        {
            Clients = options.Readers + 2,
            ThinkMost = TimeSpan.FromMilliseconds(60),
            ValueBytesMost = sizeof(ulong),
            FaultyBootstrap = false,
            Chaos = options.Chaos < s_chaosMost ? options.Chaos : s_chaosMost,
            Load = options.Load with { Watchers = _chance.Below(2), LeaseHolders = 3, Compacts = true },
            Slices = new SliceSizes(steps, _chance.Between(1, steps), SortedItems: _chance.Between(1, 2)),
        });
        Requests = new RangeRequests(World, _chance.Fork(), keys);
        _clients = [.. World.Machines.Concat([null, null, null]).Select(m => new SliceClient(this, _chance.Fork(), m))];
    }

    public World World { get; }

    public RangeRequests Requests { get; }

    /// <summary>One entry for each call and each kind of interruption that it has had.</summary>
    public List<(CallKind Call, Interruption By)> Interruptions { get; } = [];

    public int Answers => _ended.Count(static each => each.Call.Response is not null);

    /// <summary>Compacts all history. Returns whether the members then free it, so that no call holds any.</summary>
    public static bool FreesHistory(World world, string? user = null)
    {
        var stores = world.Core.Select(i => world.Machines[i].Life?.Node?.State.Store);
        var revision = world.Judges.ReferenceHistory.Revision;
        return world.Until(RandomWorld.ProgressWithin, () =>
        {
            Compact(world, world.Leader(), revision, user);
            return stores.All(store => store is { HasWaste: false } && store.CompactedRevision >= revision);
        });
    }

    public void Ended(JudgedCall call, IEnumerable<Interruption> interruptions)
    {
        _ended.Add(call);
        Interruptions.AddRange(interruptions.Select(by => (call.Kind, by)));
    }

    public IReadOnlyList<string> Run()
    {
        if (!World.Form())
        {
            World.Judges.Verdicts.Add("liveness", $"the cluster does not form: {World.Describe()}");
            return World.Violations;
        }
        (World.OnObserved, World.OnRequestFailed) = (Look, RequestFailed);
        RandomWorld.Roughen(World, _chance);
        World.StartClients();
        _clients.ForEach(static client => client.Tick());
        var faults = new FaultInjector(World, _chance.Fork());
        faults.Start();
        SlowCommands.Start(World, faults, _chance.Fork(), World.Options.Chaos);
        faults.Repeat(TimeSpan.Zero, s_sideWritesEvery, _chance, () =>
            Compact(World, _chance.Pick(World.Machines), World.Judges.ReferenceHistory.Revision));
        faults.Repeat(TimeSpan.Zero, s_sideWritesEvery, _chance, () =>
            World.Leader()?.Life!.KeyValue!.Submit(new UnaskedWrite(Requests.Attachment())));
        World.Run(World.Options.Chaos);
        faults.Stop();
        World.Heal(RandomWorld.DrawCore(World, _chance));
        Require(
            World.Until(RandomWorld.ProgressWithin, () => _clients.TrueForAll(static client => client.Open is null)),
            "a call does not end");
        World.DemandProgress(RandomWorld.ProgressWithin);
        var model = new RangeModel(World.Judges.ReferenceHistory.Events);
        _ended.ForEach(call => call.Judge(model));
        World.Close();
        Require(World.Violations.Count > 0 || FreesHistory(World), "a call holds versions after its end");
        return World.Violations;
    }

    private static void Compact(World world, Machine? machine, long revision, string? user = null)
    {
        world.Judges.ReferenceHistory.CompactionAsked(revision);
        if (machine is { IsWell: true })
        {
            machine.Life!.KeyValue!.Submit(new UnaskedWrite(SideClient.Encode(writer => writer.Compact(revision)))
            {
                Caller = user is null ? Engine.Requests.Caller.Anonymous : new(user),
            });
        }
    }

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            World.Judges.Verdicts.Add("ranges", $"{otherwise}: {World.Describe()}");
        }
    }

    private void RequestFailed(Machine machine, Exception why) =>
        Require(machine.HasRotten || machine.Life!.HadDiskFault, $"a request at {machine.Name} throws {why}");

    private void Look(Life life)
    {
        _clients.ForEach(client => client.Look(life));
        if (_revokesHolds && !World.IsHealed && _chance.OneIn(20))
        {
            life.Node!.State.Store.Holds.RevokeCompacted();
        }
        Plant(life, life.Node!.State.Store);
    }

    private void Plant(Life life, OrderedStore store)
    {
        var calls = _clients.Select(static client => client.Open?.Call).Where(call => call?.Life == life);
        switch (_bug)
        {
            case SliceBug.HoldsKeepNothing when calls.Any(static call => call!.IsBetweenSlices):
                var pins = PrivateFields.PartOf<List<long>>(PrivateFields.PartOf<KeySpace>(store));
                long[] kept = [.. pins];
                pins.Clear();
                store.Reclaim(int.MaxValue);
                pins.AddRange(kept);
                break;
            case SliceBug.ComparisonsSeeLaterWrites:
                foreach (var scan in calls.Select(static call => call!.Work).OfType<ReadTxnCall>()
                    .Select(PrivateFields.PartOf<ComparisonScan>).Where(static scan => scan is { IsPaused: true }))
                {
                    PrivateFields.FieldOf<ReadPoint>(scan)
                        .SetValue(scan, scan.Point with { Revision = store.CurrentRevision });
                }
                break;
            case SliceBug.HoldIsNotReleased when calls.Any(static call => call!.Request is RangeRequest):
                store.Holds.Take();
                break;
        }
    }
}
