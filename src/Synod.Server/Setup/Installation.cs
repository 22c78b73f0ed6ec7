using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>The commands that turn a member's folder into a service. All but the founding can be repeated.</summary>
/// <param name="Folder">The folder of the member.</param>
/// <param name="Settings">The settings in it.</param>
internal sealed record Installation(string Folder, IReadOnlyDictionary<string, string> Settings)
{
    public const string SettingsName = Service + ".yaml";
    public const string UnitName = Service + ".service";
    public const string PathsName = "paths.conf";
    public const string SettingsFile = "/etc/synod/" + SettingsName;
    public const string CertificatesDirectory = "/etc/synod/certs";
    public const string DataDirectory = "/var/lib/synod";
    public const string BackupDirectory = "/var/backups/synod";
    public const string Executable = "/opt/synod/synod";
    public const string Link = "/usr/local/bin/synod";
    public const string User = Service;

    private const string Service = "synod";
    private const string Units = "/etc/systemd/system";

    /// <summary>The files of the running program, if the machine has none installed.</summary>
    public IReadOnlyList<string>? Program { get; init; }

    public bool HasLink { get; init; }

    /// <summary>The member's host and why it is not this machine; otherwise null.</summary>
    public string? AddressProblem { get; init; }

    /// <summary>The <see cref="FolderStamp"/> of the folder.</summary>
    public long Stamp { get; init; }

    public long InstalledStamp { get; init; }

    public string StampFile => $"/etc/synod/written-{Settings.GetValueOrDefault(ServeSettings.InitialClusterToken)}";

    public bool HasUser { get; init; }

    /// <summary>A missing folder for backups. One that exists keeps its owner, as it can be shared.</summary>
    public string? MissingBackups { get; init; }

    /// <summary>A unit in /etc would hide that of the package, and with it all later corrections.</summary>
    public bool HasPackage { get; init; }

    /// <summary>The settings that the machine has now, if their data directory has a member.</summary>
    public IReadOnlyDictionary<string, string>? Present { get; init; }

    /// <summary>The arguments of <c>synod init</c> or <c>synod restore</c>; empty for a member that joins.</summary>
    public IReadOnlyList<string> Founding { get; init; } = [];

    /// <summary>Whether the data directory of the folder's settings has a member.</summary>
    public bool HasData { get; init; }

    public bool IsRunning { get; init; }

    /// <summary>Whether <see cref="FoundedFile"/> exists.</summary>
    public bool HasFounded { get; init; }

    /// <summary>Outlasts the data's disk, as does the command that founds in the history of a shell.</summary>
    public string FoundedFile => $"/etc/synod/founded-{Settings.GetValueOrDefault(ServeSettings.InitialClusterToken)}";

    /// <summary>What the operator must know after the commands.</summary>
    public string Outcome => this switch
    {
        { Founding: ["restore", ..] } => "The member is restored, and starts. It can wait for the others, so restore "
            + "all from the same file. Then run synod status. Users, passwords, permissions and S3 access keys are "
            + "those of the file, so revoke again what you have revoked since.",
        { IsRunning: false } or { Present: null } =>
            "The member is started. journalctl -u synod shows what it waits for.",
        _ when Decisive(Present).SetEquals(Decisive(Settings)) => "The member loads new certificates by itself.",
        _ => "The settings have changed. They take effect with: systemctl restart synod",
    };

