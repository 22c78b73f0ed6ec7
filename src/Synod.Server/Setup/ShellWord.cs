namespace Synod.Server.Setup;

/// <summary>Writes a word of a command, so that a shell takes it as text.</summary>
internal static class ShellWord
{
    /// <summary>For a command that is printed for the operator's own shell.</summary>
    public static string Of(string text)
    {
        if (!OperatingSystem.IsWindows())
        {
            return ForSh(text);
        }
        return text.All(static c => IsPlain(c) || c == '\\') ? text : $"\"{text}\"";
    }

    /// <summary>For the shell of a member's machine.</summary>
    public static string ForSh(string text) => text.Length > 0 && text.All(IsPlain)
        ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    public static string Line(params IEnumerable<string> words) => string.Join(' ', words.Select(ForSh));

    private static bool IsPlain(char c) => char.IsLetterOrDigit(c) || "/-_.,:+@".Contains(c, StringComparison.Ordinal);
}
