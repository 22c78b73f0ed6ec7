using System.Globalization;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>
/// Tells whether a member's folder descends from the installed one. A time alone cannot, because an old copy gets a
/// new time when it is written again.
/// </summary>
/// <param name="Own">The number of the last change; zero if its file is missing or damaged.</param>
/// <param name="Earlier">The numbers of the changes before it, oldest first.</param>
internal sealed record FolderStamp(long Own, IReadOnlyList<long> Earlier)
{
    public const string Name = "written";

    private const string EarlierName = "written-before";
    private const int EarlierMax = 1000;

    public static FolderStamp None { get; } = new(0, []);

    public static long Parse(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var own) ? own : 0;

    public static FolderStamp Read(string folder) => UserFiles.Use(() => new FolderStamp(
        Parse(TextOf(Path.Combine(folder, Name))),
        [.. TextOf(Path.Combine(folder, EarlierName)).Split('\n').Select(Parse).Where(static each => each != 0)]));

    /// <summary>The stamp grows even if the clock goes back.</summary>
    public static void Advance(string folder, DateTimeOffset now)
    {
        var last = Read(folder);
        var earlier = last.Earlier.Append(last.Own).Where(static each => each != 0).TakeLast(EarlierMax);
        new FolderStamp(Math.Max(last.Own + 1, now.ToUnixTimeMilliseconds()), [.. earlier]).Write(folder);
    }

    /// <summary>A number from before the list counts too, because the list is limited, and 0.5.0 kept none.</summary>
    public bool DescendsFrom(long installed) =>
        installed == Own || Earlier.Contains(installed) || installed < Earlier.Append(Own).Min();

    public void Write(string folder)
    {
        UserFiles.Write(Path.Combine(folder, EarlierName), string.Join('\n', Earlier));
        UserFiles.Write(Path.Combine(folder, Name), Own.ToString(CultureInfo.InvariantCulture));
    }

    private static string TextOf(string file) => File.Exists(file) ? UserFiles.ReadText(file) : "";
}
