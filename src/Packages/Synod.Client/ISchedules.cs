namespace Synod.Client;

/// <summary>Starts the jobs of <c>AddScheduled</c> outside their schedules.</summary>
public interface ISchedules
{
    /// <summary>
    /// Requests one further run of a job. It begins as soon as the job's present run has ended, on the instance that
    /// has the job's lock. Requests that wait together share one run.
    /// </summary>
    /// <param name="name">The name of the job. Another application can have it, with the default key prefix.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still be stored.</param>
    /// <exception cref="SynodException">No running instance has the job, or the request has failed.</exception>
    Task<IRequestedRun> RunNowAsync(string name, CancellationToken cancellationToken = default);
}

/// <summary>A run that the cluster has stored. It takes place even if this process ends.</summary>
public interface IRequestedRun
{
    /// <summary>The <see cref="ScheduledRun.Id"/>, as in <c>invoices@request-1042</c>.</summary>
    string Id { get; }

    /// <summary>Waits until the run has succeeded, also in a repetition.</summary>
    /// <param name="cancellationToken">Ends the wait, but not the run.</param>
    /// <exception cref="SynodException">
    /// The job has thrown an exception. With <see cref="SynodException.IsOutcomeUnknown"/>, the run was interrupted,
    /// its outcome is no longer stored, or no server answered in time.
    /// </exception>
    Task WaitAsync(CancellationToken cancellationToken = default);
}
