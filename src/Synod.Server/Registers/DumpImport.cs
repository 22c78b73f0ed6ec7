using System.Globalization;
using Synod.Api.Redis.Import;
using Synod.Server.Actions;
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
        var rounds = Batches.Of(
            dump.Keys(now), KeysPerRound, BytesPerRound,
            static key => key.Key.Length + key.Value.Words.Sum(static word => word.Length));
        foreach (var round in rounds)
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

    private static async Task WriteAsync(RegisterClient client, List<DumpedKey> round, long done)
    {
        try
        {
            await Task.WhenAll(round.Select(key => RegisterWriter.WriteAsync(
                client, key.Database, key.Key,
                new RegisterValue(key.Value.Kind, [.. key.Value.Words], key.Value.Expires ?? 0), RegisterWriter.Any)))
                .ConfigureAwait(false);
        }
        catch (UserErrorException failed)
        {
            throw new UserErrorException(
                $"{failed.Message}. {done} keys were written, and {round.Count} may be; import again", failed.ExitCode);
        }
    }
}
