using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>Keeps each reminder in the key <c>HASH/TYPE/KEY/NAME</c> below a root.</summary>
/// <remarks>A silo serves the grains in some ranges of hashes, so it reads only those ranges of keys.</remarks>
internal sealed partial class ReminderTable(IKeys keys, string root, ILogger<ReminderTable> log) : IReminderTable
{
    // Each conflict means that another caller has changed the same reminder.
    private const int ConflictsMax = 64;

    private readonly RecordStore _records = new(keys);

    public Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        ListAsync([KeyRange.Prefix(PrefixOf(grainId))], cancellationToken);

    /// <summary>Reads the hashes after the first, up to the second. On this ring, equal ends select all.</summary>
    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) => ListAsync(
        begin < end
            ? [KeyRange.Between(After(begin), After(end))]
            : [KeyRange.Between(After(begin), root + "~"), KeyRange.Between(root, After(end))],
        cancellationToken);

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        var key = KeyOf(grainId, reminderName);
        var record = await _records.ReadAsync(key, cancellationToken).ConfigureAwait(false);
        return record is null ? null : Decode(key, record);
    }

    /// <summary>Orleans sets no condition here. But a delayed plain put could bring a removed reminder back.</summary>
    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var key = KeyOf(entry.GrainId, entry.ReminderName);
        var schedule = new Schedule(entry.StartAt, entry.Period);
        var content = JsonSerializer.SerializeToUtf8Bytes(schedule, ScheduleJson.Default.Schedule);
        for (var conflicts = 0; conflicts < ConflictsMax; conflicts++)
        {
            var old = await _records.ReadAsync(key, cancellationToken).ConfigureAwait(false);
            if (await _records.WriteAsync(key, old?.ETag, content, cancellationToken).ConfigureAwait(false) is { } etag)
            {
                return etag;
            }
        }
        throw new ReminderException($"The reminder {key} was not stored, because other callers keep changing it.");
    }

    public async Task<bool> RemoveRow(
        GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        !string.IsNullOrEmpty(eTag)
        && await _records.DeleteAsync(KeyOf(grainId, reminderName), eTag, cancellationToken).ConfigureAwait(false);

    public async Task TestOnlyClearTable() =>
        await keys.DeleteAsync(KeyRange.Prefix(root)).ConfigureAwait(false);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        ReadRow(grainId, reminderName, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    [LoggerMessage(3, LogLevel.Error, "The reminder {Key} cannot be read; repair or delete the key: {Reason}")]
    private static partial void Unreadable(ILogger log, string key, string reason);

    /// <summary>A text between the keys of this hash and those of the next one.</summary>
    private string After(uint hash) => $"{root}{hash:x8}~";

    private string PrefixOf(GrainId grain) => $"{root}{grain.GetUniformHashCode():x8}/{KeyText.Of(grain)}/";

    private string KeyOf(GrainId grain, string name) => PrefixOf(grain) + KeyText.Of(name);

    private async Task<ReminderTableData> ListAsync(KeyRange[] ranges, CancellationToken cancellation)
    {
        var snapshots = await Task.WhenAll(ranges.Select(range => _records.ListAsync(range, cancellation)))
            .ConfigureAwait(false);
        List<ReminderEntry> reminders = [];
        foreach (var entry in snapshots.SelectMany(static snapshot => snapshot.Entries))
        {
            try
            {
                if (StoredRecord.Of(entry) is { } record)
                {
                    reminders.Add(Decode(entry.Key, record));
                }
            }
            catch (Exception e) when (e is OrleansException or JsonException)
            {
                Unreadable(log, entry.Key, e.Message); // Otherwise one key would stop all reminders of the silo.
            }
        }
        return new ReminderTableData(reminders);
    }

    private ReminderEntry Decode(string key, StoredRecord record)
    {
        if (key[root.Length..].Split('/') is not [_, var type, var grain, var name]
            || JsonSerializer.Deserialize(record.Content.Span, ScheduleJson.Default.Schedule) is not { } schedule)
        {
            throw new ReminderException($"The key {key} holds no reminder.");
        }
        return new ReminderEntry
        {
            GrainId = KeyText.GrainOf(type, grain),
            ReminderName = KeyText.NameOf(name),
            StartAt = schedule.StartAt,
            Period = schedule.Period,
            ETag = record.ETag,
        };
    }

    private sealed record Schedule(DateTime StartAt, TimeSpan Period);

    [JsonSourceGenerationOptions(RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Schedule))]
    private sealed partial class ScheduleJson : JsonSerializerContext;
}
