namespace Synod.Hosting;

/// <summary>Reads a path from a settings file or a variable, where no shell has expanded or trimmed it.</summary>
internal static class UserPath
{
    /// <summary>
    /// Removes white space around the path, and replaces a leading <c>~</c> by the home directory. A path that exists
    /// as written stays unchanged, because it can hold the data of a node.
    /// </summary>
    public static string Resolve(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var path = text.Trim();
        var isInHome = path == "~"
            || (path is ['~', var next, ..] && (next == '/' || next == Path.DirectorySeparatorChar));
        if (isInHome && Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) is { Length: > 0 } home)
        {
            path = Path.Join(home, path.AsSpan(Math.Min(path.Length, 2)));
        }
        // The disk is asked only if that matters, because the path can lead to a mount that hangs.
        return path == text || Path.Exists(text) ? text : path;
    }
}
