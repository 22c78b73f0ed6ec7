namespace Synod.Client.Scheduling;

/// <summary>Stores the requests of further runs.</summary>
/// <param name="client">The cluster.</param>
/// <param name="own">The jobs of this application.</param>
internal sealed class RunRequests(SynodClient client, IEnumerable<Schedule> own) : ISchedules
{
    public async Task<IRequestedRun> RunNowAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var job = own.FirstOrDefault(schedule => schedule.Name == name)?.Keys
            ?? await FindRunningAsync(name, cancellationToken).ConfigureAwait(false);
        var request = new KeyTransaction().IfMissing(job.Request).Put(job.Request, "").UseReserve(job.Request);
        var result = await client.Keys.CommitAsync(request, cancellationToken).ConfigureAwait(false);
        var revision = result is NotDone { Current: [var waiting] } ? waiting.Revision : result.EnsureDone().Revision;
        return new RequestedRun(client.Keys, job, revision);
    }

    /// <summary>Otherwise a mistyped name would wait forever, or start a job at some later deployment.</summary>
    private async Task<ScheduleKeys> FindRunningAsync(string name, CancellationToken cancellation)
    {
        var job = new ScheduleKeys(new ScheduleOptions().KeyPrefix, name);
        var found = await client.Queue.FindOwnerAsync(job.RunnerLock, cancellation).ConfigureAwait(false);
        return found.Owner is null ? throw new SynodException($"no running instance has the job {name}") : job;
    }

    private sealed class RequestedRun(IKeys keys, ScheduleKeys job, long request) : IRequestedRun
    {
        public string Id => job.IdOf(request);

        public async Task WaitAsync(CancellationToken cancellationToken = default)
        {
            RecordedOutcome outcome;
            try
            {
                outcome = await OutcomeAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (SynodException e)
            {
                // The run does not depend on this wait, so a further request could do its work twice.
                throw new SynodException(e.Message, e) { IsOutcomeUnknown = true };
            }
            if (outcome.Outcome != RunOutcome.Succeeded)
            {
                var hasFailed = outcome.Outcome == RunOutcome.Failed;
                var what = hasFailed ? "has failed" : "was interrupted";
                throw new SynodException($"the run {Id} {what}; see the log of {outcome.Claim!.Instance}")
                {
                    IsOutcomeUnknown = !hasFailed,
                };
            }
        }

        private async Task<RecordedOutcome> OutcomeAsync(CancellationToken cancellation)
        {
            while (true)
            {
                // The claim deletes the request, so the record that is read afterwards has the claim or its outcome.
                var waiting = await keys.ListAsync(job.Request, cancellation).ConfigureAwait(false);
                if (waiting.Entries is [var entry] && entry.Revision == request)
                {
                    await ScheduleKeys.ChangeAsync(keys, job.Request, waiting.Revision, cancellation)
                        .ConfigureAwait(false);
                    continue;
                }
                var stored = await keys.ListAsync(job.Record, cancellation).ConfigureAwait(false);
                var record = stored.Entries is [var only] ? ScheduleKeys.RecordOf(only) : null;
                if (record?.History.FirstOrDefault(each => each.Claim?.Request == request) is { } outcome)
                {
                    return outcome;
                }
                if (record?.Running?.Request != request)
                {
                    throw new SynodException(
                        $"the run {Id} is not among the last {ScheduleRecord.HistoryMax} outcomes, or its request was "
                        + "deleted");
                }
                await ScheduleKeys.ChangeAsync(keys, job.Record, stored.Revision, cancellation).ConfigureAwait(false);
            }
        }
    }
}
