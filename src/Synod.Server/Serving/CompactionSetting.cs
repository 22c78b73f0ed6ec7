using System.Globalization;
using Synod.KeyValue.Compaction;

namespace Synod.Server.Serving;

/// <summary>
/// Reads how much history to keep, as in etcd: a mode, and a number of hours, a time or a number of revisions.
/// </summary>
internal static class CompactionSetting
{
    /// <summary>Keep history by time. This is the default for a retention without a mode.</summary>
    private const string Periodic = "periodic";

    /// <summary>Keep a number of revisions.</summary>
    private const string Revision = "revision";

    /// <summary>Ten years.</summary>
    private const int HoursMax = 87_600;

    private static readonly TimeSpan s_defaultPeriod = TimeSpan.FromHours(1);

    /// <summary>Reads both settings.</summary>
    /// <param name="mode">The mode, or null.</param>
    /// <param name="retention">The retention, or null; 0 keeps everything.</param>
    /// <param name="options">The result.</param>
    /// <param name="modeProblem">The error in the mode, or null.</param>
    /// <param name="retentionProblem">The error in the retention, or null.</param>
    public static void Read(
        string? mode, string? retention,
        out CompactionOptions options, out string? modeProblem, out string? retentionProblem)
    {
        options = new CompactionOptions();
        modeProblem = null;
        retentionProblem = null;
        if (mode is not (null or Periodic or Revision))
        {
            modeProblem = $"\"{mode}\" is neither {Periodic} nor {Revision}";
        }
        else if (mode == Revision)
        {
            if (retention is not null && !TryRevisions(retention, out options))
            {
                retentionProblem = $"\"{retention}\" is not a number of revisions; 0 keeps everything";
            }
        }
        else if (retention is not null)
        {
            if (!TryPeriod(retention, out options))
            {
                retentionProblem =
                    $"\"{retention}\" is neither a number of hours nor a time like 1h30m or 90s; 0 keeps everything";
            }
        }
        else if (mode == Periodic)
        {
            options = new CompactionOptions { Revisions = 0, Period = s_defaultPeriod };
        }
    }

    private static bool TryRevisions(string text, out CompactionOptions options)
    {
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revisions);
        options = new CompactionOptions { Revisions = revisions };
        return isNumber;
    }

    private static bool TryPeriod(string text, out CompactionOptions options)
    {
        options = CompactionOptions.Off;
        var period = TimeSpan.Zero;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var hours) && hours <= HoursMax)
        {
            period = TimeSpan.FromHours(hours);
        }
        else if (!DurationSetting.TryReadWithUnits(text, out period))
        {
            return false;
        }
        options = CompactionOptions.Off with { Period = period };
        return true;
    }
}
