using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Short faults that happen while the operator works, one at a time: crashes, partitions, stalled disks.
/// </summary>
internal sealed class Accidents(NodeWorld world, Chance chance)
{
    private const int LengthMillisecondsMax = 2000;

    /// <summary>
    /// Each start of an only member waits five seconds for a call, which is longer than the usual pause between two
    /// crashes. So a lone machine that has not served for this time may complete its start.
    /// </summary>
    private static readonly TimeSpan LoneOutageMax = TimeSpan.FromSeconds(15);

    private bool _isHappening;
    private Instant _loneOutageSince;

    /// <summary>The part of the frames that is lost, and the part of the frames and syncs that is late.</summary>
    private (double Loss, double Spikes) _noise;

    /// <summary>While it is off, the links also lose nothing, and neither they nor the disks have spikes.</summary>
    public bool AreOn
    {
        get;
        set
        {
            field = value;
            ApplyNoise(value ? _noise : default);
        }
    }

    /// <summary>The noise begins at once, so that the founding of a cluster has it too.</summary>
    public async Task RunAsync()
    {
        _noise = (chance.OneIn(4) ? 0.02 : 0, chance.OneIn(3) ? 0.02 : 0);
        ApplyNoise(_noise);
        for (var pauseMax = chance.Pick([1500, 5000, 20_000]); ;)
        {
            await world.Routines.DelayAsync(chance.Between(200, pauseMax));
            var running = world.Machines.Where(static machine => machine.IsOn).ToList();
            if (running is not [{ Process: not { IsServing: true } }])
            {
                _loneOutageSince = world.Scheduler.Now;
            }
            if (AreOn && running.Count > 0 && world.Scheduler.Now - _loneOutageSince < LoneOutageMax)
            {
                _isHappening = true;
                await HappenAsync(chance.Pick(running), chance.Pick(running));
                _isHappening = false;
            }
        }
    }

    public Task PauseAsync()
    {
        AreOn = false;
        world.Machines.ToList().ForEach(static machine => machine.CrashAtFileChange(0));
        return world.Routines.UntilAsync(TimeSpan.FromMinutes(1), () => !_isHappening);
    }

    /// <summary>Sometimes lets a process end among its next changes of files, as in the middle of a repair.</summary>
    public void MayCrashEarly(NodeMachine machine) =>
        machine.CrashAtFileChange(AreOn && chance.OneIn(4) ? chance.Between(1, chance.Pick([10, 40, 120])) : 0);

    /// <summary>Cuts some machines off from all others.</summary>
    public void Isolate(IReadOnlyCollection<NodeMachine> machines)
    {
        foreach (var (from, to, link) in world.Network.All())
        {
            link.IsCut = link.Keeps = machines.Any(m => m.Index == from) != machines.Any(m => m.Index == to);
        }
    }

    private void ApplyNoise((double Loss, double Spikes) noise)
    {
        if (_noise == default)
        {
            return; // A script without noise can have set conditions of its own.
        }
        foreach (var (_, _, link) in world.Network.All())
        {
            link.Loss = noise.Loss;
            link.Spikes = noise.Spikes;
        }
        foreach (var machine in world.Machines)
        {
            machine.Conditions.Spikes = noise.Spikes;
        }
    }

    private async Task HappenAsync(NodeMachine machine, NodeMachine other)
    {
        var (length, kind) = (TimeSpan.FromMilliseconds(chance.Between(0, LengthMillisecondsMax)), chance.Below(7));
        machine.Say($"has accident {kind} for {length}");
        switch (kind)
        {
            case 0 or 1:
                machine.Crash(losesPower: kind == 0, length);
                break;
            case 2:
                Isolate([machine]);
                break;
            case 3:
                world.Network[machine.Index, other.Index].IsCut = true;
                world.Network[machine.Index, other.Index].Keeps = true;
                break;
            case 4:
                world.Network.Reset(machine.Index, other.Index);
                break;
            case 5:
                machine.CrashAtFileChange(chance.Between(1, 20));
                break;
            default:
                machine.Conditions.StalledUntil = world.Scheduler.Now + length;
                if (world.TearsWrites)
                {
                    world.Scheduler.After(length / 2, () => CutPower(machine, length / 2));
                }
                break;
        }
        await world.Routines.DelayAsync(length);
        world.Network.HealAll();
    }

    private void CutPower(NodeMachine machine, TimeSpan pause)
    {
        if (AreOn && machine.IsOn)
        {
            machine.Crash(losesPower: true, pause);
        }
    }
}
