using System.Diagnostics;
using System.Globalization;
using Synod.Client;
using Synod.Client.Scheduling;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Locking;

/// <summary>
/// The record for <c>--once-per</c>: the cluster's time of the last call that has started the command. The time of the
/// call counts, because a wait for the lock must neither repeat this run nor prevent the next one. A run stands for all
/// calls that were made before it began, so the calls that have waited behind a hanging run get one run together.
/// </summary>
internal sealed class LastRun(
    SynodClient client, string name, TimeSpan period, DateTimeOffset calledAt, long calledStamp)
{
    /// <summary>The part of the period that allows for late starts and for a day of 23 hours.</summary>
    private const double EarlyPartMax = 0.25;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>The revision of the record at this call; 0 if there was none, and null before the first read.</summary>
    private long? _revisionAtCall;

    /// <summary>It is not below <c>NAME/</c>, because etcd's clients wait for every key there.</summary>
    private string Key => name + ".last-run";

    private string SkipKey => name + ".last-skip";

    /// <summary>
    /// The call that is nearest to the end of the period runs. The time since the last skipped call shows how soon a
    /// further one will come.
    /// </summary>
    public static bool IsDue(DateTimeOffset last, DateTimeOffset? skipped, DateTimeOffset call, TimeSpan period)
    {
        var early = last + period - call;
        var isNextCallNearer = skipped is { } before && (call - before).Duration() < 2 * early;
        return early <= period * EarlyPartMax && !isNextCallNearer;
    }

    /// <summary>The beginning of the period in which a call starts its command after a wait.</summary>
    public static DateTimeOffset PeriodOf(DateTimeOffset call, TimeSpan waited, TimeSpan period) =>
        call + (period * Math.Floor(waited / period));

    public static async Task<LastRun> OpenAsync(
        SynodClient client, string name, TimeSpan period, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        // Unlike the clock, a read explains a wrong address, certificate or login.
        await client.Queue.FindOwnerAsync(name, cancellation).ConfigureAwait(false);
        var clock = new ClusterClock(client.Requests.Client) { TrustsSingleServer = true };
        var asked = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(asked) < client.Requests.Timeout)
        {
            if (await clock.ReadAsync(cancellation).ConfigureAwait(false) is { } bounds)
            {
                // The clock of this machine decides only where those of the members disagree.
                DateTimeOffset[] times = [bounds.Earliest, TimeProvider.System.GetUtcNow(), bounds.Latest];
                return new(client, name, period, times.Order().ElementAt(1) - Stopwatch.GetElapsedTime(began), began);
            }
            await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
        }
        throw new SynodException("no majority of the members has told its time");
    }

    public async Task<bool> IsDueAsync(CancellationToken cancellation)
    {
        var entry = await client.Keys.GetAsync(Key, cancellation).ConfigureAwait(false);
        _revisionAtCall ??= entry?.Revision ?? 0;
        if (entry is null)
        {
            return true;
        }
        if (entry.Revision != _revisionAtCall)
        {
            return false;
        }
        // Such a record would otherwise stop the job silently.
        if (TimeOf(entry) is not { } last || last - calledAt > Stopwatch.GetElapsedTime(calledStamp) + period)
        {
            throw new UserErrorException(
                $"the key {Key} holds no time in the past. Check the clocks of the members, and delete the key",
                LockExit.Failed);
        }
        var skipped = await client.Keys.GetAsync(SkipKey, cancellation).ConfigureAwait(false);
        return IsDue(last, TimeOf(skipped), calledAt, period);
    }

    public Task RecordSkipAsync() => RecordAsync(new KeyTransaction(), SkipKey, calledAt);

    /// <summary>It repeats after a lost answer. Otherwise an election could record a run that never starts.</summary>
    /// <returns>False if the lock is lost.</returns>
    public Task<bool> ClaimAsync(IHeldLock held) => RecordAsync(
        new KeyTransaction().IfHeld(held), Key, PeriodOf(calledAt, Stopwatch.GetElapsedTime(calledStamp), period));

    private static DateTimeOffset? TimeOf(KeyEntry? entry) => DateTimeOffset.TryParse(
        entry?.Value.ToString(), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time
        : null;

    private async Task<bool> RecordAsync(KeyTransaction conditions, string key, DateTimeOffset time)
    {
        var record = conditions.UseReserve(key)
            .Put(key, time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture)).ToRequest();
        var answer = await client.Requests.ChangeRepeatedlyAsync(
            (invoker, options) => new KV.KVClient(invoker).TxnAsync(record, options), CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Succeeded;
    }
}
