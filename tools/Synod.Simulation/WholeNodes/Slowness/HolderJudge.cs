using Synod.Paxos;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;

namespace Synod.Simulation.WholeNodes.Slowness;

/// <summary>
/// Holds leases and sessions through a sound member while another member is slow. The renewals of a living holder must
/// be answered, and the lock of a dead holder must be freed.
/// </summary>
internal sealed class HolderJudge(NodeWorld world)
{
    /// <summary>A slow leader must be replaced in this time, even if it is slow repeatedly.</summary>
    public static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(10);

    /// <summary>The time for which a fault must last, so that a dead holder's lock is due within it.</summary>
    public static readonly TimeSpan Watched = TimeSpan.FromSeconds(26);

    private static readonly TimeSpan LivingTimeToLive = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan DeadTimeToLive = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(1);

    private int _serial;

    /// <summary>Renewals that were answered during a fault.</summary>
    public int Renewed { get; private set; }

    /// <summary>Leases and sessions of dead holders that have ended during a fault.</summary>
    public int Freed { get; private set; }

    /// <summary>The longest time without an answered renewal.</summary>
    public TimeSpan LongestSilence { get; private set; }

    private Instant Now => world.Scheduler.Now;

    /// <summary>Creates the holders, begins the fault, and returns after <see cref="Watched"/>.</summary>
    public async Task WatchAsync(NodeMachine sound, Action beginFault)
    {
        TimedThing[] living = [Lease(LivingTimeToLive), Session(LivingTimeToLive)];
        TimedThing[] dead = [Lease(DeadTimeToLive), Session(DeadTimeToLive)];
        foreach (var thing in living.Concat(dead))
        {
            if (!await thing.CreateAsync(sound.Process!.Find(thing.Store)!))
            {
                world.Verdicts.Add("holders", $"{thing} cannot be created before the fault: {world.Describe()}");
            }
        }
        beginFault();
        var began = Now;
        await Task.WhenAll(living.Select(thing => RenewAsync(thing, sound, began)));
        foreach (var thing in dead)
        {
            var store = sound.Process!.Find(thing.Store)!;
            if (await NodeClients.AwaitAsync(store.Process, thing.CountAsync(store)) is { Value: 0 })
            {
                Freed++;
            }
            else
            {
                world.Verdicts.Add("holders", $"{thing} of a dead holder exists after {Now - began}");
            }
        }
    }

    private TimedThing.Lease Lease(TimeSpan timeToLive) => new(++_serial, timeToLive);

    private TimedThing.Session Session(TimeSpan timeToLive) => new(++_serial, timeToLive);

    /// <summary>It ends early, because the reads of the dead holders must fall within the fault.</summary>
    private async Task RenewAsync(TimedThing thing, NodeMachine sound, Instant began)
    {
        var (settled, end) = (began + SettlesWithin, began + (Watched - (2 * RenewEvery)));
        for (var answered = began; Now < end; await world.Routines.DelayAsync(RenewEvery))
        {
            var asked = Now;
            var isRenewed = await thing.RenewAsync(sound.Process!.Find(thing.Store)!);
            if (Now > settled && (!isRenewed || (asked > settled && Now > asked + AnswerWithin)))
            {
                world.Verdicts.Add(
                    "holders", $"{thing} is not renewed through {sound}, {Now - began} after the fault began");
                return;
            }
            if (isRenewed)
            {
                LongestSilence = Now - answered > LongestSilence ? Now - answered : LongestSilence;
                answered = Now;
                Renewed++;
            }
        }
    }
}
