using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>Why a member's folder must not be installed on a machine. Each text continues "because".</summary>
internal static class InstallationRules
{
    public static string? Refusal(Installation wanted) =>
        OfWrongFolder(wanted) ?? OfMovedData(wanted) ?? OfFounding(wanted) ?? OfProgram(wanted) ?? OfStop(wanted);

    /// <summary>A deployment checks this for all machines before its first step.</summary>
    public static string? OfWrongFolder(Installation wanted) => OfOtherData(wanted) ?? OfFolder(wanted);

    /// <summary>The remedy stops the member, so a deployment names it only when it is that member's turn.</summary>
    public static string? OfMovedData(Installation wanted)
    {
        if (wanted is not { Present: { } present, HasData: false })
        {
            return null;
        }
        var name = wanted.Settings[ServeSettings.Name];
        var stop = wanted.IsRunning ? $"run synod member drain {name} {wanted.ProfileFlag}, stop it, and " : "";
        return $"the data of {name} is in {present[ServeSettings.DataDirectory]}, where the folder does not look. "
            + $"First {stop}move the data to {wanted.Settings[ServeSettings.DataDirectory]}";
    }

    private static string? OfOtherData(Installation wanted)
    {
        var data = wanted.Settings[ServeSettings.DataDirectory];
        if (wanted.Present is not { } present)
        {
            // The service's user gets the directory, so it must not have the files of other programs.
            var isOwn = data == Installation.DataDirectory
                || data == wanted.InstalledSettings.GetValueOrDefault(ServeSettings.DataDirectory);
            return wanted is { HasData: false, HasOtherFiles: true } && !isOwn
                ? $"the directory {data} is not empty; name a new or empty one"
                : null;
        }
        return wanted.IsSameMember(present)
            ? null
            : $"{present[ServeSettings.DataDirectory]} has the member {present.GetValueOrDefault(ServeSettings.Name)}, "
                + "but the folder is for another member or cluster. If that member is no longer needed, stop it, and "
                + "move its data away";
    }

    private static string? OfFolder(Installation wanted)
    {
        if (wanted.AddressProblem is not null)
        {
            return $"{wanted.Folder} is for {wanted.AddressProblem}. If that address leads here, as through NAT, let "
                + "the member listen on 0.0.0.0, and add --ignore-address";
        }
        if (!wanted.Stamp.DescendsFrom(wanted.InstalledStamp))
        {
            return "the folder lacks changes that were installed from a newer copy, and can have a revoked key. Use "
                + "that copy. If it is lost, bring yours up to date with synod setup recover";
        }
        return wanted.Certificate is { } certificate && wanted.Revoked.Contains(certificate)
            ? $"the certificate of {wanted.Settings[ServeSettings.Name]} in the folder is revoked. Issue a new one "
                + $"with synod setup update --renew {wanted.ProfileFlag}"
            : null;
    }

    private static string? OfFounding(Installation wanted) => wanted switch
    {
        { Founding: [] } => null,
        { HasData: true } => $"{wanted.Settings[ServeSettings.DataDirectory]} has a member already. To keep its data, "
            + $"leave out --{wanted.Founding[0]}",
        { FoundedFrom: not null } => "this machine has founded that cluster before. After the loss of a disk, leave "
            + $"out --{wanted.Founding[0]}. Only to replace the whole cluster, delete {wanted.FoundedFile}",
        { IsRunning: true } => "the service runs. If its cluster has never begun, first run: systemctl stop synod",
        _ => null,
    };

    private static string? OfStop(Installation wanted) => wanted.IsStopped
        ? "synod setup stop has stopped this cluster, and a restored one can serve in its place. If none does, delete "
            + wanted.StoppedFile
        : null;

    /// <summary>A running node would load libraries of the new program.</summary>
    private static string? OfProgram(Installation wanted) => wanted is { ReplacesProgram: true, IsRunning: true }
        ? $"the service runs another program, {wanted.InstalledVersion}. To upgrade, use synod setup deploy, or drain "
            + $"and stop the member, and repeat this command. To keep that program, run {Installation.Executable}"
        : null;
}
