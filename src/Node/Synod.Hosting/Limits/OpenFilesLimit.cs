using System.Runtime.InteropServices;

namespace Synod.Hosting.Limits;

/// <summary>
/// The number of file descriptors that the operating system allows this process. Sockets, files and loaded assemblies
/// count.
/// </summary>
internal static partial class OpenFilesLimit
{
    /// <summary>The result if the operating system sets no limit.</summary>
    private const int Unlimited = 1_048_576;

    /// <summary>macOS reports no hard limit, but can refuse a soft limit above its OPEN_MAX.</summary>
    private const int MacFilesMax = 10_240;

    /// <summary>RLIMIT_NOFILE; negative on a system without it.</summary>
    private static int Resource => OperatingSystem.IsLinux() ? 7 : OperatingSystem.IsMacOS() ? 8 : -1;

    /// <summary>Reads the limit.</summary>
    public static int Read() =>
        Resource < 0 || getrlimit(Resource, out var limit) != 0 ? Unlimited : (int)Math.Min(limit.Soft, Unlimited);

    /// <summary>
    /// Raises the soft limit to the hard one. The .NET runtime does that at its start, but a native executable does
    /// not. A node never calls this, because the limit belongs to the whole process.
    /// </summary>
    /// <returns>The limit afterwards. It is unchanged if the operating system refuses.</returns>
    public static int Raise()
    {
        if (Resource >= 0 && getrlimit(Resource, out var limit) == 0)
        {
            var wanted = Math.Min(limit.Hard, OperatingSystem.IsMacOS() ? MacFilesMax : (ulong)Unlimited);
            if (wanted > limit.Soft && setrlimit(Resource, limit with { Soft = wanted }) == 0)
            {
                return (int)wanted;
            }
        }
        return Read();
    }

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, out Limit limit);

    [LibraryImport("libc")]
    private static partial int setrlimit(int resource, in Limit limit);

    private readonly record struct Limit(ulong Soft, ulong Hard);
}
