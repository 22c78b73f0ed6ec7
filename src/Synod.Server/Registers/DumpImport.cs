using System.Globalization;
using System.Text;
using Synod.Api.Redis.Import;
using Synod.Server.CommandLine;

namespace Synod.Server.Registers;

/// <summary>Imports the data files of Redis. It names all that registers cannot hold before it writes.</summary>
internal static class DumpImport
{
    /// <summary>So many keys are written at the same time.</summary>
    private const int KeysPerRound = 200;

    /// <summary>A round ends at this size, so that it fits the memory of a small node.</summary>
    private const int BytesPerRound = 1 << 20;

    /// <summary>Returns null if the path is no data file of Redis.</summary>
    /// <exception cref="UserErrorException">The files are damaged or cannot be read.</exception>
    public static RedisDump? TryRead(string path)
    {
        try
        {
            return RedisDump.IsDump(path) ? RedisDump.Read(path) : null;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new UserErrorException(
                $"{e.Message.TrimEnd('.')}. No key was written", SynodCommandLine.ExitCodeFailure);
        }
        catch (OutOfMemoryException)
        {
            throw OutOfMemory("No key was written");
        }
    }

    /// <returns>The number of keys.</returns>
    public static async Task<long> RunAsync(RegisterClient client, RedisDump dump, bool skipsUnsupported,
        TextWriter progress)
    {
        foreach (var warning in dump.Warnings)
        {
            await progress.WriteLineAsync($"warning: {warning}").ConfigureAwait(false);
        }
        try
        {
            return await WriteAllAsync(client, dump, skipsUnsupported, progress).ConfigureAwait(false);
        }
        catch (OutOfMemoryException)
        {
            throw OutOfMemory("Some keys may have been written");
        }
    }

    private static UserErrorException OutOfMemory(string state) => new(
        "the import holds all keys in memory, and this process has too little; run it on a machine or in a container "
        + $"with more memory. {state}",
        SynodCommandLine.ExitCodeFailure);

    private static async Task<long> WriteAllAsync(
        RegisterClient client, RedisDump dump, bool skipsUnsupported, TextWriter progress)
    {
        var now = DateTimeOffset.UtcNow;
        var omissions = dump.Omissions(now).ToList();
        foreach (var omission in omissions)
        {
            await progress.WriteLineAsync($"cannot import {omission}").ConfigureAwait(false);
        }
        if (omissions.Count > 0 && !skipsUnsupported)
        {
            throw new UserErrorException(
                "No key was written. Add --skip-unsupported to import the rest", SynodCommandLine.ExitCodeFailure);
        }
        var count = 0L;
        foreach (var round in RoundsOf(dump.Keys(now)))
        {
            await WriteAsync(client, round, count).ConfigureAwait(false);
            count += round.Count;
            if (count % RegisterFile.KeysPerReport < round.Count)
            {
                await progress.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{count} keys"))
                    .ConfigureAwait(false);
            }
        }
        return count;
    }

    private static IEnumerable<List<DumpedKey>> RoundsOf(IEnumerable<DumpedKey> keys)
    {
        var (round, bytes) = (new List<DumpedKey>(), 0);
        foreach (var key in keys)
        {
            if (round.Count == KeysPerRound || bytes > BytesPerRound
                || (round.Count > 0 && round[0].Database != key.Database))
            {
                yield return round;
                (round, bytes) = ([], 0);
            }
            round.Add(key);
            bytes += key.Commands.Sum(static command => command.Sum(static word => word.Length));
        }
        if (round.Count > 0)
        {
            yield return round;
        }
    }

    /// <summary>
    /// A string replaces its key. All deletions come first, because each would wait for the writes before it.
    /// </summary>
    private static async Task WriteAsync(RegisterClient client, List<DumpedKey> round, long done)
    {
        client.Select(round[0].Database);
        try
        {
            await Task.WhenAll(round.Where(static key => !key.Commands[0][0].AsSpan().SequenceEqual("SET"u8))
                .Select(key => client.SendAsync("DEL", key.Key.ToArray()))).ConfigureAwait(false);
            await Task.WhenAll(round.Select(async key =>
            {
                foreach (var command in key.Commands)
                {
                    await client.SendAsync(Encoding.ASCII.GetString(command[0]), [.. command.Skip(1)])
                        .ConfigureAwait(false);
                }
            })).ConfigureAwait(false);
        }
        catch (UserErrorException failed)
        {
            throw new UserErrorException(
                $"{failed.Message}. {done} keys are complete, and {round.Count} may be incomplete; import again",
                    failed.ExitCode);
        }
    }
}