    public static string ReadUnit()
    {
        using var reader = new StreamReader(typeof(Installation).Assembly.GetManifestResourceStream(UnitName)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    /// <summary>The directories in which the service writes. Its unit makes all others read-only.</summary>
    public static IEnumerable<string> WrittenPaths(IReadOnlyDictionary<string, string> settings) =>
        new[] { ServeSettings.DataDirectory, BackupSettings.Folder }.Select(settings.GetValueOrDefault).OfType<string>();

    /// <summary>With the dash, a folder that is not mounted does not prevent the start.</summary>
    public static string PathsOf(IReadOnlyDictionary<string, string> settings) =>
        "[Service]\n" + string.Concat(WrittenPaths(settings).Select(static path => $"ReadWritePaths=-{path}\n"));

    /// <exception cref="UserErrorException">The machine has another member, or is founded already.</exception>
    public List<string[]> Commands()
    {
        RequireSameMember();
        RequireFittingFolder();
        RequireFirstFounding();
        List<string[]> commands = [];
        if (Program is not null)
        {
            // A repeated installation would take an interrupted copy for the program.
            commands.Add(["mkdir", "-p", "/opt/synod.new"]);
            commands.Add(["cp", "-RH", .. Program, "/opt/synod.new"]);
            commands.Add(["chmod", "-R", "a+rX,go-w", "/opt/synod.new"]);
            commands.Add(["/opt/synod.new/synod", "--version"]); // A build can need a runtime that is missing.
            commands.Add(["mv", "-T", "/opt/synod.new", "/opt/synod"]);
        }
        if (!HasPackage && (Program is not null || !HasLink))
        {
            commands.Add(["ln", "-sf", Executable, Link]);
        }
        if (!HasUser)
        {
            commands.Add(["useradd", "--system", "--user-group", "--home-dir", DataDirectory, User]);
        }
        var name = Settings[ServeSettings.Name];
        var data = Settings[ServeSettings.DataDirectory];
        string[] certificates = ["ca.crt", "ca.crl", $"{name}.crt", $"{name}.key"];
        commands.Add(["install", "-d", "-o", User, "-g", User, "-m", "0700", data]);
        if (MissingBackups is not null)
        {
            commands.Add(["install", "-d", "-o", User, "-g", User, "-m", "0700", MissingBackups]);
        }
        commands.Add(["install", "-D", "-m", "0644", $"{Folder}/{FolderStamp.Name}", StampFile]);
        commands.Add(
        [
            "install", "-D", "-o", User, "-m", "0600", "-t", CertificatesDirectory,
            .. certificates.Select(file => $"{Folder}/certs/{file}"),
        ]);
        commands.Add(["install", "-g", User, "-m", "0640", $"{Folder}/{SettingsName}", SettingsFile]);
        if (!HasPackage)
        {
            commands.Add(["install", "-D", "-m", "0644", "-t", Units, $"{Folder}/{UnitName}"]);
        }
        commands.Add(["install", "-D", "-m", "0644", "-t", $"{Units}/{UnitName}.d", $"{Folder}/{PathsName}"]);
        if (Founding.Count > 0)
        {
            // The service's user may be unable to read the backup.
            commands.Add([HasPackage ? "/usr/bin/synod" : Executable, .. Founding, "--config-file", SettingsFile]);
            commands.Add(["touch", FoundedFile]);
        }
        if (!IsRunning)
        {
            // Also after an interrupted founding, and for a disk from another machine.
            commands.Add(["chown", "-R", $"{User}:{User}", data + "/"]);
        }
        commands.Add(["systemctl", "daemon-reload"]);
        commands.Add(["systemctl", "enable", UnitName]);
        // A restored member can wait for another one before it reports its start.
        string[] start = Founding is ["restore", ..] ? ["start", "--no-block"] : ["start"];
        commands.Add(["systemctl", .. start, UnitName]);
        return commands;
    }

    /// <summary>A running member knows the others from its data, so their list needs no restart.</summary>
    private static HashSet<(string, string)> Decisive(IReadOnlyDictionary<string, string> settings) =>
        [.. from each in settings where each.Key != ServeSettings.InitialCluster select (each.Key, each.Value)];

    private void RequireFittingFolder()
    {
        if (AddressProblem is not null)
        {
            throw new UserErrorException(
                $"nothing was changed, because {Folder} is for {AddressProblem}. If that address leads here, as "
                + "through NAT, let the member listen on 0.0.0.0, and add --ignore-address",
                SynodCommandLine.ExitCodeFailure);
        }
        if (Stamp < InstalledStamp)
        {
            throw new UserErrorException(
                $"nothing was changed, because {Folder} is older than the installed folder, and can have a revoked "
                + "key. Run synod setup update on your own machine, and copy the folder again",
                SynodCommandLine.ExitCodeFailure);
        }
    }

    private void RequireSameMember()
    {
        if (Present is null)
        {
            return;
        }
        var owner = $"{Present.GetValueOrDefault(ServeSettings.DataDirectory)} has the member "
            + Present.GetValueOrDefault(ServeSettings.Name);
        string[] identity = [ServeSettings.Name, ServeSettings.InitialClusterToken];
        if (identity.Any(key => Present.GetValueOrDefault(key) != Settings.GetValueOrDefault(key)))
        {
            throw new UserErrorException(
                $"{owner}, but {Folder} is for another member or cluster. Nothing was changed. If that member is no "
                + "longer needed, stop it, and move its data away",
                SynodCommandLine.ExitCodeFailure);
        }
        if (!HasData)
        {
            throw new UserErrorException(
                $"{owner}, but {Folder} would start it without its data. Nothing was changed. Stop it, and move the "
                + $"data to {Settings[ServeSettings.DataDirectory]} first",
                SynodCommandLine.ExitCodeFailure);
        }
    }

    private void RequireFirstFounding()
    {
        var refusal = this switch
        {
            { Founding: [] } => null,
            { HasData: true } => $"{Settings[ServeSettings.DataDirectory]} has a member already. To keep its data, "
                + $"leave out --{Founding[0]}",
            { HasFounded: true } => "this machine has founded that cluster before. After the loss of a disk, leave "
                + $"out --{Founding[0]}. Only to replace the whole cluster, delete {FoundedFile}",
            { IsRunning: true } => "the service runs. If its cluster has never begun, first run: systemctl stop synod",
            _ => null,
        };
        if (refusal is not null)
        {
            throw new UserErrorException($"nothing was changed, because {refusal}", SynodCommandLine.ExitCodeFailure);
        }
    }
}
