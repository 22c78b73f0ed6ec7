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
    public const string RuntimeDirectory = "/run/synod";
    public const string ProgramDirectory = "/opt/synod";
    public const string NextProgram = ProgramDirectory + ".new";
    public const string Executable = ProgramDirectory + "/synod";
    public const string PackagedExecutable = "/usr/bin/synod";
    public const string UnitFile = $"{Units}/{UnitName}";
    public const string PathsFile = $"{UnitFile}.d/{PathsName}";
    public const string Link = "/usr/local/bin/synod";
    public const string User = Service;

    private const string Service = "synod";
    private const string Units = "/etc/systemd/system";
    private const string PreviousProgram = ProgramDirectory + ".old";

    /// <summary>Makes a copy in <see cref="NextProgram"/> usable. A build can need a runtime that is missing.</summary>
    public static IReadOnlyList<string[]> ProgramTrial { get; } =
        [["chmod", "-R", "a+rX,go-w", NextProgram], [$"{NextProgram}/synod", "--version"]];

    /// <summary>Whether <see cref="NextProgram"/> takes the place of the installed program.</summary>
    public bool ReplacesProgram { get; init; }

    public bool HasProgram { get; init; }

    /// <summary>Null if the machine has no program that runs.</summary>
    public string? InstalledVersion { get; init; }

    /// <summary>The version of the program that a deployment brings; null until that is known.</summary>
    public string? OfferedVersion { get; init; }

    /// <summary>The format of the data directory; 0 if it is unknown.</summary>
    public int DataFormat { get; init; }

    /// <summary>Names both versions for the plan.</summary>
    public string ProgramChange => $"the program from {InstalledVersion ?? "none"} to "
        + (OfferedVersion is not null && OfferedVersion == InstalledVersion
            ? "another build of it"
            : OfferedVersion ?? "that of --program");

    public bool HasLink { get; init; }

    /// <summary>The member's host and why it is not this machine; otherwise null.</summary>
    public string? AddressProblem { get; init; }

    /// <summary>For the commands in a refusal. A member's machine does not know the operator's folder.</summary>
    public string ProfileFlag { get; init; } = "--profile FOLDER";

    public FolderStamp Stamp { get; init; } = FolderStamp.None;

    public long InstalledStamp { get; init; }

    public string StampFile => FileOfCluster("written");

    /// <summary>The id of the certificate in the folder.</summary>
    public ulong? Certificate { get; init; }

    public IReadOnlyCollection<ulong> Revoked { get; init; } = [];

    /// <summary>The lines of sha256sum for the installed files.</summary>
    public IReadOnlyCollection<string> Digests { get; init; } = [];

    public bool HasUser { get; init; }

    /// <summary>A missing folder for backups. One that exists keeps its owner, as it can be shared.</summary>
    public string? MissingBackups { get; init; }

    /// <summary>A unit in /etc would hide that of the package, and with it all later corrections.</summary>
    public bool HasPackage { get; init; }

    public IReadOnlyDictionary<string, string> InstalledSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>The settings that the machine has now, if their data directory has a member.</summary>
    public IReadOnlyDictionary<string, string>? Present { get; init; }

    /// <summary>The arguments of <c>synod init</c> or <c>synod restore</c>; empty for a member that joins.</summary>
    public IReadOnlyList<string> Founding { get; init; } = [];

    /// <summary>Whether the data directory of the folder's settings has a member.</summary>
    public bool HasData { get; init; }

    /// <summary>Whether that directory has any files.</summary>
    public bool HasOtherFiles { get; init; }

    public bool IsRunning { get; init; }

    /// <summary>The content of <see cref="FoundedFile"/>, or null.</summary>
    public string? FoundedFrom { get; init; }

    /// <summary>Outlasts the data's disk, as does the command that founds in the history of a shell.</summary>
    public string FoundedFile => FileOfCluster("founded");

    /// <summary>The content of <see cref="PreparedFile"/>, or null.</summary>
    public string? PreparedFrom { get; init; }

    /// <summary>Marks a founder that has never started. It has the digest of the backup, or is empty.</summary>
    public string PreparedFile => FileOfCluster("prepared");

    /// <summary>Whether the machine has <see cref="StoppedFile"/>.</summary>
    public bool IsStopped { get; init; }

    /// <summary>The mark of <c>synod setup stop</c>. It holds for every copy of the operator's folder.</summary>
    public string StoppedFile => FileOfCluster("stopped");

    /// <summary>Whether the member can have voted. A prepared founder whose data is gone counts too.</summary>
    public bool HasBegun => this switch
    {
        { IsRunning: true } => true,
        { HasData: true } => PreparedFrom is null,
        _ => FoundedFrom is not null,
    };

    /// <summary>What the operator must know after the commands.</summary>
    public string Outcome => this switch
    {
        { Founding: ["restore", ..] } => "The member is restored, and starts. It can wait for the others, so restore "
            + "all from the same file. Then run synod status. Users, passwords and permissions are those of the "
            + "file, so revoke again what you have revoked since. S3 clients need new access keys.",
        { IsRunning: false } or { Present: null } =>
            "The member is started. journalctl -u synod shows what it waits for.",
        _ when !ChangedSettings(Present).Any() => "The member loads new certificates by itself.",
        _ => "The settings have changed. They take effect with: systemctl restart synod",
    };

    public static string ReadUnit()
    {
        using var reader = new StreamReader(typeof(Installation).Assembly.GetManifestResourceStream(UnitName)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    /// <summary>It leaves out the backups, because their mount can hang. See <see cref="ServicePaths"/>.</summary>
    public static string PathsOf(IReadOnlyDictionary<string, string> settings) =>
        $"[Service]\nReadWritePaths=-{settings[ServeSettings.DataDirectory]}\n";

    public bool HasFile(string path, string? digest) => Digests.Contains($"{digest}  {path}");

    /// <summary>
    /// Whether the machine's settings are those of the same member in the same cluster. Settings without a name are
    /// broken, so the stamp of the cluster decides for them.
    /// </summary>
    public bool IsSameMember(IReadOnlyDictionary<string, string> other) => other.ContainsKey(ServeSettings.Name)
        ? new[] { ServeSettings.Name, ServeSettings.InitialClusterToken }
            .All(key => other.GetValueOrDefault(key) == Settings.GetValueOrDefault(key))
        : InstalledStamp != 0;

    /// <summary>A running member knows the others from its data, so their list needs no restart.</summary>
    public IEnumerable<string> ChangedSettings(IReadOnlyDictionary<string, string> other) =>
        Settings.Keys.Union(other.Keys).Order(StringComparer.Ordinal).Where(key =>
            key != ServeSettings.InitialCluster && Settings.GetValueOrDefault(key) != other.GetValueOrDefault(key));

    /// <exception cref="UserErrorException">The folder does not fit the machine.</exception>
    public List<string[]> Commands()
    {
        if (InstallationRules.Refusal(this) is { } refusal)
        {
            throw new UserErrorException($"nothing was changed, because {refusal}", SynodCommandLine.ExitCodeFailure);
        }
        // A restored member can wait for another one before it reports its start.
        return [.. Preparation(), .. Start(waits: Founding is not ["restore", ..])];
    }

    /// <summary>All but the start.</summary>
    public List<string[]> Preparation()
    {
        List<string[]> commands = [];
        if (ReplacesProgram && HasProgram)
        {
            commands.Add(["rm", "-rf", PreviousProgram]);
            commands.Add(["mv", "-T", ProgramDirectory, PreviousProgram]);
        }
        if (ReplacesProgram)
        {
            commands.Add(["mv", "-T", NextProgram, ProgramDirectory]);
        }
        if (!HasPackage && (ReplacesProgram || !HasLink))
        {
            commands.Add(["ln", "-sf", Executable, Link]);
        }
        if (!HasUser)
        {
            commands.Add(["useradd", "--system", "--user-group", "--home-dir", DataDirectory, User]);
        }
        var data = Settings[ServeSettings.DataDirectory];
        commands.Add(["install", "-d", "-o", User, "-g", User, "-m", "0700", data]);
        if (MissingBackups is not null)
        {
            commands.Add(["install", "-d", "-o", User, "-g", User, "-m", "0700", MissingBackups]);
        }
        commands.AddRange(Refresh(withSettings: true));
        if (!HasPackage)
        {
            commands.Add(["install", "-D", "-m", "0644", $"{Folder}/{UnitName}", UnitFile]);
        }
        commands.Add(["install", "-D", "-m", "0644", $"{Folder}/{PathsName}", PathsFile]);
        if (Founding.Count > 0)
        {
            // The service's user may be unable to read the backup.
            commands.Add([HasPackage ? PackagedExecutable : Executable, .. Founding, "--config-file", SettingsFile]);
            commands.Add(["touch", FoundedFile]);
        }
        if (!IsRunning)
        {
            // Also after an interrupted founding, and for a disk from another machine.
            commands.Add(["chown", "-R", $"{User}:{User}", data + "/"]);
        }
        return commands;
    }

    /// <summary>The files that a running member can take.</summary>
    public List<string[]> Refresh(bool withSettings)
    {
        List<string[]> commands =
        [
            ["install", "-D", "-m", "0644", $"{Folder}/{FolderStamp.Name}", StampFile],
            [
                "install", "-D", "-o", User, "-m", "0600", "-t", CertificatesDirectory,
                .. MemberFiles.CertificateNamesOf(Settings[ServeSettings.Name])
                    .Select(file => $"{Folder}/certs/{file}"),
            ],
        ];
        if (withSettings)
        {
            commands.Add(["install", "-g", User, "-m", "0640", $"{Folder}/{SettingsName}", SettingsFile]);
        }
        return commands;
    }

    public List<string[]> Start(bool waits)
    {
        List<string[]> commands = PreparedFrom is null ? [] : [["mv", "-f", PreparedFile, FoundedFile]];
        commands.Add(["systemctl", "daemon-reload"]);
        commands.Add(["systemctl", "enable", UnitName]);
        commands.Add(waits ? ["systemctl", "start", UnitName] : ["systemctl", "start", "--no-block", UnitName]);
        return commands;
    }

    private string FileOfCluster(string kind) =>
        $"/etc/synod/{kind}-{Settings.GetValueOrDefault(ServeSettings.InitialClusterToken)}";
}
