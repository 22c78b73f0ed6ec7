using System.CommandLine;
using System.Globalization;
using Synod.Api.ZooKeeper.Import;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Server.CommandLine;
using Synod.Server.Logging;

namespace Synod.Server.Commands;

/// <summary><c>synod zookeeper import</c>.</summary>
internal static class ZooKeeperCommand
{
    private const string Examples = """
        Examples:
          synod zookeeper import /var/lib/zookeeper --data-dir n1.synod
          synod zookeeper import data logs --name n1 --data-dir n1.synod --initial-cluster n1=...,n2=...,n3=...

        Stop the clients and then ZooKeeper. Import the files of its last leader on every new member.
        """;

    public static Command Build()
    {
        var directories = new Argument<string[]>("directory")
        {
            Description = "ZooKeeper's dataDir, and its dataLogDir if it has one.",
            Arity = new ArgumentArity(1, 2),
        };
        var allowsMissing = new Option<bool>("--allow-missing-writes")
        {
            Description = "Import files that may lack writes, such as a snapshot without its log.",
        };
        var import = new Command("import", "Create one member of a new cluster from the files of ZooKeeper.")
        {
            directories, allowsMissing,
        };
        var options = new RestoreOptions(import);
        HelpWithExamples.AddTo(import, Examples);
        import.SetAction(parsed =>
        {
            var (node, output) = (options.ReadNode(parsed), parsed.InvocationConfiguration.Output);
            using var owner = new DirectoryOwner(node.DataDirectory);
            var summary = ZooKeeperFiles.Import(
                parsed.GetRequiredValue(directories).Select(UserPath.Resolve), node,
                options.BumpOf(parsed) ?? BackupFile.SkippedRevisionsDefault, parsed.GetValue(allowsMissing));
            CommandAudit.Done(
                parsed, node.Name, "import", AuditObject.Of("directory", parsed.GetRequiredValue(directories)[0]));
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"Imported {summary.Nodes} nodes and {summary.Sessions} sessions, up to the zxid 0x{summary.Zxid:x}."));
            summary.Notes.ToList().ForEach(output.WriteLine);
            output.WriteLine(
                $"{node.DataDirectory} is member {node.Name} of a new cluster. Import the same files for all members, "
                + "then start them with synod serve, the same settings and --listen-zookeeper-urls.");
            return SynodCommandLine.ExitCodeDone;
        });
        return new Command("zookeeper", "Move the data of ZooKeeper into Synod.") { import };
    }
}
