using System.CommandLine;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Setup;

namespace Synod.Server.Commands;

/// <summary><c>synod setup</c>: writes and installs the files of a secure cluster.</summary>
internal sealed class SetupCommand
{
    private const string Examples = """
        Examples:
          synod setup new prod n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --serve redis,s3
          scp -r synod prod/members/n1 10.0.0.1:     for each member
          sudo synod/synod setup install n1 --init   on its machine; --init only for a new cluster
          synod status --profile prod

        With that profile, synod member and synod user write the folders of further members and of applications.
        """;

    private readonly Option<string[]> _serve = new("--serve")
    {
        Description = "Add protocols beside etcd's, comma-separated: redis, s3, zodb, zookeeper.",
        HelpName = "protocols",
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = "A setting of synod serve for all members; repeat it for more. An empty value removes it.",
        HelpName = "name=value",
    };

    public static Command Build()
    {
        var setup = new SetupCommand();
        var command = new Command("setup", "Write and install the files of a secure cluster.")
        {
            setup.New(), InstallCommand.Build(), setup.Update(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private Command New()
    {
        var path = new Argument<string>("folder") { Description = "A new folder, which stays with you." };
        var members = new Argument<string[]>("members")
        {
            Description = "NAME=HOST for each member. A peer URL in place of HOST moves all its ports alike.",
            Arity = ArgumentArity.OneOrMore,
        };
        var from = new Option<string>("--from")
        {
            Description = "For a restore: take the authority and the settings from the old cluster's folder.",
            HelpName = "folder",
        };
        var command = new Command("new", "Write an authority, a folder for each member, and your profile.")
        {
            path, members, _serve, _set, from,
        };
        command.SetAction(parsed =>
        {
            var target = UserPath.Resolve(parsed.GetRequiredValue(path));
            if (target.Contains('=', StringComparison.Ordinal))
            {
                throw new UserErrorException([$"name a folder before the members: synod setup new prod {target} ..."]);
            }
            var earlier = parsed.GetValue(from) is { } old ? new ClusterFolder(UserPath.Resolve(old)) : null;
            var founders = parsed.GetRequiredValue(members).SelectMany(ClusterPlan.Split).Select(PlannedMember.Parse);
            var plan = WithChoices(earlier?.ReadPlan() ?? ClusterPlan.Empty, parsed).ForNewCluster(founders);
            var folder = new ClusterFolder(target);
            folder.Create(plan, earlier);
            var output = parsed.InvocationConfiguration.Output;
            output.WriteLine($"{target} has the keys of the whole cluster. Keep it safe, and away from the members.");
            if (earlier is not null)
            {
                output.WriteLine("First run this on each old member: systemctl disable --now synod");
                output.WriteLine("Wait until their leases and sessions have run out: a restored member starts at once.");
            }
            PrintSteps(output, folder, plan, earlier is null ? " --init" : " --restore FILE");
            output.WriteLine($"Then run: synod status --profile {ShellWord.Of(target)}");
            var oldNames = earlier?.ReadPlan().Members.Select(static member => member.Name) ?? [];
            foreach (var names in oldNames.GroupBy(name => plan.Members.Any(member => member.Name == name)))
            {
                output.WriteLine($"Revoke the old keys: synod certs revoke {string.Join(' ', names)}"
                    + $"{(names.Key ? " --earlier" : "")} --profile {ShellWord.Of(target)}");
            }
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private Command Update()
    {
        var renews = new Option<bool>("--renew") { Description = "Issue new certificates for the members and root." };
        var command = new Command("update", "Write the folders again, with new settings or certificates.")
        {
            Profile.CreateOption(), _serve, _set, renews,
        };
        command.SetAction(parsed =>
        {
            var folder = ClusterFolder.Of(Profile.Of(parsed.CommandResult))
                ?? throw new UserErrorException(["name the folder of synod setup new in --profile or SYNOD_PROFILE"]);
            var plan = WithChoices(folder.ReadPlan(), parsed);
            folder.Write(plan, parsed.GetValue(renews));
            PrintSteps(parsed.InvocationConfiguration.Output, folder, plan, "");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private ClusterPlan WithChoices(ClusterPlan plan, ParseResult parsed) =>
        plan.With((parsed.GetValue(_serve) ?? []).SelectMany(ClusterPlan.Split), parsed.GetValue(_set) ?? []);

    private static void PrintSteps(TextWriter output, ClusterFolder folder, ClusterPlan plan, string founding)
    {
        output.WriteLine("Copy each member's folder to its machine, and install it there as root:");
        var isFirst = founding.Length > 0;
        if (isFirst)
        {
            output.WriteLine("(synod is the program's folder. With the Debian package, leave that folder out.)");
        }
        foreach (var member in plan.Members)
        {
            var host = new Uri(member.PeerUrl.ToString()).Host + ":";
            var copied = (isFirst ? "synod " : "") + ShellWord.Of(folder.FolderOfMember(member.Name));
            output.WriteLine($"  scp -r {copied} {ShellWord.Of(host)}");
            output.WriteLine($"      {(isFirst ? "synod/" : "")}synod setup install {member.Name}{founding}");
        }
    }
}
