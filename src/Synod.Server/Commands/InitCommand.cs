using System.CommandLine;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Hosting.Machines;
using Synod.Node.Backup;
using Synod.Server.CommandLine;
using Synod.Server.Logging;

namespace Synod.Server.Commands;

/// <summary><c>synod init</c>: prepares the data directory of one founder.</summary>
internal static class InitCommand
{
    private const string Examples = """
        Examples:
          synod init --config-file /etc/synod/synod.yaml
          synod init --name n1 --data-dir /var/lib/synod \
            --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380

        Run this once for each founder, with the settings of synod serve: its flags, its variables, or its
        --config-file. Unless its members are on loopback, an empty directory only joins, so no loss of disks leads to
        a second cluster. Never run this for a member of a cluster that has run.
        """;

    public static Command Build()
    {
        var command = new Command("init", "Prepare the data directory of one founder of a new cluster.");
        var options = new FounderOptions(command);
        HelpWithExamples.AddTo(command, Examples);
        command.SetAction(parsed =>
        {
            var node = options.ReadNode(parsed);
            using var owner = new DirectoryOwner(node.DataDirectory);
            Prepare(node);
            CommandAudit.Done(parsed, node.Name, "init", AuditObject.Of("directory", node.DataDirectory));
            var founders = string.Join(", ", node.InitialCluster.Select(static member => member.Name));
            parsed.InvocationConfiguration.Output.WriteLine(
                $"{node.DataDirectory} is member {node.Name} of a new cluster. Prepare all founders ({founders}), then "
                + "start them with synod serve and the same settings.");
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    /// <exception cref="BackupException">The directory is not empty or not writable.</exception>
    public static void Prepare(NodeHostOptions node) => NewDirectory.Init(new LocalMachine(), node.ToSettings());
}
