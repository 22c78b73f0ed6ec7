using System.Diagnostics;
using System.Globalization;
using Synod.Client;
using Synod.Client.Scheduling;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Locking;

/// <summary>
/// The record for <c>--once-per</c>: the cluster's time of the last call that has started the command. The time of the
/// call counts, because a wait for the lock must neither repeat this run nor prevent the next one.
/// </summary>
internal sealed class LastRun(
    SynodClient client, string name, TimeSpan period, DateTimeOffset calledAt, long calledStamp)
{
    /// <summary>The rest of the period allows for late starts and for a day of 23 hours.</summary>
    private const double GapPart = 0.75;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>It is not below <c>NAME/</c>, because etcd's clients wait for every key there.</summary>
    private string Key => name + ".last-run";

    public static bool IsDue(DateTimeOffset last, DateTimeOffset call, TimeSpan period) =>
        call - last >= period * GapPart;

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
        if (await client.Keys.GetAsync(Key, cancellation).ConfigureAwait(false) is not { } entry)
        {
            return true;
        }
        // Such a record would otherwise stop the job silently.
        if (!DateTimeOffset.TryParse(
                entry.Value.ToString(), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var last)
            || last - calledAt > Stopwatch.GetElapsedTime(calledStamp) + period)
        {
            throw new UserErrorException(
                $"the key {Key} holds no time in the past. Check the clocks of the members, and delete the key",
                LockExit.Failed);
        }
        return IsDue(last, calledAt, period);
    }

    /// <summary>It repeats after a lost answer. Otherwise an election could record a run that never starts.</summary>
    /// <returns>False if the lock is lost.</returns>
    public async Task<bool> ClaimAsync(IHeldLock held)
    {
        var claim = new KeyTransaction().IfHeld(held).UseReserve(Key)
            .Put(Key, calledAt.UtcDateTime.ToString("O", CultureInfo.InvariantCulture)).ToRequest();
        var answer = await client.Requests.ChangeRepeatedlyAsync(
            (invoker, options) => new KV.KVClient(invoker).TxnAsync(claim, options), CancellationToken.None)
            .ConfigureAwait(false);
        return answer.Succeeded;
    }
}
