namespace Synod.Simulator.Schedules;

/// <summary>Mistakes that <see cref="SimulatedTerm"/> adds to the runner, and that the judges must find.</summary>
internal enum ScheduleBug
{
    None,
    TrustsOneClock,
    ForgetsClockDelay,
    WritesWithoutRevision,
    WritesWithoutLock,
    TakesAnyClaimForItsOwn,
    IgnoresOverrun,
    NewExpressionCountsFromLastRun,
    IgnoresSummerTime,
    DropsMissed,
    RecordsInterruptionAsSuccess,
    KeepsRequest,
    ForgetsFailures,
}

internal enum ScheduleSituation
{
    Succeeded,
    Failed,
    Interrupted,
    Missed,
    Repeated,
    RepeatedAfterFailure,
    RanOnRequest,
    ExpressionChanged,
    UnknownWriteTookEffect,
    WriteWasFenced,
    SuccessWithoutLock,
    WaitedForOverrun,
    RanAfterClockDelay,
    RanInSkippedHour,
    RanInRepeatedHour,
}
