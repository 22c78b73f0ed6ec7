using System.Globalization;
using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Server.CommandLine;

namespace Synod.Server.Registers;

/// <summary>Runs the commands of a file in order. It reads the whole file first, so a malformed one changes nothing.</summary>
internal static class RegisterImport
{
    /// <returns>The number of commands.</returns>
    public static async Task<long> RunAsync(RegisterClient client, Stream from, TextWriter progress)
    {
        await using var copy = from.CanSeek ? null : await CopyAsync(from).ConfigureAwait(false);
        from = copy ?? from;
        var total = Check(from);
        from.Position = 0;
        var file = new CommandFile(from);
        var count = 0L;
        while (file.Read() is { } command)
        {
            if (MarkOf(command) is not null)
            {
                continue;
            }
            await SendAsync(client, command, count).ConfigureAwait(false);
            if (++count % RegisterFile.KeysPerReport == 0)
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
        var file = new CommandFile(from);
        var (count, lastLine, openExports) = (0L, 0L, 0);
        try
        {
            while (file.Read() is { } command)
            {
                var mark = MarkOf(command);
                openExports += mark switch { RegisterFile.Beginning => 1, RegisterFile.End => -1, _ => 0 };
                (count, lastLine) = (count + (mark is null ? 1 : 0), command.Line);
                if (command.Words[0] is [] || !command.Words[0].All(static letter => letter is > (byte)' ' and <= (byte)'~'))
                {
                    throw Refused($"line {lastLine}: the name of the command has a space or a special character");
                }
                if (Ascii.EqualsIgnoreCase(command.Words[0], "MULTI"u8))
                {
                    // The client library sends commands of its own in between, and can reconnect at any time.
                    throw Refused(
                        $"line {lastLine}: an import cannot run transactions; remove MULTI and EXEC, or use redis-cli");
                }
            }
        }
        catch (InvalidDataException malformed)
        {
            throw Refused(malformed.Message);
        }
        return lastLine == 0 ? throw Refused("the file is empty, or has only comments")
            : openExports > 0
                ? throw Refused($"the export is incomplete after the command at line {lastLine}; copy or export it again")
                : count;
    }

    private static async Task SendAsync(RegisterClient client, FileCommand command, long done)
    {
        try
        {
            await client.SendAsync(Encoding.ASCII.GetString(command.Words[0]), [.. command.Words.Skip(1)])
                .ConfigureAwait(false);
        }
        catch (UserErrorException failed)
        {
            throw new UserErrorException(
                $"line {command.Line}: {failed.Message}. The {done} commands before this line were run", failed.ExitCode);
        }
    }

    /// <summary>A pipe can be read only once.</summary>
    private static async Task<FileStream> CopyAsync(Stream pipe)
    {
        var copy = new FileStream(
            Path.GetTempFileName(), new FileStreamOptions { Access = FileAccess.ReadWrite, Options = FileOptions.DeleteOnClose });
        await pipe.CopyToAsync(copy).ConfigureAwait(false);
        copy.Position = 0;
        return copy;
    }

    private static string? MarkOf(FileCommand command) =>
        command.Words is [var name, var text] && name.AsSpan().SequenceEqual("ECHO"u8)
        && Encoding.ASCII.GetString(text) is (RegisterFile.Beginning or RegisterFile.End) and var mark ? mark : null;

    private static UserErrorException Refused(string cause) =>
        new($"{cause}. No command was run", SynodCommandLine.ExitCodeFailure);
}
