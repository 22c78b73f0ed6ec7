using System.CommandLine;
using Synod.Objects.FileStorage;
using Synod.Objects.FileStorage.Blobs;
using Synod.Primitives;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.ObjectFiles;
using Synod.Storage.Disks;

namespace Synod.Server.Commands;

/// <summary><c>synod objects import|export</c>: moves ZODB databases in and out.</summary>
internal static class ObjectsCommand
{
    private const string EndpointsVariable = "SYNOD_ZEO_ENDPOINTS";
    private const string EndpointsDefault = "127.0.0.1:8100";
    private const string UnfinishedEnding = ".part";
    private const int BufferBytes = 1024 * 1024;
    private const string Examples = """
        Examples:
          synod objects import Data.fs --blob-dir blobstorage
          synod objects export Copy.fs --blob-dir copy-blobs
          synod objects import catalog.fs --storage catalog --endpoints 10.0.0.1:8100,10.0.0.2:8100

        All transactions keep their numbers, users, texts and old revisions. Both commands continue when they are run
        again. So an import can begin while the site still uses Data.fs, and end with a second, short run.
        """;

    private static readonly Option<string> Endpoints = new("--endpoints")
    {
        Description = "Addresses for ZEO clients, comma-separated, tried in order. "
            + $"The default is ${EndpointsVariable}, if it is set.",
        HelpName = "host:port,...",
        Recursive = true,
        DefaultValueFactory = result => EndpointText.DefaultOf(result, EndpointsVariable, EndpointsDefault),
    };

    private static readonly Option<string> Storage = new("--storage")
    {
        Description = "The name of the database, one of --zeo-storages.",
        HelpName = "name",
        Recursive = true,
        DefaultValueFactory = _ => "1",
    };

    public static Command Build()
    {
        var command = new Command("objects", "Move ZODB databases in and out, as files of FileStorage.")
        {
            Endpoints, Storage, Import(), Export(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static Command Import()
    {
        var file = new Argument<string>("file") { Description = "The file, usually Data.fs." };
        var blobs = BlobDirectoryOption("The directory with the blobs, in the layout bushy or lawn.");
        var skip = new Option<bool>("--skip-missing-blobs")
        {
            Description = "Import objects whose blobs have no file.",
        };
        var command = new Command(
            "import", "Copy all transactions of a file into an empty database, or those that it lacks.")
        {
            file, blobs, skip,
        };
        var credentials = new CredentialOptions(command, hasPasswords: false);
        command.SetAction((parsed, cancellation) => RunAsync(parsed, credentials, isReadOnly: false, copy =>
        {
            var path = parsed.GetRequiredValue(file);
            using var stream = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, BufferBytes);
            if (!stream.CanSeek)
            {
                throw new IOException($"{path} is a pipe; save its content to a file first");
            }
            var directory = parsed.GetValue(blobs);
            if (directory is not null && !Directory.Exists(directory))
            {
                throw new UserErrorException($"there is no directory {directory}", SynodCommandLine.ExitCodeFailure);
            }
            var import = new ObjectImport(
                stream, directory is null ? null : BlobDirectory.Open(directory), parsed.GetValue(skip), copy);
            import.Run();
            Report(parsed, $"imported {copy.Summary}", import.MissingBlobs);
            return !import.HasUnfinishedEnd ? SynodCommandLine.ExitCodeDone : throw new UserErrorException(
                $"{path} ends with a part of a transaction, which was not imported. If the file is a copy, copy it "
                + "again, and run the same command again", SynodCommandLine.ExitCodeFailure);
        }, cancellation));
        return command;
    }

    private static Command Export()
    {
        var file = new Argument<string>("file") { Description = "The file. It must not exist." };
        var blobs = BlobDirectoryOption("The directory for the blobs, in the layout bushy.");
        var command = new Command("export", "Copy all transactions of a database into a file that ZODB can open.")
        {
            file, blobs,
        };
        var credentials = new CredentialOptions(command, hasPasswords: false);
        command.SetAction((parsed, cancellation) => RunAsync(parsed, credentials, isReadOnly: true, copy =>
        {
            var path = parsed.GetRequiredValue(file);
            var unfinished = path + UnfinishedEnding;
            SavedFile.RequirePlain(path, unfinished);
            if (File.Exists(path))
            {
                throw new UserErrorException($"{path} already exists", SynodCommandLine.ExitCodeFailure);
            }
            var directory = parsed.GetValue(blobs);
            var isUsed = Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any();
            if (isUsed && !File.Exists(unfinished))
            {
                throw new UserErrorException(
                    $"the directory {directory} is not empty", SynodCommandLine.ExitCodeFailure);
            }
            ObjectExport export;
            using (var stream = PrivateFiles.Open(unfinished, FileMode.OpenOrCreate, BufferBytes))
            {
                if (directory is not null)
                {
                    PrivateFiles.CreateDirectory(directory);
                }
                export = new ObjectExport(stream, directory is null ? null : BlobDirectory.Create(directory), copy);
                export.Run();
                FileSync.Run(stream);
            }
            HeldFiles.Move(unfinished, path, overwrite: false);
            DirectorySync.RunIfSupported(Path.GetDirectoryName(Path.GetFullPath(path))!);
            Report(parsed, $"exported {copy.Summary}", export.MissingBlobs);
            return SynodCommandLine.ExitCodeDone;
        }, cancellation));
        return command;
    }

    private static Option<string?> BlobDirectoryOption(string description) =>
        new("--blob-dir") { Description = description, HelpName = "directory" };

    private static void Report(ParseResult parsed, string line, int missingBlobs)
    {
        parsed.InvocationConfiguration.Output.WriteLine(line);
        if (missingBlobs > 0)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"synod: warning: {missingBlobs} blobs are missing");
        }
    }

    private static Task<int> RunAsync(
        ParseResult parsed, CredentialOptions credentials, bool isReadOnly, Func<DatabaseCopy, int> run,
        CancellationToken cancellation) =>
        Task.Run(() =>
        {
            try
            {
                return run(new DatabaseCopy(
                    parsed.GetRequiredValue(Endpoints), parsed.GetRequiredValue(Storage),
                    parsed.InvocationConfiguration.Error, cancellation)
                {
                    Credentials = credentials.Read(parsed),
                    IsReadOnly = isReadOnly,
                });
            }
            catch (OperationCanceledException)
            {
                throw new UserErrorException(
                    "interrupted; run the same command again to continue", SynodCommandLine.ExitCodeFailure);
            }
            catch (Exception e) when (
                e is IOException or UnauthorizedAccessException or FileStorageException or ZeoErrorException)
            {
                var file = e is FileStorageException ? "the file cannot be read: " : "";
                throw new UserErrorException($"{file}{e.Message}", SynodCommandLine.ExitCodeFailure);
            }
        }, CancellationToken.None);
}
