using System.Text;
using System.Text.Unicode;
using Synod.Server.Commands;

namespace Synod.Server.CommandLine;

/// <summary>The arguments of this process on Linux, where .NET replaces each byte that is not UTF-8.</summary>
internal static class OwnArguments
{
    /// <summary>The bytes of the last arguments.</summary>
    public static List<byte[]> BytesOf(string[] lastArguments) =>
        lastArguments.Any(static text => text.Contains('\uFFFD', StringComparison.Ordinal))
            ? ReadList("/proc/self/cmdline")[^lastArguments.Length..]
            : [.. lastArguments.Select(Encoding.UTF8.GetBytes)];

    /// <summary>The place of an argument that would name another key or file than the user has written.</summary>
    public static int? FirstOtherThanUtf8(string[] arguments)
    {
        var place = BytesOf(arguments).FindIndex(static bytes => !Utf8.IsValid(bytes));
        var isPassedOn = place >= 0 && arguments[0] == LockCommand.Name && arguments.Take(place).Contains("--");
        return place < 0 || isPassedOn ? null : place + 1;
    }

    /// <summary>Reads a file of <c>/proc</c> whose entries end with a zero.</summary>
    public static List<byte[]> ReadList(string path) =>
        [.. Encoding.Latin1.GetString(File.ReadAllBytes(path)).Split('\0')[..^1].Select(Encoding.Latin1.GetBytes)];
}
