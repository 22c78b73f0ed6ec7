using Synod.Hosting.Upkeep;

namespace Synod.Server.Actions;

/// <summary>Writes a file that appears under its name only when it is complete and durable.</summary>
internal static class SavedFile
{
    private const string UnfinishedEnding = ".part";

    /// <summary>Creates the file. After an exception, nothing of it is left.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="force">Whether an existing file may be replaced.</param>
    /// <param name="syncDirectory">Syncs a directory, which makes the names of its files durable.</param>
    /// <param name="write">Writes the content.</param>
    /// <exception cref="IOException">The file exists, or cannot be written.</exception>
    public static async Task<T> WriteAsync<T>(
        string file, bool force, Action<string> syncDirectory, Func<FileStream, Task<T>> write)
    {
        if (File.Exists(file) && !force)
        {
            throw new IOException($"{file} already exists; --force replaces it");
        }
        var unfinished = file + UnfinishedEnding;
        var stream = Create(unfinished);
        await using (stream.ConfigureAwait(false))
        {
            // The open stream is the lock, so the name means this file until it is moved or deleted.
            T result;
            try
            {
                result = await write(stream).ConfigureAwait(false);
                stream.Flush(flushToDisk: true);
                HeldFiles.Move(unfinished, file, overwrite: force);
            }
            catch
            {
                Discard(unfinished);
                throw;
            }
            syncDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
            return result;
        }
    }

    private static FileStream Create(string unfinished)
    {
        // A leftover file may be readable by other users, and overwriting it would keep its mode.
        if (File.Exists(unfinished))
        {
            // This fails while another command writes the file. That command would give its name to this one's part.
            new FileStream(unfinished, FileMode.Open, FileAccess.Read, FileShare.None, 0, FileOptions.DeleteOnClose)
                .Dispose();
        }
        return SecretFile.Create(unfinished);
    }

    // The caller reports the first failure. A file that cannot be deleted usually fails for the same reason.
    private static void Discard(string unfinished)
    {
        try
        {
            File.Delete(unfinished);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }
}
