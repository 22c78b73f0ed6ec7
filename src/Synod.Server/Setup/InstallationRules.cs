using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>Why a member's folder must not be installed on a machine. Each text continues "because".</summary>
internal static class InstallationRules
{
    public static string? Refusal(Installation wanted) =>
        OfOtherData(wanted) ?? OfFolder(wanted) ?? OfFounding(wanted) ?? OfProgram(wanted);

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
        var owner = $"{present.GetValueOrDefault(ServeSettings.DataDirectory)} has the member "
            + present.GetValueOrDefault(ServeSettings.Name);
        if (!wanted.IsSameMember(present))
        {
            return $"{owner}, but the folder is for another member or cluster. If that member is no longer needed, "
                + "stop it, and move its data away";
        }
        return wanted.HasData
            ? null
            : $"{owner}, but the folder would start it without its data. Stop it, and move the data to {data} first";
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
                + "with synod setup update --renew"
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

    /// <summary>A running node would load libraries of the new program.</summary>
    private static string? OfProgram(Installation wanted) => wanted is { ReplacesProgram: true, IsRunning: true }
        ? $"the service runs another program, {wanted.InstalledVersion}. To upgrade, use synod setup deploy, or drain "
            + $"and stop the member, and repeat this command. To keep that program, run {Installation.Executable}"
        : null;
}
