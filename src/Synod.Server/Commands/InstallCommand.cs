using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Synod.Hosting;
using Synod.Hosting.Machines;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Server.Setup;

namespace Synod.Server.Commands;

/// <summary><c>synod setup install</c>: looks at the machine, and runs an <see cref="Installation"/>.</summary>
internal static class InstallCommand
{
    public static Command Build()
    {
        var folder = new Argument<string>("folder") { Description = "The copied folder of this machine's member." };
        var init = new Option<bool>("--init") { Description = "Found a new cluster. Without it, the member joins." };
        var restore = new Option<string>("--restore") { Description = "Found it from this backup.", HelpName = "file" };
        var isDry = new Option<bool>("--dry-run") { Description = "Only print the steps." };
        var anywhere = new Option<bool>("--ignore-address")
        {
            Description = "Install it although the member's address is not this machine's, as behind NAT.",
        };
        var command = new Command("install", "Install a member's folder as a service of systemd, and start it.")
        {
            folder, init, restore, isDry, anywhere,
        };
        command.SetAction(parsed =>
        {
            string[] founding = (parsed.GetValue(init), parsed.GetValue(restore)) switch
            {
                (true, not null) => throw new UserErrorException(["choose either --init or --restore"]),
                (true, _) => ["init"],
                (_, { } file) => ["restore", UserPath.Resolve(file)],
                _ => [],
            };
            var runs = !parsed.GetValue(isDry);
            if (runs && !(Environment.IsPrivilegedProcess && Directory.Exists("/run/systemd/system")))
            {
                throw new UserErrorException(["this needs root and systemd; --dry-run shows its steps"]);
            }
            var installation = UserFiles.Use(
                () => Survey(parsed.GetRequiredValue(folder), founding, parsed.GetValue(anywhere)));
            var output = parsed.InvocationConfiguration.Output;
            foreach (var words in installation.Commands())
            {
                output.WriteLine($"+ {string.Join(' ', words.Select(ShellWord.Of))}");
                if (runs)
                {
                    Run(words, installation);
                }
            }
            output.WriteLine(runs ? installation.Outcome : "Nothing was changed.");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private static Installation Survey(string given, string[] founding, bool ignoresAddress)
    {
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(UserPath.Resolve(given)));
        var file = Path.Combine(folder, Installation.SettingsName);
        var settings = File.Exists(file) ? UserFiles.ReadSettings(file) : [];
        if (!settings.ContainsKey(ServeSettings.Name) || !settings.TryGetValue(ServeSettings.DataDirectory, out var own))
        {
            throw new UserErrorException([$"{given} is no folder of a member, such as members/n1 of synod setup new"]);
        }
        var stamp = FolderStamp.Read(Path.Combine(folder, FolderStamp.Name));
        if (stamp == 0 || MemberAddress.HostOf(settings) is not { } host)
        {
            throw new UserErrorException([$"{given} is incomplete; run synod setup update, and copy it again"]);
        }
        var present = File.Exists(Installation.SettingsFile) ? UserFiles.ReadSettings(Installation.SettingsFile) : [];
        var hasMember = present.TryGetValue(ServeSettings.DataDirectory, out var data) && HasMember(data);
        if (own != Installation.DataDirectory && !HasMember(own))
        {
            // The service's user gets the directory, so it must not have the files of other programs.
            NewDirectory.RequireEmpty(new LocalMachine().Files, own);
        }
        var hasPackage = File.Exists($"/lib/systemd/system/{Installation.UnitName}");
        var backups = settings.GetValueOrDefault(BackupSettings.Folder);
        var hasProgram = hasPackage || File.Exists(Installation.Executable);
        var isAccepted = ignoresAddress || host == MemberAddress.HostOf(present);
        var installation = new Installation(folder, settings)
        {
            Program = hasProgram ? null : ProgramFolder.Own.ForCopy(founding.Skip(1)),
            HasLink = File.Exists(Installation.Link),
            AddressProblem = isAccepted ? null : MemberAddress.ProblemOf(host, MemberAddress.OfMachine()),
            Stamp = stamp,
            HasUser = OperatingSystem.IsLinux() && ExitCodeOf(["getent", "passwd", Installation.User]) == 0,
            HasPackage = hasPackage,
            MissingBackups = Directory.Exists(backups) ? null : backups,
            Present = hasMember ? present : null,
            Founding = founding,
            HasData = HasMember(own),
            IsRunning = Directory.Exists("/run/synod"), // The RuntimeDirectory of the unit.
        };
        return installation with
        {
            HasFounded = File.Exists(installation.FoundedFile),
            InstalledStamp = FolderStamp.Read(installation.StampFile),
        };
    }

    private static bool HasMember(string directory) =>
        DamagedFiles.IdentityNames.Any(name => File.Exists(Path.Combine(directory, name)));

    private static void Run(string[] words, Installation installation)
    {
        if (ExitCodeOf(words) is not 0 and var code)
        {
            var advice = (words, installation) switch
            {
                (["systemctl", "start", ..], { HasData: false, HasFounded: false, Founding: [] }) =>
                    "journalctl -u synod shows the cause. Only if the cluster has never begun, run systemctl stop "
                    + "synod, and repeat this command with --init or --restore",
                (["systemctl", "start", ..], _) =>
                    "journalctl -u synod shows the cause. Remove it, and run systemctl start synod",
                _ => "Remove the cause, and repeat this command",
            };
            throw new UserErrorException(
                $"{words[0]} has failed with the exit code {code}. {advice}", SynodCommandLine.ExitCodeFailure);
        }
    }

    /// <summary>The output of a founding is discarded, because it advises the steps that follow.</summary>
    private static int ExitCodeOf(string[] words)
    {
        var isQuiet = words is ["getent", ..] or [_, "init" or "restore", ..];
        var start = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = isQuiet };
        // The service will not have these variables, so they must not change its founding.
        foreach (var name in start.Environment.Keys.Where(IsSetting).ToList())
        {
            start.Environment.Remove(name);
        }
        try
        {
            using var process = Process.Start(start)!;
            if (start.RedirectStandardOutput)
            {
                process.StandardOutput.BaseStream.CopyTo(Stream.Null);
            }
            process.WaitForExit();
            return process.ExitCode;
        }
        catch (Win32Exception e)
        {
            throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeFailure);
        }
    }

    private static bool IsSetting(string variable) =>
        variable.StartsWith(ServeSetting.VariablePrefix, StringComparison.Ordinal)
        || variable.StartsWith(EtcdSettings.VariablePrefix, StringComparison.Ordinal);
}
