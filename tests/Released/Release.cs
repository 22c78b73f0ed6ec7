namespace Synod.Testing;

/// <summary>The names that the last release had. Programs that were written against it use them.</summary>
internal static class Release
{
    /// <summary>Whether this run records a new release instead of comparing with the last one.</summary>
    public static bool IsRecording => Environment.GetEnvironmentVariable("RECORD_RELEASE") == "1";

    /// <summary>The full path of a file in <c>tests/Released</c>.</summary>
    public static string PathOf(string file)
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Synod.slnx")))
        {
            root = root.Parent ?? throw new InvalidOperationException("No Synod.slnx above " + AppContext.BaseDirectory);
        }
        return Path.Combine(root.FullName, "tests", "Released", file);
    }

    /// <summary>The lines of a list.</summary>
    public static string[] Read(string list)
    {
        var lines = File.ReadAllLines(PathOf(list));
        Assert.NotEmpty(lines);
        return lines;
    }

    /// <summary>Fails if a name of the list is gone. Recording adds the new names, and removes none.</summary>
    public static void AssertKept(string list, IEnumerable<string> present)
    {
        var names = present.ToHashSet(StringComparer.Ordinal);
        if (IsRecording)
        {
            var before = File.Exists(PathOf(list)) ? Read(list) : [];
            File.WriteAllLines(PathOf(list), before.Union(names).Order(StringComparer.Ordinal));
        }
        AssertNone(Read(list).Where(name => !names.Contains(name)), "The release had these, so keep them working");
    }

    /// <summary>Fails with the given advice, and all names.</summary>
    public static void AssertNone(IEnumerable<string> names, string advice)
    {
        var text = string.Join('\n', names);
        Assert.True(text.Length == 0, $"{advice}:\n{text}");
    }
}
