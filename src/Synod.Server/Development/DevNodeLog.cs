using Synod.Primitives;
using Synod.Server.CommandLine;

namespace Synod.Server.Development;

/// <summary>The log file of one node. A full one is renamed to <c>log.old</c>.</summary>
internal sealed class DevNodeLog : IDisposable
{
    private const long FileBytesMax = 64 * 1024 * 1024;
    private static readonly string[] ShownLevels = [" WARN ", " ERROR ", " FATAL "];

    private readonly Lock _gate = new();
    private readonly string _path;
    private StreamWriter _writer;

    /// <summary>Opens the log in a node's directory to append to it.</summary>
    public DevNodeLog(string directory)
    {
        _path = Path.Combine(directory, "log");
        _writer = OpenWriter();
    }

    /// <summary>The last line about an error: the reason if the node ends.</summary>
    public string? LastError { get; private set; }

    /// <summary>Appends a line.</summary>
    /// <returns>Whether the user should see the line at once: it is a warning or worse.</returns>
    public bool Append(string line)
    {
        lock (_gate)
        {
            if (_writer.BaseStream.Position > FileBytesMax)
            {
                _writer.Dispose();
                HeldFiles.Move(_path, _path + ".old");
                _writer = OpenWriter();
            }
            _writer.WriteLine(line);
            _writer.Flush();
            var error = line.IndexOf(ShownLevels[1], StringComparison.Ordinal);
            if (error >= 0 || line.StartsWith("synod: ", StringComparison.Ordinal))
            {
                // Without time and level: the rest begins with the node's name.
                LastError = error >= 0 ? line[(error + ShownLevels[1].Length)..] : line;
            }
        }
        return ShownLevels.Any(level => line.Contains(level, StringComparison.Ordinal));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _writer.Dispose();
        }
    }

    private StreamWriter OpenWriter() => new(PrivateFiles.Open(_path, FileMode.Append));
}
