using Synod.Client;
using Synod.Client.Scheduling;
using Synod.Paxos;
using Synod.Simulation.Judges;
using Synod.Simulation.Time;

namespace Synod.Simulator.Schedules;

/// <summary>
/// One to three instances run the product's <see cref="ScheduleRunner"/> from March to November. The key and the lock
/// are models, because real nodes cannot run for months; the worlds of the log and of locks check those.
/// </summary>
internal sealed class ScheduleWorld
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(10);

    private static readonly DateTimeOffset Begin = new(2027, 3, 20, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan FaultsLast = TimeSpan.FromDays(230);
    private static readonly TimeSpan CalmLasts = TimeSpan.FromDays(3);

    private readonly List<SimulatedTerm> _queue = [];
    private readonly List<SimulatedInstance> _instances;
    private TimeSpan _clockError;
    private long _tokens;
    private long _requests;

    public ScheduleWorld(ulong seed)
    {
        Chance = new Chance(seed);
        Scheduler = new Scheduler(Chance.Fork());
        Verdicts = new Verdicts(Scheduler);
        Records = new RecordJudge(this);
        Runs = new RunJudge(this);
        Servers = 1 + (int)(seed % 3);
        HasOutages = seed % 2 == 0;
        Options = new ScheduleOptions
        {
            TimeZone = "Europe/Berlin",
            RepeatMissed = Chance.OneIn(2),
            RepeatInterrupted = Chance.OneIn(2),
            RepeatFailed = Chance.Below(3),
        };
        _instances = [.. Enumerable.Range(1, Chance.Between(1, 3)).Select(n => new SimulatedInstance(this, $"i{n}"))];
    }

    public ScheduleBug Bug { get; init; }

    public Chance Chance { get; }

    public Scheduler Scheduler { get; }

    public Verdicts Verdicts { get; }

    public RecordJudge Records { get; }

    public RunJudge Runs { get; }

    public ScheduleOptions Options { get; }

    public List<ScheduleSituation> Reached { get; } = [];

    /// <summary>The first one has the wrong clock. Fewer than three cannot tell which one that is.</summary>
    public int Servers { get; }

    /// <summary>Whether faults and runs can last for hours. Otherwise no occurrence may be missed.</summary>
    public bool HasOutages { get; }

    public DateTimeOffset Now => Begin.AddTicks(Scheduler.Now.Nanoseconds / TimeSpan.NanosecondsPerTick);

    public DateTimeOffset WrongNow => Now + _clockError;

    public (ScheduleRecord? Record, long Revision) Stored { get; private set; }

    /// <summary>The revision of the request that waits for a further run.</summary>
    public long? Request { get; set; }

    public SimulatedTerm? Holder => _queue.Count > 0 ? _queue[0] : null;

    public IReadOnlyList<string> Run()
    {
        var occurrences = BerlinCalendar.Versions.SelectMany(static version => version.Times).Distinct();
        foreach (var time in occurrences.Where(static time => time > Begin && time < Begin + FaultsLast))
        {
            Scheduler.After(time - Now + (Chance.OneIn(3) ? Seconds(0, 0.1) : Seconds(-15, 30)), InjectFault);
        }
        Scheduler.After(FaultsLast + TimeSpan.FromHours(1), () => _clockError = TimeSpan.Zero);

        // Without a context, each continuation of the runner runs inside the event that completes its task.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            _instances.ForEach(static instance => instance.Start());
            while (Now < Begin + FaultsLast + CalmLasts && Verdicts.All.Count == 0)
            {
                Scheduler.RunUntil(Scheduler.Now + TimeSpan.FromDays(1));
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
        if (Verdicts.All.Count == 0)
        {
            Records.JudgeEnd();
        }
        return Verdicts.All;
    }

    public TimeSpan Seconds(double least, double most) =>
        Chance.Between(TimeSpan.FromSeconds(least), TimeSpan.FromSeconds(most));

    /// <summary>How long a fault or a run lasts.</summary>
    public TimeSpan Duration() =>
        HasOutages && Now < Begin + FaultsLast && Chance.OneIn(12) ? Seconds(60, 40_000) : Seconds(0, 40);

    /// <summary>An instance shares the machine of the first server, unless that is the only server.</summary>
    public TimeBounds ReadClocks() =>
        TimeBounds.Of([WrongNow, .. Enumerable.Repeat(Now, Servers - 1)], own: Servers == 1 ? Now : WrongNow);

    public SimulatedTerm Enqueue(SimulatedInstance instance)
    {
        var term = new SimulatedTerm(this, instance, ++_tokens);
        _queue.Add(term);
        Holder!.Grant();
        return term;
    }

    public void Release(SimulatedTerm term)
    {
        _queue.Remove(term);
        Holder?.Grant();
    }

    public void Store(ScheduleRecord record, SimulatedTerm writer)
    {
        Check.That(record.History.Count <= ScheduleRecord.HistoryMax);
        var value = record.Write();
        Scheduler.Note(TraceKind.Applied, (ulong)writer.Token, (ulong)record.Next.UtcTicks);
        if (Scheduler.IsRead)
        {
            Scheduler.Say($"{Now:u} {writer.Instance} stores {value}");
        }
        Records.Judge(Stored.Record, record, writer);
        Stored = (ScheduleRecord.Read(value), Stored.Revision + 1);
    }

    private void InjectFault()
    {
        var victim = Chance.OneIn(4) || Holder is null ? Chance.Pick(_instances) : Holder.Owner;
        switch (Chance.Below(10))
        {
            case 0:
                victim.Kill(Duration());
                break;
            case 1:
                _instances.ForEach(instance => instance.Kill(Duration()));
                break;
            case 2 or 3:
                victim.Isolate(Duration(), freezes: Chance.OneIn(2));
                break;
            case 4:
                var version = Chance.Pick(BerlinCalendar.Versions);
                _instances.ForEach(instance => Scheduler.After(Duration(), () => instance.Deploy(version)));
                break;
            case 5:
                _clockError = Chance.Pick([TimeSpan.Zero, Seconds(-600, 600), Seconds(-9e4, 9e4), Seconds(0, 1e9)]);
                Scheduler.Say($"{Now:u} the wrong clock is ahead by {_clockError}");
                break;
            case 6 when Request is null:
                Request = ++_requests;
                Records.Requested(_requests);
                Holder?.Wake();
                break;
        }
    }
}
