using System.IO.Compression;
using System.Reflection;
using Microsoft.AspNetCore.Http;

namespace Synod.Api.Console.Files;

/// <summary>The static files of the console and the explorer. They use no memory until they are requested.</summary>
internal sealed class SiteFiles
{
    /// <summary>What a build without the explorer says.</summary>
    public const string NoExplorer =
        "This build of synod lacks the explorer for browsers. Build it without SkipBrowserExplorer=true.";

    private const string Archive = "explorer.zip";
    private const string Learn = "learn/";

    private readonly Assembly _program;
    private readonly Lazy<Dictionary<string, SiteFile>> _files;

    /// <summary>Creates the list of files.</summary>
    /// <param name="program">The assembly that has the WebAssembly files as the resource <c>explorer.zip</c>.</param>
    public SiteFiles(Assembly program)
    {
        _program = program;
        _files = new(List);
    }

    /// <summary>Whether the program was built with the explorer.</summary>
    public bool HasExplorer => _program.GetManifestResourceInfo(Archive) is not null;

    /// <summary>Writes the explorer into a directory, for any web host.</summary>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public void ExportExplorer(string directory)
    {
        foreach (var (name, file) in _files.Value.Where(each => each.Key.StartsWith(Learn, StringComparison.Ordinal)))
        {
            var path = Path.GetFullPath(Path.Combine(directory, name[Learn.Length..]));
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, file.Bytes);
        }
    }

    internal Task? TryServe(HttpContext http, string name) => _files.Value.GetValueOrDefault(name)?.ServeAsync(http);

    private Dictionary<string, SiteFile> List()
    {
        var files = new Dictionary<string, SiteFile>(StringComparer.Ordinal);
        var own = typeof(SiteFiles).Assembly;
        foreach (var resource in own.GetManifestResourceNames())
        {
            var name = resource.Replace('\\', '/');
            var file = new SiteFile(name, () => Read(own.GetManifestResourceStream(resource)!));
            // Each site has the shared files below its own path, so that the explorer works alone.
            foreach (var site in
                (string[])(name.StartsWith("shared/", StringComparison.Ordinal) ? ["console/", Learn] : [""]))
            {
                files.Add(site + name, file);
            }
        }
        using var archive = HasExplorer ? OpenArchive() : null;
        foreach (var name in archive?.Entries.Select(static entry => entry.FullName) ?? [])
        {
            files.Add($"{Learn}runtime/{name}", new SiteFile(name, () => Unpack(name)));
        }
        return files;
    }

    private ZipArchive OpenArchive() => new(_program.GetManifestResourceStream(Archive)!);

    private byte[] Unpack(string name)
    {
        using var archive = OpenArchive();
        return Read(archive.GetEntry(name)!.Open());
    }

    private static byte[] Read(Stream opened)
    {
        using var source = opened;
        using var copy = new MemoryStream();
        source.CopyTo(copy);
        return copy.ToArray();
    }
}
