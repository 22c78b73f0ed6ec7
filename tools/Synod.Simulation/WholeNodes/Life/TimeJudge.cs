using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// Creates things with a time to live, and judges that none ends early, or later than the manual says. Beside them a
/// rate limiter writes registers that live for half a second.
/// </summary>
internal sealed class TimeJudge(ClusterLife life, Chance chance)
{
    public static readonly TimeSpan LimiterEvery = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LimiterLife = TimeSpan.FromMilliseconds(500);

    /// <summary>What the manual adds for a stop of all nodes. It also covers an election.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    /// <summary>For how long each log has had a leader. Only that time counts for leases and sessions.</summary>
    private readonly Dictionary<StoreName, TimeSpan> _led = [];
    private int _serial;

    /// <summary>The things that have ended in time, by their store.</summary>
    public Dictionary<StoreName, int> Ended { get; } = [];

    private Routines Routines => life.World.Routines;

    public async Task RunAsync()
    {
        for (; ; await Routines.DelayAsync(LimiterEvery))
        {
            foreach (var log in new[] { StoreName.Keys, NodeWorld.Tree }.Where(HasLeader))
            {
                _led[log] = _led.GetValueOrDefault(log) + LimiterEvery;
            }
            if (chance.OneIn(50))
            {
                var (serial, seconds) = (++_serial, chance.Between(20, life.HasDays ? 30 : 180));
                Start(chance.Below(4) switch
                {
                    0 => new TimedThing.Lease(serial, TimeSpan.FromSeconds(seconds)),
                    1 => new TimedThing.Session(serial, TimeSpan.FromSeconds(seconds / 5)),
                    _ => new TimedThing.Register(serial, TimeSpan.FromSeconds(seconds)),
                });
            }
            else if (life.Pick(StoreName.Registers, chance) is { } store)
            {
                var key = $"limiter-{++_serial}";
                Routines.Start(() => PlainWrites.WriteAsync(store, key, [1], LimiterLife));
            }
        }
    }

    /// <summary>Creates an object and a register that live for days.</summary>
    public void StartLongOnes()
    {
        Start(new TimedThing.Object(++_serial));
        Start(new TimedThing.Register(++_serial, TimeSpan.FromHours(chance.Between(12, 14 * 24))));
    }

    private void Start(TimedThing thing) => Routines.Start(() => JudgeAsync(thing));

    /// <summary>Whether a majority follows one member that leads the store.</summary>
    private bool HasLeader(StoreName store)
    {
        var views = life.Members
            .Select(member => member.Process is { IsServing: true } process ? process.Find(store)?.Log?.Status : null)
            .OfType<NodeStatus>().ToList();
        return views.Exists(own => own.Leader == own.Self
            && views.Count(view => view.Leader == own.Self) > life.Members.Count / 2);
    }

    private async Task JudgeAsync(TimedThing thing)
    {
        var (began, leadersBefore) = (life.Now, life.World.LeadersOf(thing.Store));
        if (life.Pick(thing.Store, chance) is not { } store || !await thing.CreateAsync(store))
        {
            return;
        }
        for (var left = thing.Store.HasLog ? chance.Below(3) : 0; left > 0; left--)
        {
            await Routines.DelayAsync(thing.TimeToLive * chance.Between(0, 80) / 100);
            var asked = life.Now;
            began = life.Pick(thing.Store, chance) is { } at && await thing.RenewAsync(at) ? asked : began;
        }
        var (end, ledEnd) = (life.Now + thing.TimeToLive, _led.GetValueOrDefault(thing.Store) + thing.TimeToLive);
        await life.Calendar.DelayUntilAsync(began + (thing.TimeToLive * 0.95));
        if (!await ExistsAsync(thing) && life.Now < began + thing.TimeToLive)
        {
            life.World.Verdicts.Add("time", $"{thing} has ended after {life.Now - began}, and had {thing.TimeToLive}");
        }
        if (thing.Store.HasLog)
        {
            while (ledEnd + thing.LateMax - _led.GetValueOrDefault(thing.Store) is { Ticks: > 0 } rest)
            {
                await Routines.DelayAsync(rest + LimiterEvery);
            }
        }
        else
        {
            await life.Calendar.DelayUntilAsync(end + thing.LateMax);
        }
        await life.Calendar.DelayAwakeAsync(thing is TimedThing.Object ? SizeJudge.FreedWithin : Tolerance);
        if (await ExistsAsync(thing))
        {
            var leaders = life.World.LeadersOf(thing.Store) - leadersBefore;
            life.World.Verdicts.Add(
                "time", $"{thing} exists after {life.Now - began} and {leaders} leaders, and had {thing.TimeToLive}");
            return;
        }
        Ended[thing.Store] = Ended.GetValueOrDefault(thing.Store) + 1;
    }

    private async Task<bool> ExistsAsync(TimedThing thing)
    {
        for (; ; await Routines.DelayAsync(100))
        {
            if (life.Pick(thing.Store, chance) is { } store
                && await NodeClients.AwaitAsync(store.Process, thing.CountAsync(store)) is { } answer)
            {
                return answer.Value == 1;
            }
        }
    }
}
