namespace Synod.Samples.Exercise.Judging;

/// <summary>A run that ends in two chosen values, or in a quiet period without progress.</summary>
/// <param name="Run">The whole run.</param>
/// <param name="Length">The number of its steps, without those of <paramref name="Stall"/>.</param>
/// <param name="Stall">The period without progress; null if two values are chosen.</param>
internal sealed record CounterExample(Run Run, int Length, QuietPeriod? Stall)
{
    public static CounterExample? OfTwoValues(Run run) =>
        run.Tally.HasTwoValues ? new CounterExample(run, run.Events.Count, Stall: null) : null;

    /// <summary>Leaves out steps as long as the run still fails.</summary>
    public CounterExample Shorten()
    {
        for (var omitted = 0; omitted < Length; omitted++)
        {
            var candidate = ReplayWithout(omitted);
            if (candidate is not null && candidate.Length < Length)
            {
                return candidate.Shorten();
            }
        }
        return this;
    }

    private CounterExample? ReplayWithout(int omitted)
    {
        var run = Run.Replay(Run.Steps.Take(Length).Where((_, index) => index != omitted));
        if (Stall is null)
        {
            return OfTwoValues(run);
        }
        return Stall.Finish(run);
    }
}
