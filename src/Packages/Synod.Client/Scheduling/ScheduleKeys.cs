using System.Text.Json;

namespace Synod.Client.Scheduling;

/// <summary>The keys of one job.</summary>
internal sealed record ScheduleKeys(string Prefix, string Name)
{
    /// <summary>The key of the <see cref="ScheduleRecord"/>.</summary>
    public string Record => Prefix + Name;

    /// <summary>The instance that holds this lock runs the job.</summary>
    public string RunnerLock => Record + "/runner";

    /// <summary>An instance holds this lock while its run goes on without the other one.</summary>
    public string OverrunLock => Record + "/overrun";

    /// <summary>It exists from the request of a further run until its claim. Its revision names that run.</summary>
    public string Request => Record + "/request";

    public string IdOf(long request) => FormattableString.Invariant($"{Name}@request-{request}");

    /// <exception cref="SynodException">The value is no record.</exception>
    public static ScheduleRecord RecordOf(KeyEntry entry)
    {
        try
        {
            return ScheduleRecord.Read(entry.Value);
        }
        catch (JsonException e)
        {
            throw new SynodException($"the key {entry.Key} has other data; delete it, or choose another name", e);
        }
    }

    /// <summary>Waits until a key changes after a revision.</summary>
    public static async Task ChangeAsync(IKeys keys, string key, long revision, CancellationToken cancellation) =>
        await keys.WatchAsync(key, revision + 1, cancellation).AnyAsync(cancellation).ConfigureAwait(false);
}
