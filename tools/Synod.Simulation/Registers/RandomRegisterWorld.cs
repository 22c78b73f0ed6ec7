using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Registers;

/// <summary>Draws all options of a world of registers from its seed.</summary>
internal static class RandomRegisterWorld
{
    private const int OperationsMost = 1500;

    /// <summary>Draws the options.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="length">
    /// How many times as long faults happen. The number of requests stays the same, so that the history can be judged.
    /// </param>
    public static RegisterWorldOptions OptionsOf(ulong seed, long length = 1)
    {
        var chance = new Chance(seed ^ 0x4E65);
        // Half of the worlds have only one or two kinds of faults, because in an even mixture one fault hides another.
        var only = chance.OneIn(2) ? -1 : chance.Below(5);
        bool Has(int kind) => only == kind || (only < 0 && chance.Below(3) > 0) || chance.OneIn(8);
        var isChanging = new Chance(seed ^ 0x3E3).OneIn(3);
        // Many requests time out there while their values are on the way.
        var isHasty = new Chance(seed ^ 0x4A57).OneIn(3);
        // A majority removes tombstones there as soon as a voter is missing. With more keys, some rest for that long.
        var isTight = new Chance(seed ^ 0x7167).OneIn(2);
        var hasColdKeys = new Chance(seed ^ 0xC01D).OneIn(3);
        var clients = chance.OneIn(6) ? 16 : chance.Between(3, 9);
        var chaos = chance.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)) * length;
        var thinkLeast = chaos * clients * 2 / OperationsMost;
        var think = TimeSpan.FromMilliseconds(chance.OneIn(6) ? 5 : chance.Between(15, 60));
        var timeout = chance.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));
        return new RegisterWorldOptions
        {
            Seed = seed,
            Nodes = chance.Below(8) switch { < 5 => 3, 5 => 4, _ => 5 },
            Spares = isChanging ? chance.Between(1, 4) : 0,
            MembersChangeEvery = chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(1500)),
            Clients = clients,
            HasWatcher = new Chance(seed ^ 0x3A7C).OneIn(3),
            HasScanner = new Chance(seed ^ 0x5CA9).OneIn(2),
            HasColdKeys = hasColdKeys,
            Values = chance.Between(1, 4) * (hasColdKeys ? 20 : isTight ? 6 : 1),
            Lists = chance.Between(1, 2),
            ThinkMost = think > thinkLeast ? think : thinkLeast,
            TimeToLiveMost = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 100 : 1500),
            Chaos = chaos,
            GateOpensAfter = new Chance(seed ^ 0x6A7E).OneIn(6) ? chaos / 2 : TimeSpan.Zero,
            Faults = new RegisterFaultMix
            {
                Every = chance.Between(TimeSpan.FromMilliseconds(60), TimeSpan.FromMilliseconds(800)),
                Crashes = Has(0),
                Pauses = Has(1),
                Partitions = Has(2),
                Disks = Has(3),
                LongAbsence = Has(4),
                HasLateFrames = new Chance(seed ^ 0x1A70).OneIn(3),
            },
            Registers = new RegisterOptions
            {
                RequestTimeout = isHasty ? timeout / 10 : timeout,
                ResendAfter = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 200 : 30),
                ForwardPatience = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 50 : 5),
                ForwardPatienceMax = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 1000 : 60),
                RefusalPatience = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 20 : 3),
                WaitingTombstonesMax = isTight ? 1 : int.MaxValue,
                CatchUpEvery = isTight || new Chance(seed ^ 0xCA7C).OneIn(3) ? TimeSpan.FromMilliseconds(500) : null,
                ShortValueBytesMax = seed % 3 == 0 ? 1024 : 0,
                RescanPerSecondMax = chance.OneIn(2) ? 50_000 : 20,
                RemoveAfter = chance.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(200)),
                BackoffMax = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 200 : 20),
            },
            Journal = chance.OneIn(2) ? WorldOptions.SmallJournal : RandomWorld.TinyJournal(),
            Checkpoints = new CheckpointOptions
            {
                JournalBytesMin = chance.Between(2_000, 100_000),
                JournalPerCheckpointMin = chance.Below(3),
                SliceBytes = chance.Between(64, 4000),
                RetryAfter = TimeSpan.FromMilliseconds(100),
            },
            ClockDriftPartsPerMillion = chance.OneIn(3) ? 4_500 : 300,
            TurnLatencyMost = TimeSpan.FromMilliseconds(chance.OneIn(4) ? 20 : 2),
        };
    }

    /// <summary>Runs a world: faults, then repair, then the judgement.</summary>
    public static RegisterWorld Run(RegisterWorldOptions options, Action<RegisterWorld>? prepare = null)
    {
        var world = new RegisterWorld(options);
        prepare?.Invoke(world);
        Roughen(world, new Chance(options.Seed ^ 0x20F));
        world.Start();
        world.Faults.Start();
        var suspensions = new SuspendedProposers(world, new Chance(options.Seed ^ 0x5059));
        if (options is { Faults.Pauses: true, Registers.WaitingTombstonesMax: 1 })
        {
            suspensions.Start();
        }
        if (options is { HasWatcher: true, Registers.WaitingTombstonesMax: 1 })
        {
            world.WatchIsolation = new WatchIsolation(world, new Chance(options.Seed ^ 0x150));
        }
        world.Run(options.Chaos);
        suspensions.Stop();
        world.Heal();
        new FinalProbe(world).Run();
        world.Close();
        return world;
    }

    public static void Roughen(RegisterWorld world, Chance chance)
    {
        var (isRough, loss, duplication) = (chance.Below(3) > 0, chance.Unit() * 0.1, chance.Unit() * 0.2);
        var (reorders, isLate) = (chance.OneIn(2), chance.OneIn(2));
        foreach (var (_, _, conditions) in world.Network.All())
        {
            if (isRough)
            {
                (conditions.Loss, conditions.Duplication, conditions.Spikes) = (loss, duplication, 0.02);
                (conditions.Reorders, conditions.ArrivesLate) = (reorders, isLate);
                conditions.DelayMost = chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(15));
            }
        }
        foreach (var machine in world.Machines)
        {
            machine.Disk.Spikes = chance.OneIn(2) ? 0.01 : 0;
        }
        if (chance.OneIn(4))
        {
            // One member misses many changes, and still completes some of its own requests.
            var lagging = chance.Below(world.Options.Nodes);
            foreach (var (_, _, conditions) in world.Network.All().Where(link => link.To == lagging))
            {
                conditions.Loss = 0.4;
                conditions.DelayMost = TimeSpan.FromMilliseconds(40);
            }
        }
    }
}
