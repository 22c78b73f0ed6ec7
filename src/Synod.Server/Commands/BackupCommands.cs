using System.CommandLine;
using System.Globalization;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;
using Synod.Server.Logging;
using Synod.Storage.Disks;

namespace Synod.Server.Commands;

/// <summary>
/// <c>synod backup</c>, <c>synod backup verify</c> and <c>synod restore</c>: one file with all stores.
/// </summary>
internal static class BackupCommands
{
    private const string SourceHelp = "The file of synod backup, or - for standard input.";

    private const string BackupExamples = """
        Examples:
          synod backup monday.backup --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379
          synod backup verify monday.backup
          synod backup - | age -R recipients.txt > monday.backup.age

        The file has keys, leases, users, Redis keys, ZODB databases and S3 objects, in clear text.
        synod restore creates a cluster from it. For an application with an embedded node, the endpoint is its
        ClientUrl, and the file has its state machines.
        """;

    private const string RestoreExamples = """
        Examples:
          synod restore monday.backup --name n1 --data-dir /var/lib/synod \
            --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380

        Stop the old members. Then run this on every member with the same file, and with the settings of synod serve:
        its flags, its variables, or its --config-file.
        """;

    public static Command Backup()
    {
        // It is optional only for the parser, which would otherwise want it before "verify" too.
        var file = new Argument<string>("file")
        {
            Description = "The new file, or - for standard output.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var endpoints = ClientCommands.EndpointsOption();
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists." };
        var command = new Command("backup", "Save all stores of a running cluster to one file.")
        {
            file, endpoints, force, Verify(),
        };
        var credentials = new CredentialOptions(command);
        HelpWithExamples.AddTo(command, BackupExamples);
        command.SetAction(async (parsed, cancellation) =>
        {
            var path = UserPath.Resolve(
                parsed.GetValue(file) ?? throw new UserErrorException(["name the new file: synod backup FILE"]));
            var login = credentials.Read(parsed);
            var error = parsed.InvocationConfiguration.Error;
            var summary = await RunAsync(parsed, "no backup was saved", async line =>
            {
                var download = new BackupDownload(parsed.GetRequiredValue(endpoints), login, line);
                var saved = await SaveAsync(download, path, parsed.GetValue(force), cancellation).ConfigureAwait(false);
                if (saved.Warning is null)
                {
                    await ConfirmAsync(download, error, cancellation).ConfigureAwait(false);
                }
                return saved;
            }).ConfigureAwait(false);
            return path == BackupPipe.Name
                ? Print(parsed, summary, "Verified, and written to standard output.", error)
                : Print(parsed, summary, $"Saved and verified {path}.");
        });
        return command;
    }

    public static Command Restore()
    {
        var file = new Argument<string>("file") { Description = SourceHelp };
        var without = new Option<string[]>("--without")
        {
            Description = "Give up this store, named as synod backup verify lists it. Repeat it for further stores.",
            HelpName = "store",
        };
        var skipsDamage = new Option<bool>("--skip-damaged")
        {
            Description = "Accept a backup with damaged content of S3 objects. The command names these objects.",
        };
        var command = new Command("restore", "Create one member of a new cluster from a backup.")
        {
            file, without, skipsDamage,
        };
        var options = new RestoreOptions(command);
        HelpWithExamples.AddTo(command, RestoreExamples);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (node, path) = (options.ReadNode(parsed), UserPath.Resolve(parsed.GetRequiredValue(file)));
            using var owner = new DirectoryOwner(node.DataDirectory);
            var summary = await ReadAsync(parsed, path, "nothing was restored", (stream, line) =>
            {
                var (verified, last) = (0L, 0L);
                var choices = new RestoreChoices(
                    options.BumpOf(parsed), parsed.GetValue(without) ?? [], parsed.GetValue(skipsDamage));
                return BackupFile.RestoreWith(choices, stream, node, Show, cancellation);

                void Show(BackupProgress at)
                {
                    if (!stream.CanSeek)
                    {
                        line.Show($"writing {at.Store}", at.Bytes, at.BytesEstimated);
                        return;
                    }
                    (verified, last) = (at.Bytes <= last ? stream.Length : verified, at.Bytes);
                    line.Show(
                        $"{(verified == 0 ? "verifying" : "writing")} {at.Store}", verified + last, 2 * stream.Length);
                }
            }).ConfigureAwait(false);
            CommandAudit.Done(parsed, node.Name, "restore", AuditObject.Of("file", path));
            return Print(
                parsed, summary,
                $"{node.DataDirectory} is member {node.Name} of a new cluster. {RestoreOptions.NextSteps}");
        });
        return command;
    }

    private static Command Verify()
    {
        var file = new Argument<string>("backup") { Description = SourceHelp };
        var command = new Command("verify", "Check that a backup is whole, and list its stores.") { file };
        command.SetAction(async (parsed, cancellation) =>
        {
            var path = UserPath.Resolve(parsed.GetRequiredValue(file));
            var name = path == BackupPipe.Name ? "The input" : path;
            var summary = await ReadAsync(parsed, path, name, (stream, line) => BackupFile.Verify(
                stream, at => line.Show(at.Store, at.Bytes, stream.CanSeek ? stream.Length : at.BytesEstimated),
                cancellation)).ConfigureAwait(false);
            return Print(parsed, summary, $"{name} is complete and undamaged.");
        });
        return command;
    }

    private static async Task<BackupSummary> SaveAsync(
        BackupDownload download, string path, bool force, CancellationToken cancellation)
    {
        if (path == BackupPipe.Name)
        {
            using var pipe = BackupPipe.OpenOutput();
            return await download.RunAsync(pipe, cancellation).ConfigureAwait(false);
        }
        return await SavedFile.WriteAsync(
            path, force, DirectorySync.RunIfSupported, file => download.RunAsync(file, cancellation))
            .ConfigureAwait(false);
    }

    private static async Task ConfirmAsync(BackupDownload download, TextWriter error, CancellationToken cancellation)
    {
        if (await download.ConfirmAsync(cancellation).ConfigureAwait(false) is { } reason)
        {
            error.WriteLine($"synod: the backup is good, but synod status may not count it: {reason}");
        }
    }

    private static Stream Open(string path)
    {
        if (path == BackupPipe.Name)
        {
            return BackupPipe.OpenInput();
        }
        if (Directory.Exists(path))
        {
            throw new BackupException("this is a directory; name the file of synod backup");
        }
        return File.OpenRead(path);
    }

    private static Task<BackupSummary> ReadAsync(
        ParseResult parsed, string path, string failure, Func<Stream, ProgressLine, BackupSummary> read) =>
        RunAsync(parsed, failure, line => Task.Run(() =>
        {
            using var stream = Open(path);
            return read(stream, line);
        }));

    private static async Task<BackupSummary> RunAsync(
        ParseResult parsed, string failure, Func<ProgressLine, Task<BackupSummary>> run)
    {
        using var line = new ProgressLine(parsed.InvocationConfiguration.Error);
        try
        {
            return await run(line).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is BackupException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            throw new BackupException($"{failure}: {(e is OperationCanceledException ? "interrupted" : e.Message)}", e);
        }
    }

    private static int Print(ParseResult parsed, BackupSummary summary, string result, TextWriter? output = null)
    {
        output ??= parsed.InvocationConfiguration.Output;
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"Backup of {summary.Began:yyyy-MM-dd HH:mm:ss} UTC, from {summary.Member}:"));
        var width = summary.Stores.Max(static store => store.Name.Length);
        foreach (var store in summary.Stores)
        {
            output.WriteLine($"  {store.Name.PadRight(width)}  {ProgressLine.Size(store.Bytes),12}  {store.Content}");
        }
        output.WriteLine(result);
        if (summary.Warning is { } warning)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"synod: {warning}");
        }
        return SynodCommandLine.ExitCodeDone;
    }
}
