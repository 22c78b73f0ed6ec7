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
          synod setup deploy --profile prod          installs and founds it, through ssh
          synod setup update --profile prod --set log-format=json --add n4=10.0.0.4 --remove n1
          synod setup deploy --profile prod          changes what differs, one member at a time

        To upgrade, run the deployment with the new program. With the profile, synod user writes the folders of
        applications.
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
            setup.New(), setup.Update(), DeployCommand.Deploy(), DeployCommand.Recover(), DeployCommand.Stop(),
            InstallCommand.Build(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    /// <exception cref="UserErrorException">The command has no such profile.</exception>
    public static ClusterFolder FolderOf(ParseResult parsed) => ClusterFolder.Of(Profile.Of(parsed.CommandResult))
        ?? throw new UserErrorException(["name the folder of synod setup new in --profile or SYNOD_PROFILE"]);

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
            var old = parsed.GetValue(from) is { } given ? UserPath.Resolve(given) : null;
            var earlier = old is null ? null : new ClusterFolder(old);
            var founders = parsed.GetRequiredValue(members).SelectMany(ClusterPlan.Split).Select(PlannedMember.Parse);
            var plan = WithChoices(earlier?.ReadPlan() ?? ClusterPlan.Empty, parsed).ForNewCluster(founders);
            var folder = new ClusterFolder(target);
            folder.Create(plan, earlier);
            var output = parsed.InvocationConfiguration.Output;
            output.WriteLine($"{target} has the keys of the whole cluster. Keep it safe, and away from the members.");
            if (old is not null)
            {
                output.WriteLine($"First run: synod setup stop {ShellWord.Of(old)}");
                output.WriteLine("Wait until its leases and sessions have run out: a restored member starts at once.");
            }
            var restore = earlier is null ? "" : " --restore FILE";
            output.WriteLine($"Then run: {folder.DeployCommand}{restore}");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private Command Update()
    {
        var renews = new Option<bool>("--renew")
        {
            Description = "Issue new certificates for the members, root and the applications.",
        };
        var add = new Option<string[]>("--add") { Description = "A new member.", HelpName = "name=host" };
        var remove = new Option<string[]>("--remove")
        {
            Description = "A member that leaves, after the new ones vote.",
            HelpName = "name",
        };
        var command = new Command("update", "Change the settings, certificates or members in the folder.")
        {
            Profile.CreateOption(), _serve, _set, add, remove, renews,
        };
        command.SetAction(async (parsed, _) =>
        {
            var folder = FolderOf(parsed);
            using var turn = await folder.LockAsync().ConfigureAwait(false);
            var chosen = WithChoices(folder.ReadPlan(), parsed);
            var added = (parsed.GetValue(add) ?? []).SelectMany(ClusterPlan.Split).Select(PlannedMember.Parse).ToList();
            var removed = (parsed.GetValue(remove) ?? []).SelectMany(ClusterPlan.Split).ToList();
            var plan = folder.Founding is null
                ? MemberChanges.Wishing(chosen, added, removed)
                : MemberChanges.BeforeFounding(chosen, added, removed);
            var users = parsed.GetValue(renews) ? folder.RenewAll(plan) : [];
            folder.Write(plan);
            var output = parsed.InvocationConfiguration.Output;
            foreach (var user in users)
            {
                var delivery = folder.DeliveryTo(user) ?? $"give it its files in {folder.CertificatesDirectory}";
                output.WriteLine($"{user} has a new certificate: {delivery}");
            }
            output.WriteLine($"The folder is written. To bring the machines there, run: {folder.DeployCommand}");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private ClusterPlan WithChoices(ClusterPlan plan, ParseResult parsed) =>
        plan.With((parsed.GetValue(_serve) ?? []).SelectMany(ClusterPlan.Split), parsed.GetValue(_set) ?? []);
}
