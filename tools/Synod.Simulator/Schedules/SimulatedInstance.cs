using Synod.Client.Scheduling;

namespace Synod.Simulator.Schedules;

/// <summary>An instance of the application. While it runs, it has one place in the queue of the job's lock.</summary>
internal sealed class SimulatedInstance(ScheduleWorld world, string name)
{
    private BerlinCalendar _version = BerlinCalendar.Versions[0];
    private SimulatedTerm? _term;

    public string Name => name;

    public Schedule Schedule => Schedule.Of("job", _version.Expression, world.Options);

    public DateTimeOffset FrozenUntil { get; private set; }

    public DateTimeOffset IsolatedUntil { get; private set; }

    public bool IsIsolated => world.Now < IsolatedUntil;

    public void Start()
    {
        _term = null;
        if (IsIsolated)
        {
            world.Scheduler.After(IsolatedUntil - world.Now, Start);
        }
        else
        {
            _term = world.Enqueue(this);
        }
    }

    public void Kill(TimeSpan downtime)
    {
        if (_term is not { } term)
        {
            return;
        }
        world.Scheduler.Say($"{world.Now:u} {name} is killed for {downtime}");
        _term = null;
        term.Die();
        world.Scheduler.After(ScheduleWorld.TimeToLive, () => world.Release(term));
        world.Scheduler.After(downtime, Start);
    }

    public void Deploy(BerlinCalendar version)
    {
        world.Scheduler.Say($"{world.Now:u} {name} gets the expression {version.Expression}");
        _version = version;
        _term?.End(isStopping: true);
    }

    /// <summary>A running process notices the end of its lease in time. A frozen one does so after it wakes.</summary>
    public void Isolate(TimeSpan time, bool freezes)
    {
        if (IsIsolated || _term is not { } term)
        {
            return;
        }
        world.Scheduler.Say($"{world.Now:u} {name} is {(freezes ? "frozen" : "cut off")} for {time}");
        IsolatedUntil = world.Now + time;
        FrozenUntil = freezes ? IsolatedUntil : FrozenUntil;
        if (time > ScheduleWorld.TimeToLive)
        {
            var noticed = freezes ? time + world.Seconds(0, 0.25) : ScheduleWorld.TimeToLive * 0.8;
            world.Scheduler.After(noticed, () => term.End(isStopping: false));
            world.Scheduler.After(ScheduleWorld.TimeToLive, () => world.Release(term));
        }
    }
}
