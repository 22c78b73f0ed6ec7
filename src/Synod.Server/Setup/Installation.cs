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
    public const string User = Service;

    private const string Service = "synod";
    private const string Units = "/etc/systemd/system";

    /// <summary>The folder of the running program, if the machine has none installed.</summary>
    public string? Program { get; init; }

    public bool HasUser { get; init; }

    /// <summary>A missing folder for backups. One that exists keeps its owner, as it can be shared.</summary>
    public string? MissingBackups { get; init; }

    /// <summary>A unit in /etc would hide that of the package, and with it all later corrections.</summary>
    public bool HasPackage { get; init; }

    /// <summary>The settings that the machine has now, if their data directory has a member.</summary>
    public IReadOnlyDictionary<string, string>? Present { get; init; }

    /// <summary>The arguments of <c>synod init</c> or <c>synod restore</c>; empty for a member that joins.</summary>
    public IReadOnlyList<string> Founding { get; init; } = [];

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
        List<string[]> commands = [];
        if (Program is not null)
        {
            commands.Add(["cp", "-RT", Program, "/opt/synod"]);
            commands.Add(["chmod", "-R", "a+rX,go-w", "/opt/synod"]);
            commands.Add(["ln", "-sf", Executable, "/usr/local/bin/synod"]);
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
            commands.Add(["chown", "-R", $"{User}:{User}", data + "/"]);
        }
        commands.Add(["systemctl", "daemon-reload"]);
        commands.Add(["systemctl", "enable", UnitName]);
        commands.Add(["systemctl", "start", UnitName]);
        return commands;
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
        if (Founding.Count > 0)
        {
            throw new UserErrorException(
                $"{owner} already. Nothing was changed. To keep its data, leave out --{Founding[0]}",
                SynodCommandLine.ExitCodeFailure);
        }
    }
}
