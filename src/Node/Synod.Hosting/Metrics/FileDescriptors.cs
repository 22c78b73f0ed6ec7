using System.Globalization;

namespace Synod.Hosting.Metrics;

/// <summary>The file descriptors of this process.</summary>
/// <param name="Open">How many are open.</param>
/// <param name="Limit">The soft limit; infinite if there is none.</param>
internal readonly record struct FileDescriptors(int Open, double Limit)
{
    private const string Folder = "/proc/self/fd";
    private const string LimitsFile = "/proc/self/limits";
    private const string LimitName = "Max open files";

    /// <summary>Counts them. Returns null on other systems than Linux.</summary>
    public static FileDescriptors? Read()
    {
        if (!Directory.Exists(Folder))
        {
            return null;
        }
        var line = File.ReadLines(LimitsFile).First(line => line.StartsWith(LimitName, StringComparison.Ordinal));
        var limit = line[LimitName.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return new FileDescriptors(
            Directory.EnumerateFileSystemEntries(Folder).Count(),
            limit == "unlimited" ? double.PositiveInfinity : double.Parse(limit, CultureInfo.InvariantCulture));
    }
}
