using System.Text;
using System.Text.RegularExpressions;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import;

/// <summary>
/// The list of the files in an <c>appendonlydir</c>. It has a line for each file: <c>file NAME seq 1 type b</c>. The
/// type is b for the base, i for later commands, and h for an obsolete file.
/// </summary>
internal static partial class AofManifest
{
    private const string Extension = ".manifest";

    /// <summary>Whether a path is a manifest, or a directory that should have one.</summary>
    public static bool IsAt(string path) => Directory.Exists(path) || Path.GetExtension(path) == Extension;

    /// <summary>The files of a manifest or of its directory, in the order of reading.</summary>
    public static List<string> PartsOf(string path)
    {
        if (Directory.Exists(path))
        {
            path = FindIn(path) is [var only] ? only : throw new InvalidDataException(
                $"{path} must have one file that ends in .manifest, as appendonlydir does");
        }
        using var stream = File.OpenRead(path);
        var (manifest, parts) = (new CommandFile(stream), new List<(string Type, string Path)>());
        while (manifest.Read() is { } line)
        {
            var pairs = line.Words.Select(Encoding.UTF8.GetString).Chunk(2)
                .ToLookup(static pair => pair[0], static pair => pair[^1]);
            parts.Add(
                (pairs["type"].ToList(), pairs["file"].ToList()) is ([("b" or "i" or "h") and var type], [var name])
                && name == Path.GetFileName(name) && !name.Contains('\0', StringComparison.Ordinal)
                ? (type, Path.Combine(Path.GetDirectoryName(path)!, name))
                : throw new InvalidDataException($"line {line.Line} of the manifest must name a file and its type"));
        }
        parts.RemoveAll(static part => part.Type == "h");
        return parts.Count == 0
            ? throw new InvalidDataException("the manifest is empty")
            : [.. parts.OrderBy(static part => part.Type != "b").Select(static part => part.Path)];
    }

    /// <summary>Refuses a file that has only a part of the data of an <c>appendonlydir</c>.</summary>
    public static void RefusePart(string path)
    {
        path = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? Path.GetFullPath(path);
        var (directory, name) = (Path.GetDirectoryName(path)!, Path.GetFileName(path));
        var numbered = NumberedName().Match(name);

        // The base keeps its plain name if Redis 7 has taken over the file of an older version.
        var manifest = Path.Combine(directory, (numbered.Success ? name[..numbered.Index] : name) + Extension);
        var parts = File.Exists(manifest) ? PartsOf(manifest) : null;
        if (parts is null ? numbered.Success : parts.Any(part => part != path && new FileInfo(part).Length > 0))
        {
            throw new InvalidDataException($"{name} is only one of the files in which Redis keeps its data; import "
                + (parts is null ? "the whole appendonlydir, or rename this file to import it alone" : directory));
        }
    }

    /// <summary>A crash can leave a temporary manifest.</summary>
    private static string[] FindIn(string directory)
    {
        var all = Directory.GetFiles(directory, "*" + Extension);
        return [.. all.Except(all.Select(file => Path.Combine(directory, "temp-" + Path.GetFileName(file))))];
    }

    [GeneratedRegex(@"\.[0-9]+\.(incr\.aof|base\.aof|base\.rdb)")]
    private static partial Regex NumberedName();
}
