namespace Synod.Server.Setup;

/// <summary>Writes a word of a printed command, so that a shell takes it as text.</summary>
internal static class ShellWord
{
    public static string Of(string text)
    {
        if (text.All(IsPlain))
        {
            return text;
        }
        return OperatingSystem.IsWindows() ? $"\"{text}\"" : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static bool IsPlain(char c) =>
        char.IsLetterOrDigit(c) || c == Path.DirectorySeparatorChar || "/-_.,:+@".Contains(c, StringComparison.Ordinal);
}
