namespace Synod.Hosting.Upkeep;

/// <summary>A new file for saved data. Only its owner can read it, and each write reaches the disk or fails.</summary>
internal static class SecretFile
{
    public static FileStream Create(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = OperatingSystem.IsWindows() ? FileShare.Delete : FileShare.None,
            Options = FileOptions.WriteThrough, // On Linux, Flush does not report a failed sync, but a write does.
            BufferSize = 4 << 20,
        };
        if (!OperatingSystem.IsWindows())
        {
            // The file contains every value, including secrets.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        return new FileStream(path, options);
    }
}
