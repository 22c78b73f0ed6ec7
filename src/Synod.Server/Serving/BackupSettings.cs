using System.Globalization;
using Synod.Client.Scheduling;
using Synod.Hosting;
using Synod.Hosting.Upkeep;
using Synod.Node.Backup;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Serving;

/// <summary>The settings of scheduled backups.</summary>
internal static class BackupSettings
{
    public const string Folder = "backup-dir";
    public const string Schedule = "backup-schedule";
    public const string Keep = "backup-keep";

    public static readonly IReadOnlyList<ServeSetting> All =
    [
        new(Folder, "DIR", "The folder for scheduled backups. Members and clusters can share it. [default: none]"),
        new(Schedule, "CRON",
            $"With backup-dir: when a backup is due, in UTC. [default: {BackupPlan.ScheduleDefault}]"),
        new(Keep, "N", $"With backup-dir: how many backups of this cluster stay. [default: {BackupPlan.KeepDefault}]"),
    ];

    /// <summary>Adds the settings to those of a node.</summary>
    public static NodeHostOptions AddTo(NodeHostOptions node, ISettingReader reader)
    {
        if (reader.ReadText(Folder) is not { Length: > 0 } folder)
        {
            // The operator would otherwise rely on backups that are never written.
            foreach (var setting in All.Where(setting => reader.ReadText(setting.Name) is { Length: > 0 }))
            {
                reader.Refuse(setting.Name, $"it needs --{Folder}");
            }
            return node;
        }
        if (node.DataDirectory.Length > 0 && BackupFolder.IsWithin(folder, node.DataDirectory))
        {
            reader.Refuse(Folder, "it must be outside the data directory, which a restore needs empty");
        }
        var keep = ReadKeep(reader);
        try
        {
            var timetable = new Timetable(reader.ReadText(Schedule) ?? BackupPlan.ScheduleDefault, "UTC");
            return node with { Backups = new BackupPlan(Path.GetFullPath(folder), timetable.After, keep) };
        }
        catch (FormatException e)
        {
            reader.Refuse(Schedule, e.Message);
            return node;
        }
    }

    private static int ReadKeep(ISettingReader reader)
    {
        if (reader.ReadText(Keep) is not { } text)
        {
            return BackupPlan.KeepDefault;
        }
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var keep) || keep < 1)
        {
            reader.Refuse(Keep, $"\"{text}\" is not a whole number of files, at least 1");
        }
        return keep;
    }
}
