using Synod.Server.Serving;

namespace Synod.Server.Setup.Deploy;

/// <summary>Why the options of a deployment do not fit its machines.</summary>
internal static class MachineRules
{
    public static string? OfProgram(Installation machine, DeploymentOptions options) => machine switch
    {
        { HasProgram: false } when options.Program is null =>
            "it has no program, and this one is not for Linux. Name the unpacked archive for Linux in --program",
        { ReplacesProgram: true } when !options.AllowsDowngrade && ProgramFolder.IsNewer(machine.InstalledVersion) =>
            $"it has the newer program {machine.InstalledVersion}. Deploy with that one. To go back, name the older "
            + "one in --program",
        _ => null,
    };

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
            _ when each.PreparedFrom != options.Origin =>
                $"{each.Settings[ServeSettings.Name]} was prepared with another --restore; repeat that command",
            _ => null,
        }).OfType<string>().FirstOrDefault();
    }
}
