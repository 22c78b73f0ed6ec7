using System.Globalization;

namespace Synod.Node.Backup;

/// <summary>A second in the life of one cluster, usually that in which a backup began.</summary>
/// <param name="Cluster">Differs with each founding, restore and recovery, also with equal settings.</param>
/// <param name="Time">By the clocks of the voters.</param>
internal sealed record BackupStamp(ulong Cluster, DateTimeOffset Time)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>The estimates that the members have of the time can differ a little.</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(1);

    /// <summary>The start of the names of all files of this cluster.</summary>
    public string Prefix => string.Create(CultureInfo.InvariantCulture, $"synod-{Cluster:x16}");

    /// <summary>Returns null for any text that <see cref="ToString"/> does not write.</summary>
    public static BackupStamp? Parse(string text)
    {
        var culture = CultureInfo.InvariantCulture;
        if (text.Split('-') is not [_, var first, var second]
            || !ulong.TryParse(first, NumberStyles.HexNumber, culture, out var cluster)
            || !DateTimeOffset.TryParseExact(second, TimeFormat, culture, DateTimeStyles.AssumeUniversal, out var time))
        {
            return null;
        }
        var stamp = new BackupStamp(cluster, time);
        return stamp.ToString() == text ? stamp : null;
    }

    /// <summary>Passes over other clusters and over the future, because both would hide missing backups.</summary>
    public static BackupStamp? Newest(IEnumerable<BackupStamp?> backups, BackupStamp now) =>
        backups.OfType<BackupStamp>().Where(each => each.Cluster == now.Cluster && each.Time - now.Time <= AheadMax)
            .MaxBy(static each => each.Time);

    public override string ToString() =>
        $"{Prefix}-{Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}";
}
