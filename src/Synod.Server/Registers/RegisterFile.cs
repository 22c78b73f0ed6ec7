using System.Globalization;
using System.Text;
using StackExchange.Redis;

namespace Synod.Server.Registers;

/// <summary>
/// Exports registers to a file. The file contains the commands that create the registers, in the
/// format of the Redis protocol. <c>redis-cli --pipe</c> loads it into any Redis. Locks are left out, because their
/// holders would not know of the copy.
/// </summary>
internal static class RegisterFile
{
    /// <summary>The first and the last command of an export are ECHO with these texts. So an import notices a cut.</summary>
    public const string Beginning = "synod register export";
    public const string End = "end of synod register export";

    public const int KeysPerReport = 10_000;

    /// <summary>With more words, the command for a large collection could exceed the limit of a change.</summary>
    private const int WordsPerCommandMax = 2048;

    /// <summary>After so many keys, the export asks which keys transactions have used.</summary>
    private const int KeysPerStep = 256;

    private const int ReadsInFlightMax = 32;

    /// <summary>The answer of PEXPIRETIME for a key that does not exist.</summary>
    private const long MissingKey = -2;

    /// <summary>
    /// Writes all registers, or those of database 0 with a prefix. The registers are read one after the other. Those
    /// that a transaction uses meanwhile are written again, so the file has no part of a transaction.
    /// </summary>
    /// <returns>The number of keys.</returns>
    public static async Task<long> ExportAsync(RegisterClient client, string prefix, Stream into, TextWriter progress)
    {
        await WriteAsync(into, "ECHO", Beginning).ConfigureAwait(false);
        await ReplaceAsync(client, "BEGIN", prefix, into).ConfigureAwait(false);
        var count = 0L;
        var further = prefix == "" ? await client.FindFurtherDatabasesAsync().ConfigureAwait(false) : [];
        foreach (var database in further.Prepend(0))
        {
            await SelectAsync(client, into, database).ConfigureAwait(false);
            await foreach (var key in RegisterKeys.ScanAsync(client, prefix).ConfigureAwait(false))
            {
                if (!await ExportKeyAsync(client, key, into, replaces: false).ConfigureAwait(false))
                {
                    continue;
                }
                if (++count % KeysPerReport == 0)
                {
                    await progress.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{count} keys"))
                        .ConfigureAwait(false);
                }
                if (count % KeysPerStep == 0)
                {
                    await ReplaceAsync(client, "CONTINUE", prefix, into).ConfigureAwait(false);
                }
            }
        }
        while (await ReplaceAsync(client, "FINISH", prefix, into).ConfigureAwait(false))
        {
            // The condition writes the keys.
        }
        await SelectAsync(client, into, 0).ConfigureAwait(false); // Another export can follow in the file.
        await WriteAsync(into, "ECHO", End).ConfigureAwait(false);
        return count;
    }

    /// <summary>Writes the keys that transactions have used. Returns whether the server has named any.</summary>
    private static async Task<bool> ReplaceAsync(RegisterClient client, string step, string prefix, Stream into)
    {
        object[] arguments = prefix == "" ? [step] : [step, prefix];
        var named = (RedisValue[])(await client.SendAsync("EXPORT", arguments).ConfigureAwait(false))!;
        var before = client.Database;
        foreach (var database in named.Chunk(2).GroupBy(static pair => (int)pair[0], static pair => (byte[])pair[1]!))
        {
            await SelectAsync(client, into, database.Key).ConfigureAwait(false);
            foreach (var keys in database.Chunk(ReadsInFlightMax))
            {
                foreach (var commands in await Task.WhenAll(keys.Select(CommandsOfAsync)).ConfigureAwait(false))
                {
                    await into.WriteAsync(commands).ConfigureAwait(false);
                }
            }
        }
        await SelectAsync(client, into, before).ConfigureAwait(false);
        return named.Length > 0;

        async Task<byte[]> CommandsOfAsync(byte[] key)
        {
            using var commands = new MemoryStream();
            await ExportKeyAsync(client, key, commands, replaces: true).ConfigureAwait(false);
            return commands.ToArray();
        }
    }

