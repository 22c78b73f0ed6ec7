using static System.FormattableString;

namespace Synod.Node.Checkup;

/// <summary>The newest good backup of a cluster, as the status, the check, the console and metrics show it.</summary>
/// <param name="Began">Null if none is known.</param>
/// <param name="AgeSeconds">Null if none is known.</param>
/// <param name="IsOverdue">Whether it is too old, or none is known.</param>
internal sealed record BackupAge(DateTimeOffset? Began, long? AgeSeconds, bool IsOverdue)
{
    /// <summary>A weekly script is enough.</summary>
    public static readonly TimeSpan UnscheduledMax = TimeSpan.FromDays(8);

    /// <summary>The age in words, such as <c>3 hours</c>.</summary>
    public string? Age => AgeSeconds switch
    {
        null => null,
        1 => "1 second",
        < 2 * TimeSpan.SecondsPerMinute => Invariant($"{AgeSeconds} seconds"),
        < 2 * TimeSpan.SecondsPerHour => Invariant($"{AgeSeconds / TimeSpan.SecondsPerMinute} minutes"),
        < 2 * TimeSpan.SecondsPerDay => Invariant($"{AgeSeconds / TimeSpan.SecondsPerHour} hours"),
        _ => Invariant($"{AgeSeconds / TimeSpan.SecondsPerDay} days"),
    };

    public string Text => Began is null
        ? "No backup of this cluster is known."
        : Invariant($"The newest backup is {Age} old ({Began:u}).") + (IsOverdue ? " The next one is overdue." : "");

    /// <summary>Of the schedules of all members, the densest one decides when the backup is overdue.</summary>
    public static BackupAge Of(DateTimeOffset? began, DateTimeOffset now, IEnumerable<UpkeepFacts> members)
    {
        if (now - began is not { } age)
        {
            return new(null, null, IsOverdue: true);
        }
        var ageMax = members.Select(static member => member.BackupAgeMax).Where(static max => max > TimeSpan.Zero)
            .DefaultIfEmpty(UnscheduledMax).Min();
        return new(began, Math.Max(0, (long)age.TotalSeconds), age > ageMax);
    }
}
