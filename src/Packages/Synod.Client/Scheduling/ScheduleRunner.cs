namespace Synod.Client.Scheduling;

/// <summary>
/// Runs the occurrences of a job during one hold of its lock. It acts only on what it reads, so a write with an unknown
/// outcome needs no rule of its own. The simulator runs this class.
/// </summary>
internal sealed class ScheduleRunner(Schedule schedule, IScheduleTerm term)
{
    /// <summary>
    /// A former holder can learn of its loss as late as the next holder does. It gets so many pauses to record its
    /// success or to take the overrun lock. Otherwise its run would be repeated, or overlap the next one.
    /// </summary>
    private const int TakeoverPauses = 3;

    /// <summary>A corrected clock or a deleted record is noticed within this time.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    private readonly ScheduleRules _rules = new(schedule, term.Token, term.Instance);

    /// <summary>Whether a claim was sent since the last start. A restored backup can show an earlier one.</summary>
    private bool _hasClaimed;

    private int _pauses;

    public async Task RunAsync()
    {
        while (!term.HasEnded)
        {
            try
            {
                await StepAsync().ConfigureAwait(false);
            }
            catch (SynodException e)
            {
                await term.PauseAsync(e.Message).ConfigureAwait(false);
            }
        }
    }

    private async Task StepAsync()
    {
        if (await term.IsOverrunAsync().ConfigureAwait(false))
        {
            await term.PauseAsync("an earlier run has lost its lock, but has not ended").ConfigureAwait(false);
            return;
        }
        var (record, revision) = await term.ReadAsync().ConfigureAwait(false);
        var open = record?.Running is { FailedAt: null } ? record.Running : null;
        if (_hasClaimed && open?.Token == term.Token && !term.HasEnded)
        {
            _hasClaimed = false;
            var outcome = await term.RunJobAsync(open).ConfigureAwait(false);
            await RecordAsync(outcome).ConfigureAwait(false);
            return;
        }
        if (open is not null && _pauses < TakeoverPauses)
        {
            _pauses++;
            await term.PauseAsync("an earlier run has lost its lock, and has no outcome yet").ConfigureAwait(false);
            return;
        }
        var request = await term.ReadRequestAsync().ConfigureAwait(false);
        var now = await term.ReadTimeAsync().ConfigureAwait(false);
        if (term.HasEnded)
        {
            return; // A claim would only be interrupted. The next holder can run the occurrence.
        }
        if (_rules.Decide(record, now, request) is { } changed)
        {
            _hasClaimed |= changed.Running is not null;
            await term.WriteAsync(changed, revision, needsLock: true).ConfigureAwait(false);
            return;
        }
        var next = schedule.NextStepOf(record!);
        var until = next - now.Earliest < WaitMax ? next : now.Earliest + WaitMax;
        await term.WaitAsync(now.Earliest, until).ConfigureAwait(false);
    }

    /// <summary>
    /// A success counts as long as its claim stands. A failure needs the lock, because the loss of the lock can be its
    /// cause. The next holder decides about a claim that is left without an outcome.
    /// </summary>
    private async Task RecordAsync(RecordedOutcome outcome)
    {
        if (outcome.Outcome == RunOutcome.Interrupted)
        {
            return;
        }
        var needsLock = outcome.Outcome == RunOutcome.Failed;
        do
        {
            try
            {
                var (record, revision) = await term.ReadAsync().ConfigureAwait(false);
                if (record is not null && record.Running == outcome.Claim)
                {
                    var changed = _rules.IsRepeated(outcome)
                        ? ScheduleRules.AwaitRepetition(record, await term.ReadTimeAsync().ConfigureAwait(false))
                        : record.With(outcome);
                    await term.WriteAsync(changed, revision, needsLock).ConfigureAwait(false);
                }
                return;
            }
            catch (SynodException e)
            {
                await term.PauseAsync(e.Message).ConfigureAwait(false);
            }
        }
        while (needsLock ? !term.HasEnded : !term.IsStopping);
    }
}
