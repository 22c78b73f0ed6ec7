using System.Text;
using Synod.Server.Serving;

namespace Synod.Server.Setup.Deploy;

/// <summary>Compares a machine with its member's files, and runs an <see cref="Installation"/> there.</summary>
/// <param name="shell">The machine.</param>
/// <param name="program">The program that it should have; null to keep the installed one.</param>
/// <param name="profileFlag">See <see cref="ClusterFolder.ProfileFlag"/>.</param>
internal sealed class MemberMachine(RemoteShell shell, ProgramFolder? program, string profileFlag)
{
    /// <summary>In memory, because it has the member's key.</summary>
    private const string Folder = "/run/synod-deploy";
    private const string BackupFolder = "/var/lib/synod-restore";
    private const string Unit = Installation.UnitName;
    private const int LogLines = 5;

    private readonly MachineSurvey _survey = new(shell.Host, shell.RunAsync);
    private MemberFiles _files = null!;
    private bool _isSurveyed;
    private bool _hasNextProgram;
    private string? _offeredVersion;
    private bool _wasRepaired;

    /// <summary>The result of the last <see cref="LookAsync"/>.</summary>
    public Installation Facts { get; private set; } = null!;

    /// <summary>Whether this deployment has started the service.</summary>
    public bool WasStarted { get; private set; }

    /// <summary>Whether the installed service is that of this member.</summary>
    public bool IsOwn => Facts.IsSameMember(Facts.InstalledSettings);

    public bool NeedsUpload => Facts.ReplacesProgram && !_hasNextProgram;

    /// <summary>Only the service changes by itself, because this deployment has the machine's lock.</summary>
    public async Task<MachineState> LookAsync(MemberFiles files, FolderStamp stamp)
    {
        var isRunning = await _survey.IsRunningAsync().ConfigureAwait(false);
        if (!_isSurveyed || isRunning != Facts.IsRunning || Facts.ChangedSettings(files.Settings).Any())
        {
            Facts = await _survey.CompleteAsync(new Installation(Folder, files.Settings)).ConfigureAwait(false);
            _isSurveyed = true;
        }
        if (_files is null && program is not null)
        {
            _offeredVersion = await program.ReadVersionAsync().ConfigureAwait(false);
        }
        _files = files;
        Facts = Facts with
        {
            Settings = files.Settings,
            Stamp = stamp,
            OfferedVersion = _offeredVersion,
            ProfileFlag = profileFlag,
            Certificate = files.CertificateId,
            ReplacesProgram = !Facts.HasPackage && program?.IsInstalledOn(Facts) == false,
        };
        var name = files.Settings[ServeSettings.Name];
        var obstacle = InstallationRules.OfMovedData(Facts);
        return new MachineState(name)
        {
            IsRunning = Facts.IsRunning,
            HasData = Facts.HasData || obstacle is not null,
            HasBegun = Facts.HasBegun || obstacle is not null,
            Obstacle = obstacle,
            NeedsUpgrade = Facts.ReplacesProgram && ProgramFolder.Compare(Facts.InstalledVersion, _offeredVersion) < 0,
            WasRepaired = _wasRepaired,
            ProgramChange = Facts is { ReplacesProgram: true, HasProgram: true } ? Facts.ProgramChange : "",
            Changes = [.. Changes()],
            HasOldCertificates = MemberFiles.CertificateNamesOf(name).Any(file =>
                !Facts.HasFile($"{Installation.CertificatesDirectory}/{file}", files.DigestOf($"certs/{file}"))),
            HasOldMemberList = files.Settings[ServeSettings.InitialCluster]
                != Facts.InstalledSettings.GetValueOrDefault(ServeSettings.InitialCluster),
        };
    }

    /// <summary>Copies and tries the program, beside the one that runs.</summary>
    public async Task UploadAsync()
    {
        await shell.RunAsync([["rm", "-rf", Installation.NextProgram]]).ConfigureAwait(false);
        foreach (var file in program!.Files())
        {
            await UploadAsync(file, $"{Installation.NextProgram}/{Path.GetFileName(file)}").ConfigureAwait(false);
        }
        var printed = await shell
            .RunAsync([["chmod", "+x", $"{Installation.NextProgram}/synod"], .. Installation.ProgramTrial])
            .ConfigureAwait(false);
        _offeredVersion ??= printed.Split('\n')[^1];
        _hasNextProgram = true;
    }

