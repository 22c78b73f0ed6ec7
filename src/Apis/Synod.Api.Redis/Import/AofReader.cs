using System.Text;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import;

/// <summary>Reads the commands of an append-only file, up to the place where a crash has cut it.</summary>
internal static class AofReader
{
    /// <summary>Reads to the end. As in Redis, a transaction without its EXEC has not happened.</summary>
    /// <returns>The number of bytes after the last complete command or transaction.</returns>
    /// <exception cref="InvalidDataException">The file is damaged before its end.</exception>
    public static long Read(Stream stream, DumpedKeys keys)
    {
        var (file, replay) = (new CommandFile(stream) { IsAppendOnly = true }, new AofReplay(keys));
        var (complete, transaction) = (stream.Position, default(List<FileCommand>));
        while (file.Read() is { } command)
        {
            if (Ascii.EqualsIgnoreCase(command.Words[0], "MULTI"u8))
            {
                transaction ??= [];
            }
            else if (Ascii.EqualsIgnoreCase(command.Words[0], "EXEC"u8))
            {
                transaction?.ForEach(replay.Apply);
                transaction = null;
            }
            else if (transaction is not null)
            {
                transaction.Add(command);
            }
            else
            {
                replay.Apply(command);
            }
            complete = transaction is null ? stream.Position : complete;
        }
        return file.IsCut || transaction is not null ? stream.Length - complete : 0;
    }
}
