using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;

namespace Synod.Simulator.PartialFaults;

/// <summary>Where, how and when a cluster has a partial fault. A seed draws one, and a scenario sets one.</summary>
internal sealed record Combination(Victim Victim, Place Place, Manner Manner, Traffic Traffic, Stage Stage)
{
    /// <summary>The logs come first, in the order in which a node creates their actors.</summary>
    public static readonly StoreName[] Stores =
        [StoreName.Keys, NodeWorld.Group, NodeWorld.Tree, StoreName.Registers, StoreName.Objects];

    /// <summary>The store that has the long values.</summary>
    public StoreName Busy { get; init; } = StoreName.Keys;

    public Direction Direction { get; init; }

    /// <summary>Null for all lanes.</summary>
    public PeerLane? Lane { get; init; }

    public string Directory { get; init; } = NodeDisk.DataDirectory;

    public ActorFault Actor { get; init; } = new("core", 0);

    /// <summary>The rate of a link that crawls. Long writes bring 256 KiB a second.</summary>
    public int KibPerSecond { get; init; } = 32;

    /// <summary>The time of a sync or turn that crawls.</summary>
    public int DelayMilliseconds { get; init; } = 1000;

    /// <summary>The size of a steady cluster.</summary>
    public int Members { get; init; } = 3;

    /// <summary>Whether the victim has missed long writes, and starts again when its fault begins.</summary>
    public bool Returns { get; init; }

    /// <summary>Whether the logs are so short that a member that lags needs a snapshot.</summary>
    public bool TrimsLogs { get; init; }

    /// <summary>Whether a monitor asks for the status all the time.</summary>
    public bool IsMonitored { get; init; }

    /// <summary>Whether the operator acts before the judges of service, whose writes can reveal the fault.</summary>
    public bool IsHasty { get; init; }

    /// <summary>Whether the members that are taken away lose their disks.</summary>
    public bool LosesDisks { get; init; }

    /// <summary>Whether a shrinking cluster removes the victim first. Otherwise only the victim remains.</summary>
    public bool RemovesVictim { get; init; }

    public GroupCode Group { get; init; }

    /// <summary>Whether the chunks are placed on three members, as with <c>--s3-copies 3</c>.</summary>
    public bool HasThreeCopies { get; init; }

    public bool IsOfNetwork => Place is Place.AllLinks or Place.OneLink;

    public static Combination Of(ulong seed)
    {
        var chance = new Chance(seed ^ 0x570E);
        var fault = FaultOf(seed);
        return fault with
        {
            Group = chance.Pick(Enum.GetValues<GroupCode>()),
            HasThreeCopies = fault.Stage == Stage.Steady && chance.OneIn(2),
        };
    }

    /// <summary>The fault of a seed, in a cluster with the simplest stores.</summary>
    public static Combination FaultOf(ulong seed)
    {
        var chance = new Chance(seed ^ 0xC0B1).Fork();
        var busy = chance.Pick(Stores);
        var faulty = chance.OneIn(4) ? chance.Pick(Stores) : busy;
        var place = chance.Pick([Place.AllLinks, .. Enum.GetValues<Place>()]);
        var stage = chance.Pick([Stage.Steady, .. Enum.GetValues<Stage>()]);
        Manner[] manners = place is Place.AllLinks or Place.OneLink
            ? [Manner.Hangs, Manner.Crawls, Manner.Fails, Manner.Crawls, Manner.LosesLargeFrames]
            : [Manner.Hangs, Manner.Crawls, Manner.Fails];
        var drawn = new Combination(
            chance.Pick([Victim.Leader, Victim.Follower]), place, chance.Pick(manners),
            chance.Pick([Traffic.LongWrites, Traffic.Idle, Traffic.Reads, Traffic.LongWrites]), stage)
        {
            Busy = busy,
            Direction = chance.Pick(Enum.GetValues<Direction>()),
            Lane = chance.OneIn(2) ? null : chance.Pick(Enum.GetValues<PeerLane>()),
            Directory =
                faulty == StoreName.Objects && chance.OneIn(2) ? NodeDisk.ChunksDirectory : NodeDisk.PathOf(faulty),
            Actor = chance.Pick([new("links", null), .. ActorsOf(faulty)]),
            KibPerSecond = chance.Between(4, 7) << chance.Below(6),
            DelayMilliseconds = chance.Between(50, 99) << chance.Below(7),
            Members = stage == Stage.Steady && chance.OneIn(8) ? 5 : 3,
            Returns = stage != Stage.Growing && chance.OneIn(stage == Stage.Steady ? 5 : 2),
            IsMonitored = chance.OneIn(3),
            IsHasty = chance.OneIn(2),
            LosesDisks = chance.OneIn(2),
            RemovesVictim = stage == Stage.Shrinking && chance.OneIn(3),
            TrimsLogs = chance.OneIn(2),
        };
        if (place != Place.OneLink && chance.OneIn(10))
        {
            return drawn.AsOverload(chance);
        }
        return busy == StoreName.Registers && stage == Stage.Steady && chance.OneIn(4)
            ? drawn with { Traffic = Traffic.ManyKeys }
            : drawn;
    }

    public override string ToString()
    {
        var part = Place switch
        {
            Place.Disk => "",
            Place.Files => $" {Directory}",
            Place.Actor => $" {Actor.Name}{Actor.Number}",
            _ => $" {Direction} {Lane}".TrimEnd(),
        };
        var pace = Manner != Manner.Crawls ? "" : IsOfNetwork ? $" {KibPerSecond} KiB/s" : $" {DelayMilliseconds} ms";
        (bool IsSet, string Name)[] flags =
        [
            (Returns, nameof(Returns)), (IsMonitored, nameof(IsMonitored)), (IsHasty, nameof(IsHasty)),
            (LosesDisks, nameof(LosesDisks)), (RemovesVictim, nameof(RemovesVictim)), (TrimsLogs, nameof(TrimsLogs)),
            (HasThreeCopies, nameof(HasThreeCopies)), (Group != GroupCode.Counter, $"{Group}"),
        ];
        return $"{Victim} of {Members}, {Place}{part}, {Manner}{pace}, {Traffic} in {Busy}, {Stage}"
            + string.Concat(flags.Where(static flag => flag.IsSet).Select(static flag => $", {flag.Name}"));
    }

    private static IEnumerable<ActorFault> ActorsOf(StoreName store)
    {
        string[] names = store.HasLog ? ["core", "journal", "apply"]
            : store == StoreName.Registers ? ["registers", "registers-journal", "relay"]
            : ["s3-registers", "s3-registers-journal", "chunks", "chunk-files", "chunk-packs"];
        return names.Select(name => new ActorFault(name, store.HasLog ? Array.IndexOf(Stores, store) : null));
    }

    /// <summary>Heartbeats still pass in time, because no member can serve in a cluster without a leader.</summary>
    private Combination AsOverload(Chance chance) => this with
    {
        Victim = Victim.All,
        Manner = Manner.Crawls,
        Traffic = Traffic.LongWrites,
        Stage = Stage.Steady,
        Returns = false,
        RemovesVictim = false,
        KibPerSecond = chance.Between(32, 200),
        DelayMilliseconds = Place == Place.Actor ? chance.Between(20, 150) : chance.Between(200, 1500),
    };
}
