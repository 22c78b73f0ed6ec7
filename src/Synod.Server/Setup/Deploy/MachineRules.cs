using Synod.Server.Serving;
using Synod.Storage.Identity;

namespace Synod.Server.Setup.Deploy;

/// <summary>Why the options of a deployment do not fit its machines.</summary>
internal static class MachineRules
{
    /// <param name="machine">The machine that would get the program.</param>
    /// <param name="all">The machines of all members.</param>
    /// <param name="options">The options.</param>
    public static string? OfProgram(Installation machine, IEnumerable<Installation> all, DeploymentOptions options)
    {
        if (!machine.HasProgram && options.Program is null)
        {
            return "it has no program, and this one is not for Linux. Name the unpacked archive for Linux in --program";
        }
        var (installed, offered) = (machine.InstalledVersion, machine.OfferedVersion);
        return (machine.ReplacesProgram ? ProgramFolder.Compare(installed, offered) : null) switch
        {
            > 0 when !HasWayBack([.. all.Where(static each => each is { HasData: true, HasBegun: true })], offered) =>
                $"it has the newer program {installed}, and the way back to {offered} has ended. Deploy with the "
                + "newer one, or restore a backup from before the upgrade",
            > 0 when !options.AllowsDowngrade =>
                $"it has the newer program {installed}. Deploy with that one. To go back to {offered}, name its "
                + "folder in --program",
            0 when !options.AllowsDowngrade =>
                $"it has another build of the same version, {installed}, which can be newer. Deploy with that one, or "
                + "name the folder of yours in --program",
            _ => null,
        };
    }

    /// <summary>All founders need the same origin, and a backup must not be ignored.</summary>
    /// <param name="machines">The machines of the members.</param>
    /// <param name="founds">Whether the deployment founds the cluster.</param>
    /// <param name="founding">What the folder was written for.</param>
    /// <param name="options">The options.</param>
    public static string? OfOrigin(
        IReadOnlyList<Installation> machines, bool founds, FoundingKind? founding, DeploymentOptions options)
    {
        if (!founds)
        {
            var isRepeated = machines.Any(each => (each.PreparedFrom ?? each.FoundedFrom) == options.Origin);
            return options.Backup is null || isRepeated
                ? null
                : "this cluster was founded before, so it takes no backup. For a restore, write a new folder with "
                    + "synod setup new --from";
        }
        if (founding == FoundingKind.Restore && options.Backup is null)
        {
            return "this folder was written for a restore; name the backup in --restore";
        }
        return machines.Where(static each => each.HasData).Select(each => each switch
        {
            { FoundedFrom: null } => $"the founding of {each.Settings[ServeSettings.Name]} was cut short. Empty its "
                + each.Settings[ServeSettings.DataDirectory],
            // Its data directory has the earlier list, so it would not find the other founders.
            _ when each.InstalledSettings.GetValueOrDefault(ServeSettings.InitialCluster)
                != each.Settings.GetValueOrDefault(ServeSettings.InitialCluster) =>
                $"{each.Settings[ServeSettings.Name]} was prepared with other founders. Empty its "
                + $"{each.Settings[ServeSettings.DataDirectory]}, and delete its {each.FoundedFile}",
            _ when each.PreparedFrom != options.Origin =>
                $"{each.Settings[ServeSettings.Name]} was prepared with another --restore; repeat that command",
            _ => null,
        }).OfType<string>().FirstOrDefault();
    }

    /// <summary>No new format begins while a member runs the older version, or before all have restarted.</summary>
    private static bool HasWayBack(List<Installation> members, string? version) =>
        members.Exists(each => each.IsRunning && ProgramFolder.Compare(each.InstalledVersion, version) <= 0)
        || members.TrueForAll(static each => each.DataFormat < DirectoryText.GateFormat);
}
