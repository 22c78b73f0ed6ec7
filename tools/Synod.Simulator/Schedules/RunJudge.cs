using Synod.Client.Scheduling;

namespace Synod.Simulator.Schedules;

/// <summary>Judges the starts of the job against the true time and against each other.</summary>
internal sealed class RunJudge(ScheduleWorld world)
{
    /// <summary>A claim that passed its check before an instance returned can take this long to start.</summary>
    private static readonly TimeSpan ReturnTakes = TimeSpan.FromSeconds(1);

    private readonly List<(SimulatedTerm Term, bool Obeys)> _running = [];
    private readonly HashSet<(DateTimeOffset, long?, int)> _started = [];
    private readonly Dictionary<RunClaim, RunOutcome> _ended = [];

    /// <summary>Whether a run has lost the lock, knows it, and can tell the cluster.</summary>
    public bool IsOverrun =>
        _running.Exists(run => run.Term != world.Holder && run.Term.HasEnded && !run.Term.Owner.IsIsolated);

    public void Began(SimulatedTerm term, RunClaim claim, bool obeys)
    {
        if (world.Now < claim.Time)
        {
            world.Verdicts.Add("never early", $"{claim} starts at {world.Now:u}");
        }
        var start = world.Options.RepeatInterrupted ? claim.Attempt : claim.Failures;
        var isFirst = _started.Add((claim.Request is null ? claim.Time : default, claim.Request, start));
        if (!isFirst)
        {
            world.Verdicts.Add("one start", $"{claim} starts again");
        }
        if (!WasFrozen(term) && _running.Exists(run => !IsOutOfReach(run.Term, run.Obeys)))
        {
            world.Verdicts.Add("no overlap", $"{claim} starts during another run");
        }
        _running.Add((term, obeys));
        if (claim.Time == BerlinCalendar.SummerBegins)
        {
            world.Reached.Add(ScheduleSituation.RanInSkippedHour);
        }
        if (claim.Time == BerlinCalendar.SummerEnds.AddMinutes(-30))
        {
            world.Reached.Add(ScheduleSituation.RanInRepeatedHour);
        }
    }

    public void Ended(SimulatedTerm term, RunClaim claim, RunOutcome outcome)
    {
        Forget(term);
        _ended[claim] = outcome;
    }

    public void Forget(SimulatedTerm term) => _running.RemoveAll(run => run.Term == term);

    public bool HasEndedAs(RunClaim claim, RunOutcome outcome) =>
        _ended.TryGetValue(claim, out var ended) && ended == outcome;

    /// <summary>No lock can stop these runs. Their token is outdated, so the rule of fencing covers them.</summary>
    private bool IsOutOfReach(SimulatedTerm term, bool obeys) =>
        WasFrozen(term) || (!obeys && term != world.Holder && world.Now < term.Owner.IsolatedUntil + ReturnTakes);

    private bool WasFrozen(SimulatedTerm term) =>
        term != world.Holder && world.Now < term.Owner.FrozenUntil + ReturnTakes;
}
