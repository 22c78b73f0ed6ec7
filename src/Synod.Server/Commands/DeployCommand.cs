using System.CommandLine;
using Synod.Hosting;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Setup.Deploy;

namespace Synod.Server.Commands;

/// <summary>The commands of <c>synod setup</c> that reach the machines through ssh.</summary>
internal static class DeployCommand
{
    private const int WaitSecondsDefault = 300;

    public static Command Deploy()
    {
        var isDry = new Option<bool>("--dry-run") { Description = "Only print the plan." };
        var restore = new Option<string>("--restore") { Description = "Found it from this backup.", HelpName = "file" };
        var program = new Option<string>("--program")
        {
            Description = "The unpacked archive for the machines. The default is the program that you run.",
            HelpName = "folder",
        };
        var ready = new Option<bool>("--clients-ready")
        {
            Description = "All clients have their files of the new authority, so drop the old one.",
        };
        var downtime = new Option<bool>("--allow-downtime")
        {
            Description = "Restart members although the cluster cannot spare one.",
        };
        var startsAgain = new Option<bool>("--start-again")
        {
            Description = "Start the cluster after synod setup stop. No restored one may serve in its place.",
        };
        var wait = new Option<ushort>("--wait")
        {
            Description = "How long to wait for the cluster between two steps.",
            HelpName = "seconds",
            DefaultValueFactory = _ => WaitSecondsDefault,
        };
        var command = new Command(
            "deploy",
            "Bring the machines to what the folder says, through ssh.\n\n" +
            "It changes only what differs, and restarts one member at a time, behind a drain. It stops at the first\n" +
            "failure, and goes on when you repeat it. Your login must be root, or have sudo without a password.")
        {
            Profile.CreateOption(), isDry, restore, program, ready, downtime, startsAgain, wait,
        };
        command.SetAction((parsed, cancellation) => WithMachinesAsync(parsed, remotes =>
        {
            var folder = SetupCommand.FolderOf(parsed);
            var backup = parsed.GetValue(restore) is { } file ? UserPath.Resolve(file) : null;
            var named = parsed.GetValue(program) is { } path ? new ProgramFolder(UserPath.Resolve(path)) : null;
            var options = new DeploymentOptions
            {
                IsDry = parsed.GetValue(isDry),
                Program = named ?? (ProgramFolder.Own.IsForMembers ? ProgramFolder.Own : null),
                AllowsDowngrade = named is not null,
                Backup = backup,
                Origin = backup is null ? "" : ProgramFolder.DigestOf(backup),
                AllowsDowntime = parsed.GetValue(downtime),
                StartsAgain = parsed.GetValue(startsAgain),
                AreClientsReady = parsed.GetValue(ready),
                WaitMax = TimeSpan.FromSeconds(parsed.GetValue(wait)),
            };
            options.Program?.Files(); // It refuses a folder without a program, before any machine is locked.
            var output = parsed.InvocationConfiguration.Output;
            return new Deployment(folder, remotes, options, output, cancellation).RunAsync();
        }, cancellation));
        return command;
    }

    public static Command Recover()
    {
        var folder = new Argument<string>("folder") { Description = "A new folder, or an old copy of the lost one." };
        var host = new Argument<string>("host") { Description = "The machine of any member." };
        var command = new Command("recover", "Write a lost folder again, from the files of the members.")
        {
            folder, host,
        };
        command.SetAction((parsed, cancellation) => WithMachinesAsync(parsed, async remotes =>
        {
            var path = UserPath.Resolve(parsed.GetRequiredValue(folder));
            await new FolderRecovery(path, remotes, parsed.InvocationConfiguration.Output)
                .RunAsync(parsed.GetRequiredValue(host)).ConfigureAwait(false);
            return ExitCode.Ok;
        }, cancellation));
        return command;
    }

    public static Command Stop()
    {
        // No variable may choose the cluster that stops.
        var folder = new Argument<string>("folder") { Description = "The folder of the cluster." };
        var command = new Command("stop", "Stop and disable all members, as before a restore. Their data stays.")
        {
            folder,
        };
        command.SetAction((parsed, cancellation) => WithMachinesAsync(parsed, remotes => StopAsync(
            new ClusterFolder(UserPath.Resolve(parsed.GetRequiredValue(folder))), remotes,
            parsed.InvocationConfiguration), cancellation));
        return command;
    }

    private static async Task<int> StopAsync(
        ClusterFolder folder, RemoteMachines remotes, InvocationConfiguration streams)
    {
        var plan = folder.ReadPlan();
        plan.Validate();
        List<string> doubts = [];
        List<string> listed = [];
        try
        {
            folder.MarkStopped();
        }
        catch (UserErrorException e)
        {
            doubts.Add(e.Message); // A read-only copy of the folder must still stop the members.
        }
        await remotes.ConnectAsync(plan.Members.Select(static member => member.Host)).ConfigureAwait(false);
        foreach (var member in plan.Members)
        {
            if (remotes.FailureOf(member.Host) is { } failure)
            {
                doubts.Add($"{failure}. Make sure that {member.Name} does not run or start again");
                continue;
            }
            var machine = new MemberMachine(remotes[member.Host], program: null, folder.ProfileFlag);
            var files = MemberFiles.Of(plan.SettingsOf(member), folder.CertificatesDirectory);
            await machine.LookAsync(files, FolderStamp.None).ConfigureAwait(false);
            if (machine is { IsOwn: false, Facts.IsRunning: true })
            {
                doubts.Add($"{member.Host} runs with the settings of another member or cluster, and was not stopped");
                continue;
            }
            await machine.MarkStoppedAsync().ConfigureAwait(false);
            await machine.DisableAsync().ConfigureAwait(false);
            streams.Output.WriteLine($"{member.Name} does not run, and does not start with its machine.");
            listed.AddRange(machine.ListedMembers());
        }
        // An old copy of the folder can lack members that still are a majority.
        doubts.AddRange(
            from entry in listed.Except(plan.Members.Union(plan.Retired).Select(static member => $"{member}"))
            select $"the folder lacks the member {entry}. Make sure that it does not run or start again");
        doubts.ForEach(doubt => streams.Error.WriteLine($"synod: {doubt}"));
        return doubts.Count == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private static async Task<int> WithMachinesAsync(
        ParseResult parsed, Func<RemoteMachines, Task<int>> work, CancellationToken cancellation)
    {
        var error = parsed.InvocationConfiguration.Error;
        var remotes = new RemoteMachines(error, cancellation);
        await using (remotes.ConfigureAwait(false))
        {
            return await Interruption.ReportAsync(() => work(remotes), error, cancellation).ConfigureAwait(false);
        }
    }
}
