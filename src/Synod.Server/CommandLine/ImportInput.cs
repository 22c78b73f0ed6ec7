using Synod.Hosting;

namespace Synod.Server.CommandLine;

/// <summary>An import reads its input twice, so a pipe is first copied into a temporary file.</summary>
internal static class ImportInput
{
    public const string StandardInput = "-";

    /// <summary>An endless pipe must not fill the disk.</summary>
    private const long PipeBytesMax = 4L << 30;

    private const int BufferBytes = 64 << 10;

    public static async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        var input = Open(name);
        if (input.CanSeek)
        {
            return input;
        }
        using (input)
        {
            var copy = TemporaryFile.Create();
            try
            {
                await CopyAsync(input, copy, cancellation).ConfigureAwait(false);
                copy.Position = 0;
                return copy;
            }
            catch
            {
                await copy.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    private static Stream Open(string name)
    {
        if (name == StandardInput)
        {
            return Console.IsInputRedirected
                ? Console.OpenStandardInput()
                : throw new IOException("standard input is a terminal; pipe the data into this command");
        }
        var path = UserPath.Resolve(name);
        return Directory.Exists(path) ? throw new IOException($"{path} is a directory") : File.OpenRead(path);
    }

    private static async Task CopyAsync(Stream pipe, FileStream copy, CancellationToken cancellation)
    {
        var buffer = new byte[BufferBytes];
        while (await pipe.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and var length)
        {
            if (copy.Position + length > PipeBytesMax)
            {
                throw new IOException($"the pipe has more than {PipeBytesMax >> 30} GiB; import a file instead");
            }
            await copy.WriteAsync(buffer.AsMemory(0, length), cancellation).ConfigureAwait(false);
        }
    }
}
