namespace Synod.Server.CommandLine;

internal static class TemporaryFile
{
    private const int BufferBytes = 64 << 10;

    /// <summary>Only this user can open it. It loses its name at once, so a killed command leaves no data.</summary>
    public static FileStream Create()
    {
        var path = Path.GetTempFileName();
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, BufferBytes);
        File.Delete(path);
        return file;
    }
}
