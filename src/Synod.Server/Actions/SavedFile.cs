using Synod.Hosting.Upkeep;
using Synod.Primitives;
using Synod.Storage.Disks;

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
        var unfinished = file + UnfinishedEnding;
        RequirePlain(file, unfinished);
        if (File.Exists(file) && !force)
        {
            throw new IOException($"{file} already exists; --force replaces it");
        }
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

    /// <summary>A rename would put the data in the place of a link or of <c>/dev/null</c>, and not behind it.</summary>
    /// <exception cref="IOException">A path names something else than a plain or a new file.</exception>
    public static void RequirePlain(params ReadOnlySpan<string> paths)
    {
        foreach (var path in paths)
        {
            if (path == "-")
            {
                throw new IOException("this command cannot write to standard output; name a file");
            }
            if (Directory.Exists(path) || new FileInfo(path).LinkTarget is not null
                || (OperatingSystem.IsLinux() && LinuxCalls.IsSpecialFile(path)))
            {
                throw new IOException($"{path} is a directory, a link, a pipe or a device; name a plain file");
            }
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
