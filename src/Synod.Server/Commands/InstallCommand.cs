using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Synod.Hosting;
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
        command.SetAction(async (parsed, _) =>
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
            var installation = await SurveyAsync(parsed.GetRequiredValue(folder), founding, parsed.GetValue(anywhere))
                .ConfigureAwait(false);
            var output = parsed.InvocationConfiguration.Output;
            var commands = installation.Commands();
            if (installation.ReplacesProgram)
            {
                // A repeated installation would take an interrupted copy for the program.
                commands.InsertRange(0,
                [
                    ["rm", "-rf", Installation.NextProgram], ["mkdir", "-p", Installation.NextProgram],
                    ["cp", "-RH", .. ProgramFolder.Own.Files(), Installation.NextProgram],
                    .. Installation.ProgramTrial,
                ]);
            }
            foreach (var words in commands)
            {
                output.WriteLine($"+ {string.Join(' ', words.Select(ShellWord.Of))}");
                if (runs)
                {
                    Run(words, installation);
                }
            }
            if (ProgramFolder.KeptNote(installation, offered: null) is { } note)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"synod: {note}");
            }
            output.WriteLine(runs ? installation.Outcome : "Nothing was changed.");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private static async Task<Installation> SurveyAsync(string given, string[] founding, bool ignoresAddress)
    {
        var folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(UserPath.Resolve(given)));
        var file = Path.Combine(folder, Installation.SettingsName);
        var settings = File.Exists(file) ? UserFiles.ReadSettings(file) : [];
        if (!settings.ContainsKey(ServeSettings.Name) || !settings.ContainsKey(ServeSettings.DataDirectory))
        {
            throw new UserErrorException([$"{given} is no folder of a member, such as members/n1 of synod setup new"]);
        }
        var stamp = FolderStamp.Read(folder);
        if (stamp.Own == 0 || MemberAddress.HostOf(settings) is not { } host)
        {
            throw new UserErrorException([$"{given} is incomplete; run synod setup update, and copy it again"]);
        }
        var files = MemberFiles.Of(settings, Path.Combine(folder, "certs"));
        var survey = new MachineSurvey("this machine", AskAsync);
        var machine = await survey.CompleteAsync(new(folder, settings)).ConfigureAwait(false);
        var isAccepted = ignoresAddress || host == MemberAddress.HostOf(machine.InstalledSettings);
        var isUpgrade = ProgramFolder.Own.IsForMembers && !ProgramFolder.Own.IsInstalledOn(machine)
            && !ProgramFolder.IsNewer(machine.InstalledVersion);
        return machine with
        {
            ReplacesProgram = !machine.HasPackage && (!machine.HasProgram || isUpgrade),
            AddressProblem = isAccepted ? null : MemberAddress.ProblemOf(host, MemberAddress.OfMachine()),
            Stamp = stamp,
            Certificate = files.CertificateId,
            Revoked = [.. machine.Revoked, .. files.RevokedIds],
            Founding = founding,
        };
    }

    private static async Task<string> AskAsync(string line)
    {
        if (OperatingSystem.IsWindows())
        {
            return ""; // A dry run shows the steps for an empty machine.
        }
        var result = await Process.RunAndCaptureTextAsync("/bin/sh", ["-c", line]).ConfigureAwait(false);
        return result.ExitStatus.ExitCode == 0
            ? result.StandardOutput.TrimEnd('\n')
            : throw new IOException(result.StandardError.Trim());
    }

    private static void Run(string[] words, Installation installation)
    {
        if (ExitCodeOf(words) is not 0 and var code)
        {
            var advice = (words, installation) switch
            {
                (["systemctl", "start", ..], { HasData: false, FoundedFrom: null, Founding: [] }) =>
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
        var isQuiet = words is [_, "init" or "restore", ..];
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