    private static async Task SelectAsync(RegisterClient client, Stream into, int database)
    {
        if (client.Database != database)
        {
            client.Select(database);
            await WriteAsync(into, "SELECT", database.ToString(CultureInfo.InvariantCulture)).ConfigureAwait(false);
        }
    }

    /// <returns>False if the key is gone. The file then deletes it only to replace an earlier entry.</returns>
    private static async Task<bool> ExportKeyAsync(RegisterClient client, byte[] key, Stream into, bool replaces)
    {
        var command = await MakingAsync(client, key).ConfigureAwait(false);
        var expires =
            command is null ? MissingKey : (long)await client.SendAsync("PEXPIRETIME", key).ConfigureAwait(false);
        if (replaces || expires != MissingKey)
        {
            await WriteAsync(into, "DEL", key).ConfigureAwait(false);
        }
        if (expires == MissingKey)
        {
            return false;
        }
        foreach (var part in command![2..].Chunk(WordsPerCommandMax))
        {
            await WriteAsync(into, [command[0], key, .. part]).ConfigureAwait(false);
        }
        if (expires > 0)
        {
            await WriteAsync(into, "PEXPIREAT", key, expires.ToString(CultureInfo.InvariantCulture))
                .ConfigureAwait(false);
        }
        return true;
    }

    /// <summary>Returns the command that creates the register with its current content; null if it has none.</summary>
    private static async Task<object[]?> MakingAsync(RegisterClient client, byte[] key)
    {
        var type = (string?)await client.SendAsync("TYPE", key).ConfigureAwait(false);
        var (make, read) = type switch
        {
            "string" => ("SET", new object[] { "GET", key }),
            "hash" => ("HSET", ["HGETALL", key]),
            "set" => ("SADD", ["SMEMBERS", key]),
            "list" => ("RPUSH", ["LRANGE", key, "0", "-1"]),
            "zset" => ("ZADD", ["ZRANGE", key, "0", "-1", "WITHSCORES"]),
            _ => ("", []),
        };
        if (read.Length == 0)
        {
            return null;
        }
        var content = await client.SendAsync((string)read[0], read[1..]).ConfigureAwait(false);
        if (content.IsNull || content.Length == 0)
        {
            return null;
        }
        var values = type == "string" ? [(RedisValue)content] : Flatten(content).ToArray();
        if (type == "zset")
        {
            for (var i = 0; i + 1 < values.Length; i += 2)
            {
                (values[i], values[i + 1]) = (values[i + 1], values[i]); // ZADD takes the score first.
            }
        }
        return [make, key, .. values.Select(static value => (object)(byte[])value!)];
    }

    /// <summary>Flattens nested arrays, because RESP3 returns the members of a sorted set as pairs.</summary>
    private static IEnumerable<RedisValue> Flatten(RedisResult result) => result.Resp2Type == ResultType.Array
        ? Enumerable.Range(0, result.Length).SelectMany(i => Flatten(result[i]))
        : [(RedisValue)result];

    private static async Task WriteAsync(Stream into, params object[] command)
    {
        await into.WriteAsync(Encoding.ASCII.GetBytes($"*{command.Length}\r\n")).ConfigureAwait(false);
        foreach (var argument in command)
        {
            var bytes = argument as byte[] ?? Encoding.UTF8.GetBytes((string)argument);
            await into.WriteAsync(Encoding.ASCII.GetBytes($"${bytes.Length}\r\n")).ConfigureAwait(false);
            await into.WriteAsync(bytes).ConfigureAwait(false);
            await into.WriteAsync("\r\n"u8.ToArray()).ConfigureAwait(false);
        }
    }
}
