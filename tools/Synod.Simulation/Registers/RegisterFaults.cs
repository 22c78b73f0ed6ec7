using Synod.Simulation.Disk;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers;

/// <summary>Causes random faults until it is stopped. Every fault ends after some time.</summary>
internal sealed class RegisterFaults(RegisterWorld world, Chance chance)
{
    private readonly List<Action> _kinds = [];
    private bool _isStopped;

    public void Start()
    {
        var mix = world.Options.Faults;
        Add(mix.Crashes, CrashOne, CrashOne, CrashInWrite, CrashInWrite, CrashAll);
        Add(mix.Pauses, PauseOne, PauseOne);
        Add(mix.Partitions, SplitInTwo, IsolateOne, CutOneWay, CutOneLink, ResetLinks, HealNetwork, HealNetwork);
        Add(mix.Disks, StallDisk, SlowDisk, FailSync, FillDisk);
        if (mix.HasLateFrames)
        {
            world.LateFrames.Start();
        }
        if (mix.LongAbsence)
        {
            world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.Chaos / 3), BeginAbsence);
        }
        if (_kinds.Count > 0)
        {
            Plan();
        }
    }

    /// <summary>Ends all faults of machines. The caller heals network and disks.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Ends a process, or the power of its machine. The machine starts again later.</summary>
    public void Crash(RegisterMachine machine)
    {
        if (machine.Process is null || _isStopped)
        {
            return;
        }
        if (chance.OneIn(2))
        {
            machine.LosePower();
        }
        else
        {
            machine.Kill();
        }
        var most = chance.OneIn(4) ? TimeSpan.FromSeconds(2) : TimeSpan.FromMilliseconds(300);
        world.Scheduler.After(chance.Between(TimeSpan.Zero, most), machine.Boot);
    }

    private void Add(bool wanted, params Action[] kinds)
    {
        if (wanted)
        {
            _kinds.AddRange(kinds);
        }
    }

    private void Plan() => world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.Faults.Every * 2), () =>
    {
        if (!_isStopped)
        {
            chance.Pick(_kinds)();
            Plan();
        }
    });

    private RegisterMachine AnyMachine() => chance.Pick(world.Machines);

    private void CrashOne() => Crash(AnyMachine());

    private void CrashInWrite() => AnyMachine().CrashAtRequest(chance.Below(chance.OneIn(4) ? 40 : 6));

    private void CrashAll()
    {
        if (chance.OneIn(2))
        {
            foreach (var machine in world.Machines)
            {
                Crash(machine);
            }
        }
    }

    private void BeginAbsence()
    {
        var machine = AnyMachine();
        Note($"{machine} is down for long");
        Crash(machine);
        machine.StaysDown = true;
        world.Scheduler.After(chance.Between(world.Options.Chaos / 3, world.Options.Chaos), () =>
        {
            machine.StaysDown = false;
            machine.Boot();
        });
    }

    private void PauseOne()
    {
        var machine = AnyMachine();
        machine.Pause(withClock: chance.OneIn(3));
        var most = chance.OneIn(3) ? TimeSpan.FromSeconds(3) : TimeSpan.FromMilliseconds(400);
        world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(1), most), machine.Resume);
    }

    private void SplitInTwo()
    {
        var side = chance.Next();
        Cut((from, to) => ((side >> from) & 1) != ((side >> to) & 1));
    }

    private void IsolateOne()
    {
        var one = AnyMachine().Index;
        Cut((from, to) => from == one || to == one);
    }

    private void CutOneWay()
    {
        var (one, isDeaf) = (AnyMachine().Index, chance.OneIn(2));
        Cut((from, to) => (isDeaf ? to : from) == one);
    }

    private void CutOneLink()
    {
        var (one, other) = (AnyMachine().Index, AnyMachine().Index);
        Cut((from, to) => (from == one && to == other) || (from == other && to == one));
    }

    private void Cut(Func<int, int, bool> isCut)
    {
        var keeps = chance.OneIn(2);
        foreach (var (from, to, conditions) in world.Network.All())
        {
            if (isCut(from, to))
            {
                (conditions.IsCut, conditions.Keeps) = (true, keeps);
            }
        }
        Note($"a partition; packets {(keeps ? "wait" : "are lost")}");
        world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2)), () =>
        {
            if (!_isStopped)
            {
                HealNetwork();
            }
        });
    }

    private void HealNetwork()
    {
        Note("the network is healed");
        world.Network.HealAll();
    }

    private void ResetLinks()
    {
        var (one, other) = (AnyMachine().Index, AnyMachine().Index);
        if (one != other)
        {
            Note("links are reset");
            world.Network.Reset(one, other);
        }
    }

    private void StallDisk()
    {
        var machine = AnyMachine();
        machine.Disk.StalledUntil = world.Scheduler.Now
            + chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(3));
        Note($"the disk of {machine} stalls");
    }

    private void SlowDisk()
    {
        var (disk, isSlow) = (AnyMachine().Disk, chance.OneIn(2));
        disk.SyncLeast = TimeSpan.FromMicroseconds(isSlow ? 5_000 : 100);
        disk.SyncMost = TimeSpan.FromMilliseconds(isSlow ? 60 : 3);
    }

    private void FailSync()
    {
        var machine = AnyMachine();
        if (!machine.IsWell)
        {
            return;
        }
        DiskFault[] faults = [DiskFault.SyncFails, DiskFault.WriteFails, DiskFault.ShortWrite];
        machine.Disk.NextFault = chance.Pick(faults);
        Note($"the next write of {machine}: {machine.Disk.NextFault}");
        world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1)), () =>
        {
            machine.Disk.NextFault = DiskFault.None;
            if (machine.Process is { IsRunning: true } process && process.Node.Fault is not null)
            {
                Crash(machine);
            }
        });
    }

    private void FillDisk()
    {
        var machine = AnyMachine();
        machine.Medium.CapacityBytes = machine.Medium.UsedBytes;
        Note($"the disk of {machine} is full");
        world.Scheduler.After(chance.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)), () =>
        {
            machine.Medium.CapacityBytes = long.MaxValue;
            machine.Boot();
        });
    }

    private void Note(string what)
    {
        world.Scheduler.Note(TraceKind.Fault, 14, (ulong)what.Length);
        world.Scheduler.Say(what);
    }
}
