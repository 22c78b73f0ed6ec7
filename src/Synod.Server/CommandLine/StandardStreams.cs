using System.Text;

namespace Synod.Server.CommandLine;

/// <summary>Moves keys and values through standard input and output, whatever their bytes are.</summary>
internal static class StandardStreams
{
    /// <summary>No server takes a longer value, and an endless pipe must not fill the memory.</summary>
    private const int ValueBytesMax = 64 << 20;

    private static readonly Stream s_output = Console.OpenStandardOutput();

    /// <exception cref="UserErrorException">The input is empty or too long.</exception>
    public static async Task<byte[]> ReadValueAsync(CancellationToken cancellation)
    {
        using var input = Console.OpenStandardInput();
        using var value = new MemoryStream();
        var buffer = new byte[ushort.MaxValue];
        while (await input.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and var length)
        {
            if (value.Length + length > ValueBytesMax)
            {
                throw new UserErrorException([$"standard input has more than {ValueBytesMax >> 20} MiB"]);
            }
            value.Write(buffer, 0, length);
        }
        // A pipe whose first command has failed would otherwise erase the stored value.
        return value.Length > 0
            ? value.ToArray()
            : throw new UserErrorException(["standard input is empty; give an empty value as the argument \"\""]);
    }

    /// <summary>A file or a pipe gets the bytes, and a terminal their text.</summary>
    public static void Write(TextWriter output, ReadOnlySpan<byte> bytes)
    {
        if (output == Console.Out && Console.IsOutputRedirected)
        {
            s_output.Write(bytes);
        }
        else
        {
            output.Write(Encoding.UTF8.GetString(bytes));
        }
    }

    public static void WriteLine(TextWriter output, ReadOnlySpan<byte> bytes) =>
        Write(output, [.. bytes, .. Encoding.UTF8.GetBytes(output.NewLine)]);
}