    /// <param name="backup">The operator's file; null for an empty cluster.</param>
    /// <param name="origin">The digest of that file, or nothing.</param>
    public async Task PrepareAsync(string? backup, string origin)
    {
        const string Copy = $"{BackupFolder}/backup";
        if (backup is not null)
        {
            await UploadAsync(backup, Copy).ConfigureAwait(false);
        }
        await WriteAsync("origin", Encoding.ASCII.GetBytes(origin)).ConfigureAwait(false);
        await InstallAsync(
        [
            ["install", "-D", "-m", "0644", $"{Folder}/origin", Facts.PreparedFile],
            .. (Facts with { Founding = backup is null ? ["init"] : ["restore", Copy] }).Preparation(),
            ["rm", "-rf", BackupFolder],
        ]).ConfigureAwait(false);
    }

    public Task RefreshAsync() =>
        InstallAsync(Facts.Refresh(withSettings: !Facts.ChangedSettings(Facts.InstalledSettings).Any()));

    /// <summary>If the member runs with other settings, the check reports that its restart is due.</summary>
    public Task RepairAsync()
    {
        _wasRepaired = true;
        return InstallAsync(Facts.Refresh(withSettings: true));
    }

    /// <summary>
    /// New settings and a new program are installed only while the service is stopped. So a running member always has
    /// what its files say, and a mistake in them reaches only one machine.
    /// </summary>
    public Task RestartAsync()
    {
        // A service between two failed starts does not run, but must not start during the installation.
        const string Stop = $"! systemctl -q cat {Unit} >/dev/null 2>&1 || systemctl stop {Unit}";
        const string AwaitProcess = $"for i in $(seq 300); do [ -d {Installation.RuntimeDirectory} ] && break; "
            + $"systemctl -q is-failed {Unit} && break; sleep 0.1; done; true";
        WasStarted = true;
        return InstallAsync(
            [["sh", "-c", Stop], .. Facts.Preparation(), .. Facts.Start(waits: false), ["sh", "-c", AwaitProcess]]);
    }

    /// <summary>Leaves a machine alone that has got another member since.</summary>
    public async Task DisableAsync()
    {
        // A removed member has ended with the exit code 2, which systemd shows as a failure.
        const string Reset = $"! systemctl -q is-failed {Unit} || systemctl reset-failed {Unit}";
        if (IsOwn)
        {
            _isSurveyed = false;
            await shell.RunAsync([["systemctl", "disable", "--now", Unit], ["sh", "-c", Reset]]).ConfigureAwait(false);
        }
    }

    public async Task MarkStoppedAsync()
    {
        if (IsOwn)
        {
            _isSurveyed = false;
            await shell.RunAsync([["touch", Facts.StoppedFile], ["sync", "-f", "/etc"]]).ConfigureAwait(false);
        }
    }

    public Task EndStopAsync()
    {
        _isSurveyed = false;
        return shell.RunAsync([["rm", "-f", Facts.StoppedFile]]);
    }

    /// <summary>The members in the installed settings, each as <c>NAME=URL</c>.</summary>
    public string[] ListedMembers() =>
        IsOwn ? ClusterPlan.Split(Facts.InstalledSettings.GetValueOrDefault(ServeSettings.InitialCluster, "")) : [];

    public Task<string> ReadLogAsync() =>
        shell.RunAsync($"journalctl -q -o cat -n {LogLines} _SYSTEMD_UNIT={Unit} || true");

    private IEnumerable<string> Changes()
    {
        if (Facts.ReplacesProgram)
        {
            yield return Facts.ProgramChange;
        }
        foreach (var setting in Facts.ChangedSettings(Facts.InstalledSettings))
        {
            yield return setting;
        }
        if (!Facts.HasFile(Installation.PathsFile, _files.DigestOf(Installation.PathsName))
            || !(Facts.HasPackage || Facts.HasFile(Installation.UnitFile, _files.DigestOf(Installation.UnitName))))
        {
            yield return "the unit";
        }
    }

    private async Task InstallAsync(List<string[]> commands)
    {
        foreach (var (path, content) in _files.Contents)
        {
            await WriteAsync(path, content).ConfigureAwait(false);
        }
        await WriteAsync(FolderStamp.Name, Encoding.ASCII.GetBytes($"{Facts.Stamp.Own}")).ConfigureAwait(false);
        _isSurveyed = false;
        await shell.RunAsync([.. commands, ["rm", "-rf", Folder], ["sync", "-f", "/etc", "/opt"]])
            .ConfigureAwait(false);
    }

    private async Task WriteAsync(string name, byte[] content)
    {
        using var stream = new MemoryStream(content);
        await shell.WriteAsync($"{Folder}/{name}", stream).ConfigureAwait(false);
    }

    private async Task UploadAsync(string file, string target)
    {
        using var stream = File.OpenRead(file);
        await shell.WriteAsync(target, stream).ConfigureAwait(false);
    }
}
