using System.CommandLine;
using System.Text;
using Synod.Api.Console.Tables;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.RowTools;

namespace Synod.Server.Commands;

/// <summary><c>synod rows</c>: the tables of an application. <see cref="RowActions"/> implements it.</summary>
internal static class RowsCommand
{
    /// <summary>Longer than an application waits for a leader, so that its reason arrives.</summary>
    private const double TimeoutSecondsDefault = 30;

    private const string Examples = """
        Examples:
          synod rows tables --endpoints 10.0.0.1:2379
          synod rows find tickets/seats Customer=ann
          synod rows get tickets/seats hamlet/A1
          synod rows put tickets/seats hamlet/A1 '{"Customer":"bob","HeldUntil":null,"Code":"x7"}' --etag 7-9f3a2c1b
          synod rows export rows.jsonl --backup monday.backup
          synod rows import rows.jsonl

        An endpoint is the ClientUrl of an instance with the setting AllowDataAccess. Edits also need AllowRowEdits,
        and a user with the permission readwrite for the key rows/STATE/TABLE.
        The exit code is 3 if the outcome of an edit is unknown.
        """;

    public static Command Build()
    {
        var command = new Command("rows", "Read, repair, export and import the tables of a .NET application.")
        {
            Tables(), Get(), Find(), Put(), Delete(), Export(), Import(),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static Command Tables()
    {
        var (only, backup) = (OnlyOption(), BackupOption());
        var json = new Option<bool>("--json") { Description = "Print JSON, one object per line." };
        return Bind(
            new Command("tables", "List the tables that you may read, with their indexes.") { only, backup, json },
            (parsed, actions) => actions.TablesAsync(
                TableName.ParseSelection(parsed.GetValue(only)), parsed.GetValue(backup), parsed.GetValue(json)));
    }

    private static Command Get()
    {
        var (table, key) = (TableArgument(), KeyArgument());
        return Bind(
            new Command("get", "Print a row as the application reads it, with its etag.") { table, key },
            (parsed, actions) =>
                actions.GetAsync(TableName.Parse(parsed.GetRequiredValue(table)), parsed.GetRequiredValue(key)));
    }

    private static Command Find()
    {
        var table = TableArgument();
        var conditions = new Argument<string[]>("conditions")
        {
            Description = "PROPERTY=VALUE for the first properties of an index. PROPERTY:=JSON also finds null.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var prefix = new Option<string>("--prefix") { Description = "Only keys that begin with this text." }
            .MayBeEmpty();
        var limit = new Option<int>("--limit") { Description = "Print at most this many rows (0: all)." };
        ClientCommands.Bound(limit, static value => value >= 0, "must not be negative");
        return Bind(
            new Command("find", "Print rows by an index, or by their keys.") { table, conditions, prefix, limit },
            (parsed, actions) => actions.FindAsync(
                TableName.Parse(parsed.GetRequiredValue(table)), parsed.GetValue(prefix) ?? "",
                parsed.GetValue(conditions) ?? [], parsed.GetValue(limit)));
    }

    private static Command Put()
    {
        var (table, key, etag) = (TableArgument(), KeyArgument(), EtagOption());
        var value = new Argument<string?>("value")
        {
            Description = "The JSON of the value, with every property. Without it, standard input is read.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return Bind(
            new Command("put", "Add a row, or with --etag replace the one that you read.") { table, key, value, etag },
            async (parsed, actions) => await actions.EditAsync(EditKind.Put, RowOf(parsed, table, key, etag) with
            {
                Value = RowActions.ParseValue(parsed.GetValue(value) ?? await ReadValueAsync().ConfigureAwait(false)),
            }).ConfigureAwait(false));
    }

    private static Command Delete()
    {
        var (table, key, etag) = (TableArgument(), KeyArgument(), EtagOption());
        etag.Required = true;
        return Bind(
            new Command("delete", "Delete the row that you read.") { table, key, etag },
            (parsed, actions) => actions.EditAsync(EditKind.Delete, RowOf(parsed, table, key, etag)));
    }

    private static Command Export()
    {
        var file = new Argument<string>("file")
        {
            Description = $"The new file, or {RowActions.StandardOutput} for standard output.",
        };
        var (only, backup) = (OnlyOption(), BackupOption());
        var force = new Option<bool>("--force") { Description = "Replace the file if it exists." };
        return Bind(
            new Command("export", "Write the rows of one moment as JSON Lines.") { file, only, backup, force },
            (parsed, actions) => actions.ExportAsync(
                parsed.GetRequiredValue(file), TableName.ParseSelection(parsed.GetValue(only)), parsed.GetValue(backup),
                parsed.GetValue(force)));
    }

    private static Command Import()
    {
        var file = new Argument<string>("file")
        {
            Description = "JSON Lines, as export, get and find print them, or - for standard input.",
        };
        var update = new Option<bool>("--update") { Description = "Replace rows that still have their line's etag." };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace rows even if they have changed." };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only check the lines, and count the changes." };
        var command = new Command("import", "Check a file, and add its rows. Repeat it after an interruption.")
        {
            file, update, overwrite, dryRun,
        };
        return Bind(command, (parsed, actions) =>
        {
            var kind = (parsed.GetValue(update), parsed.GetValue(overwrite)) switch
            {
                (true, true) => throw new UserErrorException(["use either --update or --overwrite"]),
                (true, _) => EditKind.ImportUpdate,
                (_, true) => EditKind.ImportOverwrite,
                _ => EditKind.Import,
            };
            return actions.ImportAsync(parsed.GetRequiredValue(file), kind, parsed.GetValue(dryRun));
        });
    }

    private static Command Bind(Command command, Func<ParseResult, RowActions, Task<int>> run)
    {
        var endpoints = ClientCommands.EndpointsOption("The ClientUrl of instances, comma-separated, tried in order.");
        var timeout = ClientCommands.TimeoutOption(TimeoutSecondsDefault);
        command.Add(endpoints);
        command.Add(timeout);
        var credentials = new CredentialOptions(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            using var client = new RowClient(
                parsed.GetRequiredValue(endpoints), credentials.Read(parsed),
                TimeSpan.FromSeconds(parsed.GetValue(timeout)));
            var streams = parsed.InvocationConfiguration;
            try
            {
                return await run(parsed, new RowActions(client, streams.Output, streams.Error, cancellation))
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is UserErrorException or IOException or UnauthorizedAccessException
                or TimeoutException or OperationCanceledException or DecoderFallbackException)
            {
                throw new UserErrorException(
                    RowActions.Printable(RowClient.ReasonOf(e)),
                    (e as UserErrorException)?.ExitCode ?? ExitCode.Failed);
            }
        });
        return command;
    }

    private static async Task<string> ReadValueAsync()
    {
        var bytes = await StandardStreams.ReadValueAsync(CancellationToken.None).ConfigureAwait(false);
        using var text = new StreamReader(new MemoryStream(bytes), new UTF8Encoding(true, throwOnInvalidBytes: true));
        return await text.ReadToEndAsync().ConfigureAwait(false);
    }

    private static RowLine RowOf(ParseResult parsed, Argument<string> table, Argument<string> key, Option<string> etag)
    {
        var name = TableName.Parse(parsed.GetRequiredValue(table));
        return new RowLine(name.State, name.Table, parsed.GetRequiredValue(key)) { Etag = parsed.GetValue(etag) };
    }

    private static Argument<string> TableArgument() => new("table") { Description = "The table, as STATE/TABLE." };

    private static Argument<string> KeyArgument() =>
        new Argument<string>("key") { Description = "The key of the row." }.MayBeEmpty();

    private static Option<string> EtagOption() =>
        new("--etag") { Description = "The etag that get has printed. The edit fails if the row has changed since." };

    private static Option<string> OnlyOption() =>
        new("--only") { Description = "One state, or one of its tables.", HelpName = "state[/table]" };

    private static Option<string> BackupOption() =>
        new("--backup") { Description = "Read this backup. It needs no running application.", HelpName = "file" };
}
