namespace Synod.Client;

/// <summary>Work that one instance does at the times of a schedule. Register it with <c>AddScheduled</c>.</summary>
public interface IScheduledJob
{
    /// <summary>
    /// Does the work of one occurrence. The run has succeeded if this method returns. An exception means that it has
    /// failed, or after a cancellation that it was interrupted.
    /// </summary>
    /// <param name="run">The occurrence.</param>
    /// <param name="cancellationToken">Cancelled when the application stops, or loses the lock of the job.</param>
    Task RunAsync(ScheduledRun run, CancellationToken cancellationToken);
}

/// <summary>One run of an <see cref="IScheduledJob"/>.</summary>
/// <param name="Id">
/// Names the occurrence, as in <c>invoices@2027-03-28T01:00:00Z</c>. It is the same on each instance and in each
/// attempt, so another system can use it as an idempotency key. A run of <see cref="ISchedules"/> has its own id.
/// </param>
/// <param name="Time">When the occurrence was due, or a requested run first began, in the schedule's zone.</param>
/// <param name="Attempt">1, or more if a failed or interrupted run is repeated.</param>
/// <param name="Lock">
/// The lock of the job, for its fencing token and for <see cref="KeyTransaction.IfHeld"/>. Do not dispose it.
/// </param>
public sealed record ScheduledRun(string Id, DateTimeOffset Time, int Attempt, IHeldLock Lock);
