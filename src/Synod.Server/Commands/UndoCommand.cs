using System.CommandLine;
using Synod.Node.Backup;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;
using Synod.Server.Undo;
using Synod.Server.Undo.Parts;
using static System.FormattableString;

namespace Synod.Server.Commands;

/// <summary><c>synod undo</c>: brings one part of the data back while the cluster runs.</summary>
internal sealed class UndoCommand
{
    private const string Examples = """
        Examples:
          synod undo monday.backup --prefix shop/ --profile prod
          synod undo monday.backup --bucket photos/2026/ --zookeeper /shop --profile prod --replace
          synod undo --rev 4710 --prefix shop/
          synod undo monday.backup --rows tickets/seats --endpoints 10.0.0.1:2379 --user root

        It shows its plan, and asks before it writes. Without further flags, it only brings back what is missing.
        Locks, keys with a lease, ephemeral nodes and expired data never return. After an interruption, repeat it.
        A Redis key with a time to live returns, even if a library uses it as a lock. A present one is never changed.
        The exit code is 1 if a planned change was not made, and 3 if the undo has stopped while it was writing.
        """;

    private readonly Argument<string?> _backup = new("backup")
    {
        Description = "The file of synod backup, or - for standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<long> _revision = new("--rev")
    {
        Description = "Take the etcd keys of this revision in place of a backup: the last one before the mistake.",
    };

    private readonly Option<bool> _replace = new("--replace") { Description = "Also replace what has changed since." };
    private readonly Option<bool> _delete = new("--delete") { Description = "Also delete what was added since." };
    private readonly Option<bool> _yes = new("--yes") { Description = "Write without asking." };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show the plan." };
    private readonly Option<bool> _json = ClientCommands.Json();
    private readonly PartOptions _parts = new();

    public static Command Build()
    {
        var undo = new UndoCommand();
        var command = new Command("undo", "Bring a part of the data back while the cluster runs.") { undo._backup };
        ClientCommands.Bound(undo._revision, static value => value > 0, "must be above 0");
        Array.ForEach<Option>(
            [
                undo._revision, .. undo._parts.Names, undo._replace, undo._delete, undo._yes, undo._dryRun, undo._json,
                .. undo._parts.Addresses,
            ],
            command.Add);
        var credentials = new CredentialOptions(command);
        HelpWithExamples.AddTo(command, Examples);
        command.SetAction((parsed, cancellation) => undo.RunAsync(parsed, credentials, cancellation));
        return command;
    }

    /// <summary>Reads and verifies the whole backup, and returns its description.</summary>
    private static string ReadBackup(Stream file, List<Part> parts, TextWriter error, CancellationToken cancellation)
    {
        using var progress = new ProgressLine(error);
        var archive = new ArchiveReader(
            file, at => progress.Show($"reading {at.Store}", at.Bytes, file.Length), cancellation);
        var summary = archive.ReadAll(store => parts.ForEach(part => part.Read(store, archive)));
        parts.ForEach(part => part.Complete(file));
        return Invariant($"backup of {summary.Began:yyyy-MM-dd HH:mm:ss} UTC from {summary.Member}");
    }

    private async Task<int> RunAsync(ParseResult parsed, CredentialOptions credentials, CancellationToken cancellation)
    {
        var (backup, revision) = (parsed.GetValue(_backup), parsed.GetValue(_revision));
        var problem = (backup is null) == (revision == 0)
            ? "name either the file of a backup, or a revision with --rev"
            : _parts.ProblemOf(parsed, isRevision: backup is null);
        if (problem is not null)
        {
            throw new UserErrorException([problem]);
        }
        var streams = parsed.InvocationConfiguration;
        List<Part> parts = [];
        UndoRun? run = null;
        try
        {
            var clientPort = _parts.ClientPortOf(parsed, credentials, cancellation);
            parts.AddRange(_parts.Read(parsed, clientPort, isRevision: backup is null));
            using var file = backup is null
                ? null
                : await ImportInput.OpenAsync(backup, cancellation).ConfigureAwait(false);
            var source = file is null
                ? await parts.OfType<KeyPart>().Single().ReadAsync(revision).ConfigureAwait(false)
                : ReadBackup(file, parts, streams.Error, cancellation);
            if (_parts.HasEndpoints(parsed))
            {
                // Even if no part needs that port. The other addresses can come from the profile of another cluster.
                await clientPort.NewCheck().CompareAsync(cancellation).ConfigureAwait(false);
            }
            var report = new UndoReport(streams.Output, source, parsed.GetValue(_json));
            report.Say($"The source is the {source}.");
            if (_parts.OpenPrefixOf(parsed) is { } prefix)
            {
                report.Say($"The prefix does not end with / or :, so it also covers keys such as {prefix}2/a.");
            }
            run = new UndoRun(
                new UndoRules(parsed.GetValue(_replace), parsed.GetValue(_delete)), report, streams.Error,
                writes => ConfirmAsync(parsed, writes, cancellation));
            return await run.RunAsync(parts).ConfigureAwait(false);
        }
        catch (Exception e) when (UndoRun.IsFailure(e))
        {
            var reason = cancellation.IsCancellationRequested ? "interrupted" : UndoRun.ReasonOf(e);
            throw run is { HasBegun: true }
                ? new UserErrorException(
                    $"the undo has stopped: {reason}. Repeat the command to continue", ExitCode.Unknown)
                : new UserErrorException(
                    $"nothing was changed: {reason}",
                    e is UserErrorException { ExitCode: ExitCode.Usage } ? ExitCode.Usage : ExitCode.Failed);
        }
        finally
        {
            foreach (var part in parts)
            {
                await part.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> ConfirmAsync(ParseResult parsed, long writes, CancellationToken cancellation)
    {
        if (parsed.GetValue(_dryRun) || parsed.GetValue(_yes))
        {
            return !parsed.GetValue(_dryRun);
        }
        var error = parsed.InvocationConfiguration.Error;
        if (Console.IsInputRedirected || error is not MaskingWriter { IsOfProcess: true })
        {
            throw new UserErrorException("without a terminal, confirm the plan with --yes", ExitCode.Failed);
        }
        error.Write(Invariant($"Make {writes} {(writes == 1 ? "change" : "changes")}? [y/N] "));
        var answer = await Task.Run(Console.ReadLine, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
        return answer?.Trim().ToUpperInvariant() is "Y" or "YES"
            ? true
            : throw new UserErrorException("the plan was not confirmed", ExitCode.Failed);
    }
}
