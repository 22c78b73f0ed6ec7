using System.Globalization;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>Finds out what a machine has. It changes nothing.</summary>
/// <param name="machine">Its name in errors.</param>
/// <param name="run">Runs a line in the machine's shell, and returns its output.</param>
internal sealed class MachineSurvey(string machine, Func<string, Task<string>> run)
{
    /// <summary>The file of revocations is the longest, with 70 KB.</summary>
    private const int TextBytesMax = 1 << 18;

    /// <summary>Null if the file is missing.</summary>
    public async Task<string?> ReadAsync(string file) =>
        await HasAsync(file).ConfigureAwait(false)
            ? await run(ShellWord.Line("head", "-c", $"{TextBytesMax}", "--", file)).ConfigureAwait(false)
            : null;

    /// <summary>Empty if the machine has none.</summary>
    public async Task<Dictionary<string, string>> ReadSettingsAsync() =>
        await ReadAsync(Installation.SettingsFile).ConfigureAwait(false) is { } text
            ? UserFiles.ParseSettings(text, $"{Installation.SettingsFile} of {machine}")
            : [];

    public Task<bool> IsRunningAsync() => HasAsync(Installation.RuntimeDirectory);

    /// <summary>Returns the installation with the facts of the machine.</summary>
    public async Task<Installation> CompleteAsync(Installation wanted)
    {
        var data = wanted.Settings[ServeSettings.DataDirectory];
        var backups = wanted.Settings.GetValueOrDefault(BackupSettings.Folder);
        var stamp = FolderStamp.Parse(await ReadAsync(wanted.StampFile).ConfigureAwait(false));
        var present = await ReadPresentAsync(isOfThisCluster: stamp != 0).ConfigureAwait(false);
        var hasMember = present.TryGetValue(ServeSettings.DataDirectory, out var presentData)
            && await HasMemberAsync(presentData).ConfigureAwait(false);
        var hasPackage = await HasAsync($"/lib/systemd/system/{Installation.UnitName}").ConfigureAwait(false);
        var executable = hasPackage ? Installation.PackagedExecutable : Installation.Executable;
        var entries = await LinesAsync(ShellWord.Line("ls", "-A", "--", data)).ConfigureAwait(false);
        return wanted with
        {
            InstalledSettings = present,
            Present = hasMember ? present : null,
            HasData = entries.Intersect(DamagedFiles.IdentityNames).Any(),
            HasOtherFiles = entries.Except(NewDirectory.HarmlessNames).Any(),
            HasPackage = hasPackage,
            HasProgram = await HasAsync(executable).ConfigureAwait(false),
            InstalledVersion = (await LinesAsync($"{executable} --version").ConfigureAwait(false)).FirstOrDefault(),
            DataFormat = await ReadFormatAsync(hasMember ? presentData! : data).ConfigureAwait(false),
            HasLink = await HasAsync(Installation.Link).ConfigureAwait(false),
            HasUser = await LinesAsync($"getent passwd {Installation.User}").ConfigureAwait(false) is not [],
            MissingBackups = backups is null || await MayExistAsync(backups).ConfigureAwait(false) ? null : backups,
            IsRunning = await IsRunningAsync().ConfigureAwait(false),
            FoundedFrom = await ReadAsync(wanted.FoundedFile).ConfigureAwait(false),
            PreparedFrom = await ReadAsync(wanted.PreparedFile).ConfigureAwait(false),
            IsStopped = await HasAsync(wanted.StoppedFile).ConfigureAwait(false),
            InstalledStamp = stamp,
            Revoked = await ReadRevokedAsync(data).ConfigureAwait(false),
            Digests = await ReadDigestsAsync().ConfigureAwait(false),
        };
    }

    private async Task<Dictionary<string, string>> ReadPresentAsync(bool isOfThisCluster)
    {
        try
        {
            return await ReadSettingsAsync().ConfigureAwait(false);
        }
        catch (UserErrorException) when (isOfThisCluster)
        {
            return []; // Every setting then differs, so the plan names them, and the file is replaced.
        }
    }

    private async Task<bool> HasAsync(string path) =>
        await LinesAsync($"test -e {ShellWord.ForSh(path)} && echo yes").ConfigureAwait(false) is not [];

    /// <summary>A share that does not answer counts as present, because a command on it would hang.</summary>
    private async Task<bool> MayExistAsync(string folder) => await LinesAsync(
        $"timeout -s KILL 5 test -e {ShellWord.ForSh(folder)} >/dev/null; echo $?").ConfigureAwait(false) is not ["1"];

    private async Task<bool> HasMemberAsync(string directory) =>
        (await LinesAsync(ShellWord.Line("ls", "-A", "--", directory)).ConfigureAwait(false))
            .Intersect(DamagedFiles.IdentityNames).Any();

    /// <summary>The first line of the identity ends with the format.</summary>
    private async Task<int> ReadFormatAsync(string data) =>
        await LinesAsync($"head -n 1 {ShellWord.ForSh($"{data}/identity")}").ConfigureAwait(false) is [var line]
        && int.TryParse(line.Split(' ')[^1], CultureInfo.InvariantCulture, out var format)
            ? format
            : 0;

    /// <summary>The node skips a damaged line too.</summary>
    private async Task<HashSet<ulong>> ReadRevokedAsync(string data) =>
    [
        .. (await ReadAsync($"{data}/revoked").ConfigureAwait(false) ?? "").Split('\n')
            .Select(static line =>
                ulong.TryParse(line, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id) ? id : 0)
            .Where(static id => id != 0),
    ];

    private async Task<HashSet<string>> ReadDigestsAsync() =>
    [
        .. await LinesAsync(
            $"sha256sum {Installation.ProgramDirectory}/* {Installation.CertificatesDirectory}/* "
            + $"{Installation.UnitFile} {Installation.PathsFile}").ConfigureAwait(false),
    ];

    /// <summary>For a command that fails when the machine lacks what it asks for.</summary>
    private async Task<string[]> LinesAsync(string line) =>
        (await run($"{{ {line}; }} 2>/dev/null || true").ConfigureAwait(false))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
