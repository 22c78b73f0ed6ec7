using System.CommandLine;
using System.Globalization;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;
using Synod.Server.Logging;
using Synod.Storage.Disks;

namespace Synod.Server.Commands;

/// <summary><c>synod snapshot save|status|restore</c>: saves backups and creates clusters from them.</summary>
internal static class SnapshotCommand
{
    private const string Examples = """
        Examples:
          synod snapshot save backup.db --endpoints http://10.0.0.1:2379
          synod snapshot status backup.db

          The file is an etcd snapshot. etcdctl can read it, and Synod can read snapshots of etcd 3.4 to 3.6.
          It has keys, leases and users. For registers, ZODB databases and S3 objects too, use synod backup.

          To create a cluster from a snapshot, run restore on every member with the same file. Use the settings of synod
          serve: restore reads its variables (SYNOD_NAME or ETCD_NAME), its --config-file, and its flags:
            synod snapshot restore backup.db --name n1 --data-dir /var/lib/synod \
              --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
        """;

    public static Command Build()
    {
        var command = new Command(
            "snapshot", "Save the keys in etcd's format, verify such a file, or create a cluster from it.")
        {
            Save(), Status(), Restore(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static Argument<string> FileArgument() => new("file") { Description = "The file." };

    private static Command Save()
    {
        var file = FileArgument();
        var endpoints = ClientCommands.EndpointsOption("Client addresses, comma-separated.");
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists." };
        var withoutMajority = new Option<bool>("--without-majority")
        {
            Description = "Save what the first endpoint has, although that can lack acknowledged writes.",
        };
        var command = new Command("save", "Save the keys, leases and users, with every acknowledged write.")
        {
            file, endpoints, force, withoutMajority,
        };
        var credentials = new CredentialOptions(command);
        command.SetAction((parsed, cancellation) => SnapshotSaving.RunAsync(
            parsed.GetRequiredValue(endpoints), TimeSpan.FromSeconds(30), parsed.GetRequiredValue(file),
            parsed.GetValue(force), parsed.GetValue(withoutMajority), DirectorySync.RunIfSupported,
            parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error, credentials.Read(parsed),
            cancellation));
        return command;
    }

    private static Command Status()
    {
        var file = FileArgument();
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var command = new Command("status", "Verify a snapshot of Synod or etcd, and print a summary.") { file, json };
        command.SetAction(parsed =>
        {
            var snapshot = ArchiveFile.Read(parsed.GetRequiredValue(file), HashRule.Optional);
            if (parsed.GetValue(json))
            {
                parsed.InvocationConfiguration.Output.WriteLine(snapshot.ToJson());
            }
            else
            {
                snapshot.PrintTo(parsed.InvocationConfiguration.Output);
            }
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }

    private static Command Restore()
    {
        var file = FileArgument();
        var ignoreHash = new Option<bool>("--skip-hash-check")
        {
            Description = "Accept an etcd database whose hash is missing or wrong, such as a copy of member/snap/db.",
        };
        var markCompacted = new Option<bool>("--mark-compacted")
        {
            Description = "As for etcdutl. The revisions that --bump-revision skips always count as compacted.",
        };
        var command = new Command("restore", "Create the data directory of one member of a new cluster.")
        {
            file, markCompacted, ignoreHash,
        };
        var options = new RestoreOptions(command);
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(markCompacted) && options.BumpOf(parsed) == 0)
            {
                throw new UserErrorException(["--mark-compacted needs a --bump-revision above 0"]);
            }
            var node = options.ReadNode(parsed);
            using var owner = new DirectoryOwner(node.DataDirectory);
            var snapshot = ArchiveFile.Read(
                parsed.GetRequiredValue(file), parsed.GetValue(ignoreHash) ? HashRule.Ignored : HashRule.Required,
                state => BackupFile.RestoreKeys(state, node, options.BumpOf(parsed)));
            CommandAudit.Done(parsed, node.Name, "restore", AuditObject.Of("file", parsed.GetRequiredValue(file)));
            var revision = snapshot.State.Revision + options.BumpOf(parsed);
            if (revision > BackupFile.RevisionOfTokensMax)
            {
                parsed.InvocationConfiguration.Error.WriteLine(
                    $"synod: above revision {BackupFile.RevisionOfTokensMax}, a snapshot cannot keep the tokens of "
                    + "Redis locks growing. If you use them, empty the directory, and use synod restore");
            }
            var place = revision is null ? "above" : "at";
            parsed.InvocationConfiguration.Output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{node.DataDirectory} is member {node.Name} of a new cluster, {place} revision "
                + $"{revision ?? snapshot.State.Revision}, ")
                + string.Create(
                    CultureInfo.InvariantCulture,
                    $"with {snapshot.State.Keys} {(snapshot.State.Keys == 1 ? "key" : "keys")} "
                    + $"and {snapshot.State.Leases} {(snapshot.State.Leases == 1 ? "lease" : "leases")}. ")
                + RestoreOptions.NextSteps);
            return SynodCommandLine.ExitCodeDone;
        });
        return command;
    }
}
