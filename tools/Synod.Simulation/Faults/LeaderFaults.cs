using Synod.Simulation.Load;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Faults;

/// <summary>
/// Leaders that are disconnected, pause and continue with old writes; that crash one after the other; or that transfer
/// their leadership.
/// </summary>
internal sealed class LeaderFaults(World world, FaultInjector faults, Chance chance)
{
    private const int BurstMost = 200;

    public void Start()
    {
        var mix = world.Options.Faults;
        if (mix.SleepingLeaders > TimeSpan.Zero)
        {
            SleepLater();
        }
        if (mix.DyingLeaders > TimeSpan.Zero)
        {
            faults.Repeat(mix.DyingLeaders / 10, mix.DyingLeaders, chance, KillLeader);
        }
        if (mix.LeadershipTransfers > TimeSpan.Zero)
        {
            faults.Repeat(mix.LeadershipTransfers / 10, mix.LeadershipTransfers, chance, TransferLeadership);
        }
    }

    private void KillLeader()
    {
        if (world.Leader() is { } leader)
        {
            faults.Crash(leader);
        }
    }

    /// <summary>The leader asks another member to lead, and goes on leading until the other one does.</summary>
    private void TransferLeadership()
    {
        if (world.Leader() is { } leader)
        {
            leader.Life!.Node!.TransferLeadership(chance.Pick(world.Machines).Id);
            if (chance.OneIn(4))
            {
                HideSuccessorFrom(leader);
            }
        }
    }

    /// <summary>
    /// The leader hears only votes for a while, so it does not learn of its successor. Otherwise the next heartbeat
    /// would end its leadership before a wrong vote could do harm.
    /// </summary>
    private void HideSuccessorFrom(Machine leader)
    {
        world.Scheduler.Say($"{leader.Name} hears only votes");
        var links = world.Network.All().Where(link => link.To == leader.Index).ToList();
        links.ForEach(link => link.Conditions.PassesOnlyVotes = true);
        world.Scheduler.After(
            chance.Between(TimeSpan.Zero, world.Options.Replica.ElectionTimeout),
            () => links.ForEach(link => link.Conditions.PassesOnlyVotes = false));
    }

    private void SleepLater() =>
        Then(TimeSpan.FromMilliseconds(50), world.Options.Replica.ElectionTimeout * 3, CutOff);

    /// <summary>The leader is cut off and goes on taking writes that no other member sees.</summary>
    private void CutOff()
    {
        if (world.Leader() is not { } leader)
        {
            SleepLater();
            return;
        }
        var hears = chance.OneIn(4);
        var keeps = chance.OneIn(3);
        foreach (var (from, to, conditions) in world.Network.All())
        {
            if (from == leader.Index || (to == leader.Index && !hears))
            {
                conditions.IsCut = true;
                conditions.Keeps = keeps;
            }
        }
        world.Scheduler.Say($"{leader.Name} is cut off as the leader");
        Burst.Send(leader.Life!, chance.Between(0, BurstMost), chance);
        Then(TimeSpan.Zero, TimeSpan.FromMilliseconds(40), () => Sleep(leader));
    }

    /// <summary>It sleeps while the others go on, and is awake for a moment before it hears of them.</summary>
    private void Sleep(Machine leader)
    {
        leader.Pause(withClock: chance.OneIn(8));
        var sleep = world.Options.Faults.SleepingLeaders;
        world.Scheduler.After(chance.Between(sleep / 20, sleep), () =>
        {
            leader.Resume(); // Also when faults have ended: nothing stays broken for good.
            Then(TimeSpan.Zero, TimeSpan.FromMilliseconds(chance.OneIn(4) ? 1000 : 60), Reunite);
        });
    }

    /// <summary>
    /// All hear each other again; often the leader of the others dies soon, and the next one finds old writes.
    /// </summary>
    private void Reunite()
    {
        world.Network.HealAll();
        if (chance.Below(3) > 0)
        {
            Then(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(600), KillLeader);
        }
        SleepLater();
    }

    private void Then(TimeSpan least, TimeSpan most, Action next) =>
        world.Scheduler.After(chance.Between(least, most), () =>
    {
        if (!faults.IsStopped)
        {
            next();
        }
    });
}
