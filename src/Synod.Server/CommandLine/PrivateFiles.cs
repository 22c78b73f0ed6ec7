namespace Synod.Server.CommandLine;

/// <summary>Creates files and directories for data, which only their owner may read.</summary>
internal static class PrivateFiles
{
    private const int BufferBytesDefault = 4096;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Opens a file for writing. A file that exists becomes private too.</summary>
    public static FileStream Open(string path, FileMode mode, int bufferBytes = BufferBytesDefault)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = mode == FileMode.Append ? FileAccess.Write : FileAccess.ReadWrite,
            BufferSize = bufferBytes,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
            if (mode != FileMode.CreateNew && File.Exists(path))
            {
                File.SetUnixFileMode(path, OwnerOnly);
            }
        }
        return new FileStream(path, options);
    }

    /// <summary>A directory that exists keeps its mode, because the user has chosen it.</summary>
    public static void CreateDirectory(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
}
