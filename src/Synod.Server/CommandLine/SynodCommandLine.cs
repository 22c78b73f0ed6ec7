using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Synod.Hosting.Backup;
using Synod.Server.Commands;
using Synod.Server.Setup;

namespace Synod.Server.CommandLine;

/// <summary>The command line: all commands, and the exit codes.</summary>
internal static class SynodCommandLine
{
    /// <summary>The command succeeded.</summary>
    public const int ExitCodeDone = 0;

    /// <summary>The command failed.</summary>
    public const int ExitCodeFailure = 1;

    /// <summary>The command line is wrong.</summary>
    public const int ExitCodeUsage = 2;

    private const string Examples = """
        Examples:
          synod dev                           three nodes on this machine, to try it out
          synod dev --nodes 1 --fresh         one node; deletes the old data
          synod put greeting hello            write through the first node of synod dev
          synod get greeting                  and read it back
          synod learn                         how consensus works, as a diagram

        A secure cluster on three machines; the command prints the next steps:
          synod setup new prod n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3

        Every etcd v3 client works unchanged:
          ETCDCTL_API=3 etcdctl --endpoints http://127.0.0.1:2379 put greeting hello
        """;

    /// <summary>Parses the arguments and runs the command.</summary>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(IReadOnlyList<string> args) => RunAsync(args, Console.Out, Console.Error);

    /// <summary>Parses the arguments and runs the command with its own output and error streams.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, TextWriter output, TextWriter error)
    {
        using var masked = new MaskingWriter(error);
        return await ParseAndRunAsync(args, output, masked).ConfigureAwait(false);
    }

    private static async Task<int> ParseAndRunAsync(IReadOnlyList<string> args, TextWriter output, TextWriter error)
    {
        var words = EmptyWords.Separate(ServeCommand.WithTwoDashes(args));
        // No response files, because a key or a value may begin with "@".
        var parsed = BuildRootFor(args is [var first, ..] ? first : null)
            .Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
        var asksForHelp = parsed.Action is not null && parsed.Action.ClearsParseErrors;
        var mistake = asksForHelp ? null
            : UnknownWords.Describe(parsed, words) ?? EmptyWords.Describe(parsed)
                ?? (parsed.Errors.Count > 0 ? Readable(parsed.Errors[0].Message) : null);
        if (mistake is not null)
        {
            await error.WriteLineAsync($"synod: {mistake}").ConfigureAwait(false);
            await error.WriteLineAsync($"See: {PathOf(parsed)} --help").ConfigureAwait(false);
            return ExitCodeUsage;
        }
        var code = await InvokeAsync(parsed, output, error).ConfigureAwait(false);
        if (code == ExitCodeFailure && FolderHints.ForgottenProfile(parsed, ".") is { } hint)
        {
            await error.WriteLineAsync($"synod: {hint}").ConfigureAwait(false);
        }
        return code;
    }

    private static async Task<int> InvokeAsync(ParseResult parsed, TextWriter output, TextWriter error)
    {
        try
        {
            var streams = new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
                Output = output,
                Error = error,
            };
            // Nodes handle signals themselves, as "synod lock" does. "synod learn" waits for a key and must end at once.
            var isCancellable = parsed.Action is AsynchronousCommandLineAction
                && parsed.CommandResult.Command.Name
                    is not (ServeCommand.Name or DevCommand.Name or LearnCommand.Name or LockCommand.Name);
            var running = isCancellable
                ? CancelSignals.RunAsync(cancellation => parsed.InvokeAsync(streams, cancellation))
                : parsed.InvokeAsync(streams);
            return await running.ConfigureAwait(false);
        }
        catch (UserErrorException e)
        {
            foreach (var line in e.Lines)
            {
                await error.WriteLineAsync($"synod: {line}").ConfigureAwait(false);
            }
            return e.ExitCode;
        }
        catch (Exception e) when (e is BackupException or IOException or UnauthorizedAccessException)
        {
            await error.WriteLineAsync($"synod: {e.Message}").ConfigureAwait(false);
            return ExitCodeFailure;
        }
    }

    /// <summary>All commands with their options.</summary>
    public static RootCommand BuildRoot() => BuildRootFor(name: null);

    private static RootCommand BuildRootFor(string? name)
    {
        var root = new RootCommand(
            "Synod: a replicated store for clients of etcd, ZooKeeper, Redis, ZeroMQ, ZODB and S3.");
        foreach (var command in CommandList.Build(name))
        {
            root.Add(command);
        }
        root.SetAction(parsed =>
        {
            // "synod" without a command prints the help, but it is an error for a script.
            root.Parse("--help").Invoke(new InvocationConfiguration { Output = parsed.InvocationConfiguration.Error });
            return ExitCodeUsage;
        });
        HelpWithExamples.AddTo(root, Examples);
        return root;
    }

    // The library's messages contain names of .NET types.
    private static string Readable(string message) =>
        OneLine(message)
            .Replace("as expected type 'System.Double'", "as a number", StringComparison.Ordinal)
            .Replace("as expected type 'System.Int32'", "as a whole number", StringComparison.Ordinal)
            .Replace("as expected type 'System.Int64'", "as a whole number", StringComparison.Ordinal)
            .Replace(
                "as expected type 'System.Nullable`1[System.UInt64]'", "as a whole number from 0 up",
                StringComparison.Ordinal);

    private static string OneLine(string message) =>
        string.Join(' ', message.Split(['\n', '\r', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static string PathOf(ParseResult parsed) =>
        string.Join(' ', Names(parsed.CommandResult).Append("synod").Reverse());

    private static IEnumerable<string> Names(CommandResult? result)
    {
        for (; result is { Command: not RootCommand }; result = result.Parent as CommandResult)
        {
            yield return result.Command.Name;
        }
    }
}
