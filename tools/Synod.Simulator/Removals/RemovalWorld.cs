using Synod.Simulation.Faults;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Removals;

/// <summary>
/// One command through a follower removes very many keys, beside readers and renewals. Mostly the leader dies soon
/// after the request. There are no other faults, because each of them would excuse a long wait.
/// </summary>
internal sealed class RemovalWorld
{
    private const int KeysMax = 64_000;
    private const int Turns = 2;
    private const int Readers = 3;

    /// <summary>Time passes at about this many pauses of a removal, whatever its size.</summary>
    private const int SlowPauses = 20;

    /// <summary>A member that catches up also applies the removal before, which can have far more pauses.</summary>
    private const int SlowPausesMax = 5 * SlowPauses;

    private readonly Chance _chance;
    private readonly int _keys;

    public RemovalWorld(ulong seed)
    {
        _chance = new Chance(seed ^ 0xDE1E7E);
        _keys = seed % 16 == 0 ? KeysMax : _chance.Between(200, 4000);
        World = new World(new WorldOptions
        {
            Seed = seed,
            Nodes = _chance.OneIn(4) ? 5 : 3,
            Faults = FaultMix.None,
            Load = new() { LeaseHolders = 2, SteadyLeases = true },
            Snapshots = _chance.OneIn(2) ? new() : new() { EveryDecrees = 200, TailDecrees = 0 },
        });
    }

    public World World { get; }

    public List<Removal> Removals { get; } = [];

    public int DeathsBeforeAnswer { get; private set; }

    public int DeathsAfterAnswer { get; private set; }

    /// <summary>A planted bug: the follower acknowledges the removal without proposing it.</summary>
    public bool DropsRemovals { get; init; }

    public IReadOnlyList<string> Run()
    {
        if (!World.Form())
        {
            World.Judges.Verdicts.Add("liveness", $"the cluster does not form: {World.Describe()}");
            return World.Violations;
        }
        World.StartClients();
        for (var turn = 0; turn < Turns && World.Violations.Count == 0; turn++)
        {
            RunTurn(lease: _chance.OneIn(2) ? turn + 1 : 0);
        }
        World.Heal(World.Core);
        World.DemandProgress(RandomWorld.ProgressWithin);
        World.Close();
        return World.Violations;
    }

    private void RunTurn(long lease)
    {
        if (!Demand("all members serve", () => World.Leader() is not null && World.Machines.All(Serves)))
        {
            return;
        }
        var leader = World.Leader()!;
        var follower = _chance.Pick(World.Machines.Where(machine => machine != leader).ToList());
        var removal = new Removal(follower.Life!, _keys, lease);
        Removals.Add(removal);
        removal.Fill();
        if (!Demand("the keys are stored", () => removal.IsFilled))
        {
            return;
        }
        var readers = Enumerable.Range(0, Readers).Select(_ => new RemovalReader(removal, _chance.Fork())).ToList();
        readers.ForEach(static reader => reader.Ask());
        World.Run(_chance.Milliseconds(20, 200));

        var delay = _chance.Milliseconds(0, _chance.Pick([5, 100, 1000]));
        if (!_chance.OneIn(4))
        {
            // A command that works runs the world inside its own event, so only another event can interrupt it.
            World.Scheduler.After(delay, () => Kill(leader, removal));
        }
        // A range pauses at each leaf of the index, and a revocation several times for each key.
        World.WorkAfterPause = WorkOf(pauses: lease == 0 ? _keys / 32 : _keys * 4);
        removal.Begin(DropsRemovals);
        World.Run(delay);
        Demand($"reads through {follower.Name} show no key", () => readers.TrueForAll(static each => each.IsDone));
        leader.Boot();
    }

    private Func<Life, TimeSpan> WorkOf(int pauses)
    {
        Dictionary<Life, int> slowPauses = [];
        return member =>
        {
            var before = slowPauses.GetValueOrDefault(member);
            if (_chance.Below(pauses) >= SlowPauses || before == SlowPausesMax)
            {
                return TimeSpan.Zero;
            }
            slowPauses[member] = before + 1;
            return _chance.Milliseconds(0, 10);
        };
    }

    private static bool Serves(Machine machine) => machine.IsWell && machine.Life!.Node!.Status.Serving;

    private void Kill(Machine leader, Removal removal)
    {
        if (removal.IsAcknowledged)
        {
            DeathsAfterAnswer++;
        }
        else
        {
            DeathsBeforeAnswer++;
        }
        if (_chance.OneIn(2))
        {
            leader.Kill();
        }
        else
        {
            leader.LosePower();
        }
    }

    private bool Demand(string what, Func<bool> holds)
    {
        var isMet = World.Until(RandomWorld.ProgressWithin, holds);
        if (!isMet)
        {
            World.Judges.Verdicts.Add("liveness", $"it takes too long until {what}: {World.Describe()}");
        }
        return isMet;
    }
}
