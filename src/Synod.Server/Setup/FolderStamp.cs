using System.Globalization;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>Orders the copies of a member's folder. The times of files cannot, because copying changes them.</summary>
internal static class FolderStamp
{
    public const string Name = "written";

    /// <summary>Zero if the file is missing or damaged.</summary>
    public static long Read(string file) =>
        File.Exists(file) && long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var stamp)
            ? stamp
            : 0;

    /// <summary>The stamp grows if the clock goes back, and also if the folder comes from a backup.</summary>
    public static void Advance(string folder, DateTimeOffset now) => UserFiles.Use(() =>
    {
        var file = Path.Combine(folder, Name);
        var stamp = Math.Max(Read(file) + 1, now.ToUnixTimeMilliseconds());
        UserFiles.Write(file, stamp.ToString(CultureInfo.InvariantCulture));
    });
}
