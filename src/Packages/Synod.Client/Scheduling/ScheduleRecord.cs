using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Client.Scheduling;

/// <summary>All that the cluster stores about a job. The console and later releases read this JSON.</summary>
/// <param name="Expression">The cron expression that is in force.</param>
/// <param name="TimeZone">Its time zone.</param>
/// <param name="Next">The first occurrence that has neither a claim nor an outcome.</param>
/// <param name="History">The last outcomes, the newest first.</param>
internal sealed record ScheduleRecord(
    string Expression, string TimeZone, DateTimeOffset Next, IReadOnlyList<RecordedOutcome> History)
{
    public const int HistoryMax = 10;

    /// <summary>The claim that has no outcome yet. Its attempt can have failed, and wait for the next one.</summary>
    public RunClaim? Running { get; init; }

    /// <summary>The occurrence of the last claim.</summary>
    public DateTimeOffset? LastRun { get; init; }

    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>The last <see cref="TimeBounds.Skew"/>. Another instance can hold the lock when it changes.</summary>
    public TimeSpan ClockSkew { get; init; }

    /// <summary>How much lateness is excused, because a clock that was behind can have caused it.</summary>
    public TimeSpan ClockDelay { get; init; }

    /// <summary>The last occurrence with that excuse; null without one.</summary>
    public DateTimeOffset? ClockDelayUntil { get; init; }

    [JsonIgnore]
    public RecordedOutcome? Newest => History.Count > 0 ? History[0] : null;

    /// <summary>Other values could overflow a calculation, and that exception would stop each instance.</summary>
    private bool IsSound =>
        Next >= DateTimeOffset.UnixEpoch && History.All(static outcome => outcome is not null)
        && Running?.FailedAt?.Year is null or (>= 1970 and < 9999)
        && ClockDelay >= TimeSpan.Zero && ClockDelay <= ScheduleRules.ClockDelayMax
        && ClockSkew.Ticks >= -DateTime.MaxValue.Ticks && ClockSkew.Ticks <= DateTime.MaxValue.Ticks;

    /// <exception cref="JsonException">The value is no such record.</exception>
    public static ScheduleRecord Read(StoredValue value)
    {
        var record = JsonSerializer.Deserialize(value.Bytes.Span, ScheduleJson.Default.ScheduleRecord);
        if (record is not { IsSound: true })
        {
            throw new JsonException("The record of the schedule is damaged.");
        }
        return record;
    }

    public StoredValue Write() => JsonSerializer.SerializeToUtf8Bytes(this, ScheduleJson.Default.ScheduleRecord);

    public ScheduleRecord With(RecordedOutcome outcome) => this with
    {
        Running = null,
        History = [outcome, .. History.Take(HistoryMax - 1)],
        LastSuccess = outcome.Outcome == RunOutcome.Succeeded ? outcome.Time : LastSuccess,
    };
}

/// <summary>The right of one holder of the lock to start one occurrence once.</summary>
internal sealed record RunClaim(DateTimeOffset Time, int Attempt, long Token, string Instance)
{
    /// <summary>The revision of the <see cref="ScheduleKeys.Request"/>; null for a time of the schedule.</summary>
    public long? Request { get; init; }

    /// <summary>How many attempts have failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Failures { get; init; }

    /// <summary>When this attempt has failed, if another one follows.</summary>
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>The request that the write of this claim must delete, so that it gets no second run.</summary>
    [JsonIgnore]
    public long? TakenRequest => this is { Attempt: 1, FailedAt: null } ? Request : null;
}

/// <summary>The outcome of an occurrence. Missed ones in a row share an entry, with the time of the last one.</summary>
internal sealed record RecordedOutcome(DateTimeOffset Time, RunOutcome Outcome, int Count = 1)
{
    /// <summary>The last attempt; null if there was none.</summary>
    public RunClaim? Claim { get; init; }

    public double? Seconds { get; init; }

    public static RecordedOutcome Of(RunClaim claim, RunOutcome outcome) => new(claim.Time, outcome) { Claim = claim };
}

internal enum RunOutcome
{
    Succeeded,
    Failed,
    Interrupted,
    Missed,
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ScheduleRecord))]
internal sealed partial class ScheduleJson : JsonSerializerContext;
