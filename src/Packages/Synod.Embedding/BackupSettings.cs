using Synod.Client.Scheduling;
using Synod.Hosting;
using Synod.Hosting.Upkeep;
using Synod.Node.Backup;

namespace Synod;

/// <summary>Checks and translates the settings of scheduled backups.</summary>
internal static class BackupSettings
{
    /// <summary>Returns null without a folder, because the environments of an application share its schedule.</summary>
    /// <exception cref="NodeStartException">A setting is invalid.</exception>
    public static BackupPlan? PlanOf(SynodNodeOptions options, string dataDirectory)
    {
        if (string.IsNullOrWhiteSpace(options.BackupDirectory) || options.Files is not null)
        {
            return null; // A node in memory belongs to a test, which must not write to the folder of production.
        }
        var folder = Path.GetFullPath(UserPath.Resolve(options.BackupDirectory));
        if (BackupFolder.IsWithin(folder, dataDirectory))
        {
            throw new NodeStartException("BackupDirectory must be outside DataDirectory, which a restore needs empty");
        }
        if (options.BackupKeep < 1)
        {
            throw new NodeStartException("BackupKeep is out of range: keep at least 1 file");
        }
        try
        {
            return new BackupPlan(folder, new Timetable(options.BackupSchedule ?? "", "UTC").After, options.BackupKeep);
        }
        catch (FormatException e)
        {
            throw new NodeStartException($"BackupSchedule: {e.Message}", e);
        }
    }
}
