using Synod.Engine.Snapshots;
using Synod.Paxos.Multi;
using Synod.Simulation.Faults;
using Synod.Simulation.Time;
using Synod.Storage.Journals;

namespace Synod.Simulation.Worlds;

/// <summary>
/// Gives each world a few ingredients only, each in a strength of its own (swarm testing, Groce and others 2012). In an
/// average of everything one fault undoes another, and what needs many repetitions of one fault never happens.
/// </summary>
internal static class Swarm
{
    private const int OperationsMost = 3000;

    private static readonly TimeSpan LongSleep = TimeSpan.FromSeconds(2);

    public static WorldOptions Vary(WorldOptions options)
    {
        var chance = new Chance(options.Seed ^ 0x50A4);
        if (options.FaultyBootstrap)
        {
            return options; // The first start needs every member, so it has gentler faults.
        }
        var faults = Draw(options.Faults, options.Replica.ElectionTimeout, chance);
        if (new Chance(options.Seed ^ 0x1A72).OneIn(3))
        {
            faults = faults with { HasLateFrames = true, Crashes = true, Every = options.Faults.Every };
        }
        // Where leaders sleep for long, clients are mostly quiet: old writes must find free slots when the sleeper is
        // back.
        var isQuiet = faults.SleepingLeaders > LongSleep && chance.Below(4) > 0;
        var needsMany = faults.MovingPartition + faults.LeadershipTransfers + faults.ShortReigns > TimeSpan.Zero;
        var nodes = needsMany
            ? chance.Below(16) switch { < 6 => 3, < 13 => 5, _ => 7 }
            : chance.Below(16) switch { 0 => 1, < 11 => 3, < 15 => 5, _ => 7 };
        var readers = chance.OneIn(3) ? 0 : nodes;
        var clients = readers + (isQuiet ? chance.Between(1, 3) : chance.OneIn(8) ? 16 : chance.Between(2, 6));
        var chaos = Scale(chance, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(15)) + (faults.SleepingLeaders * 3);
        var think = Scale(chance, TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(200)) * (isQuiet ? 10 : 1);
        var thinkLeast = chaos * clients * 2 / OperationsMost;
        var wanted = options with
        {
            Nodes = nodes,
            Clients = clients,
            Readers = readers,
            ThinkMost = think < thinkLeast ? thinkLeast : think,
            NodeTimeout = Scale(chance, TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(3)),
            Chaos = chaos,
            Replica = isQuiet
                ? new ReplicaOptions { ElectionTimeout = options.Replica.ElectionTimeout } : options.Replica,
            Faults = faults,
        };
        // Many ballots are promised there. Old segments are deleted soon, so the promises survive only in the carry.
        var isShort = faults.ShortReigns > TimeSpan.Zero;
        return wanted with
        {
            Load = wanted.Load with
            {
                LeaseHolders = !isQuiet && chance.OneIn(3) ? 0 : chance.Between(1, 3),
                SteadyLeases = isQuiet || chance.OneIn(2),
            },
            Snapshots = chance.OneIn(2) && !isShort ? wanted.Snapshots : TinySnapshots(chance),
            Journal = chance.OneIn(2) || isShort ? WideSectors() : wanted.Journal,
        };
    }

    private static FaultMix Draw(FaultMix mix, TimeSpan electionTimeout, Chance chance)
    {
        var isCalm = chance.OneIn(2);
        mix = mix with
        {
            Every = mix.Every * (chance.OneIn(2) ? 1 : 5),
            Crashes = mix.Crashes && !isCalm,
            Pauses = mix.Pauses && !isCalm,
            Partitions = mix.Partitions && !isCalm,
            Disks = mix.Disks && !isCalm,
            SlowLinks = chance.OneIn(3)
                ? Scale(chance, TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(600))
                : TimeSpan.Zero,
        };
        // Three worlds in four have one of these faults, and the fourth has several.
        var only = chance.OneIn(4) ? -1 : chance.Below(12);
        TimeSpan Draw(int first, int last, TimeSpan least, TimeSpan most) =>
            (only >= first && only <= last) || (only < 0 && chance.OneIn(3))
                ? Scale(chance, least, most)
                : TimeSpan.Zero;
        return mix with
        {
            MovingPartition = Draw(0, 3, electionTimeout / 3, electionTimeout * 6),
            LeadershipTransfers = Draw(4, 5, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)),
            SleepingLeaders = Draw(6, 7, TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(20)),
            DyingLeaders = Draw(8, 8, TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(6)),
            ShortReigns = Draw(10, 11, TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1)),
            LoneSurvivors = Draw(9, 9, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8)),
            StallingQuorums = Draw(9, 9, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)),
        };
    }

    /// <summary>Journals are trimmed all the time, and a member that was away for a moment needs a snapshot.</summary>
    private static SnapshotOptions TinySnapshots(Chance chance) => new()
    {
        EveryDecrees = (ulong)(chance.OneIn(3) ? 1 : chance.Between(2, 40)),
        JournalPerSnapshotMin = 0,
        TailDecrees = (ulong)(chance.OneIn(3) ? chance.Between(1, 4) : 0),
        SliceBytes = 64 << 10,
        PieceBytes = 256 << 10,
    };

    /// <summary>Every write takes a sector of 4 KiB, so a segment is full after a few writes.</summary>
    private static JournalOptions WideSectors() => RandomWorld.TinyJournal() with { AlignmentBytes = 4 << 10 };

    /// <summary>Every order of magnitude is as likely as the others.</summary>
    private static TimeSpan Scale(Chance chance, TimeSpan least, TimeSpan most) =>
        least * Math.Pow(most / least, chance.Unit());
}
