using System.Globalization;
using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Server.CommandLine;

namespace Synod.Server.Registers;

/// <summary>Runs the commands of a file in order. It reads the whole file first, so a malformed one changes nothing.</summary>
internal static class RegisterImport
{
    private const int DatabasesMax = 16;

    /// <returns>The number of commands.</returns>
    public static async Task<long> RunAsync(RegisterClient client, Stream from, TextWriter progress)
    {
        var total = Check(from);
        from.Position = 0;
        var count = 0L;
        foreach (var step in StepsOf(from))
        {
            await SendAsync(client, step, count).ConfigureAwait(false);
            count += step.Count;
            if (count % RegisterFile.KeysPerReport < step.Count)
            {
                await progress.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{count} of {total} commands"))
                    .ConfigureAwait(false);
            }
        }
        return count;
    }

    /// <summary>Reads the whole file.</summary>
    /// <returns>The number of commands.</returns>
    /// <exception cref="UserErrorException">The file is empty, incomplete or malformed.</exception>
    public static long Check(Stream from)
    {
        try
        {
            return StepsOf(from).Sum(static step => (long)step.Count);
        }
        catch (InvalidDataException malformed)
        {
            throw new UserErrorException($"{malformed.Message}. No command was run", SynodCommandLine.ExitCodeFailure);
        }
    }

    /// <summary>Each step is one command, or a transaction from MULTI to EXEC.</summary>
    private static IEnumerable<List<FileCommand>> StepsOf(Stream from)
    {
        var file = new CommandFile(from);
        var (lastLine, openExports) = (0L, 0);
        List<FileCommand> step = [];
        while (file.Read() is { } command)
        {
            lastLine = command.Line;
            if (command.Words[0] is [] || command.Words[0].AsSpan().ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            {
                throw new InvalidDataException(
                    $"line {lastLine}: the name of the command has a space or a special character. The file must be "
                    + "text in UTF-8; unpack a packed file, and import an RDB file by its path");
            }
            if (MarkOf(command) is { } mark)
            {
                openExports += mark == RegisterFile.Beginning ? 1 : -1;
                continue;
            }
            step.Add(command);
            if (NameOf(step[0]) != "MULTI" || NameOf(command) == "EXEC")
            {
                yield return step;
                step = [];
            }
            else if (NameOf(command) == "DISCARD")
            {
                step = [];
            }
        }
        var problem = lastLine == 0 ? "the file is empty, or has only comments"
            : step.Count > 0 ? $"line {step[0].Line}: the file ends before the EXEC of this transaction"
            : openExports > 0 ? $"the export is incomplete after the command at line {lastLine}; copy or export it again"
            : null;
        if (problem is not null)
        {
            throw new InvalidDataException(problem);
        }
    }

    private static async Task SendAsync(RegisterClient client, List<FileCommand> step, long done)
    {
        if (step is [{ Words: [_, var number] } select] && NameOf(select) == "SELECT"
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var database)
            && database < DatabasesMax)
        {
            client.Select(database); // The library sends the command itself.
            return;
        }
        try
        {
            await (step is [var single]
                ? client.SendAsync(NameOf(single), ArgumentsOf(single))
                : client.SendTransactionAsync(step[1..^1].Select(static command => (NameOf(command), ArgumentsOf(command)))))
                .ConfigureAwait(false);
        }
        catch (UserErrorException failed)
        {
            throw new UserErrorException(
                $"line {step[0].Line}: {failed.Message}. The {done} commands before this line were run", failed.ExitCode);
        }
    }

    private static string NameOf(FileCommand command) => Encoding.ASCII.GetString(command.Words[0]).ToUpperInvariant();

    private static object[] ArgumentsOf(FileCommand command) => [.. command.Words.Skip(1)];

    private static string? MarkOf(FileCommand command) =>
        command.Words is [var name, var text] && name.AsSpan().SequenceEqual("ECHO"u8)
        && Encoding.ASCII.GetString(text) is (RegisterFile.Beginning or RegisterFile.End) and var mark ? mark : null;
}
