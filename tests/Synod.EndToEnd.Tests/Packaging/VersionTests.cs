using System.Text.Json.Nodes;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>NuGet caches a package by its version, so different code must not share one.</summary>
public sealed class VersionTests : IDisposable
{
    private readonly LocalFeed _feed = new();
    private string _release = "";

    public void Dispose() => _feed.Dispose();

    [Fact]
    public async Task The_version_counts_commits_and_changes_with_every_source()
    {
        await CreateRepositoryAsync();
        var released = await VersionsAsync();
        Assert.Matches(@"^3\.4\.0\.\d+$", released.Package);
        Assert.Equal("3.4.0", released.Program);

        await WriteAsync("src/B/Code.cs", "second");
        var edited = await VersionsAsync();
        Assert.NotEqual(released.Package, edited.Package);
        Assert.Equal("3.4.0-modified", edited.Program);

        await CommitAsync();
        Assert.Equal(
            (edited.Package.Replace("3.4.0.", "3.4.1.", StringComparison.Ordinal), "3.4.1"), await VersionsAsync());

        // An archive of the sources has no history, and the results of a build are no sources.
        Directory.Delete(Path.Combine(_feed.Directory, ".git"), recursive: true);
        await WriteAsync("src/B/obj/Generated.cs", "built");
        Assert.Equal((edited.Package, edited.Package), await VersionsAsync());
    }

    [Fact]
    public async Task Only_the_unchanged_commit_of_a_tag_has_its_exact_version()
    {
        await CreateRepositoryAsync();
        await GitAsync("tag", "v9.9.9-trial");
        await GitAsync("tag", "preview-v9.9.9");
        Assert.Equal("3.4.0", (await VersionsAsync()).Program);

        await GitAsync("tag", "v3.5.0");
        Assert.Equal(("3.5.0", "3.5.0"), await VersionsAsync());

        await WriteAsync("src/B/New.cs", "added");
        Assert.Matches(@"^3\.4\.0\.\d+$", (await VersionsAsync()).Package);

        await CommitAsync();
        Assert.Matches(@"^3\.4\.1\.\d+$", (await VersionsAsync()).Package);

        // The build of the image has no history.
        Directory.Delete(Path.Combine(_feed.Directory, ".git"), recursive: true);
        Assert.Equal(("3.5.0", "3.5.0"), await VersionsAsync(",TaggedVersion=3.5.0"));
    }

    private async Task CreateRepositoryAsync()
    {
        const string Targets = "eng/build/Version.targets";
        await WriteAsync(Targets, await File.ReadAllTextAsync(Path.Combine(SynodExecutable.Root, Targets)));
        await WriteAsync("src/A/A.proj", """<Project><Import Project="../../eng/build/Version.targets" /></Project>""");
        await WriteAsync("src/B/Code.cs", "first");
        await GitAsync("init");
        _release = await CommitAsync();
    }

    private async Task<(string Package, string Program)> VersionsAsync(string furtherProperties = "")
    {
        var properties = JsonNode.Parse(await _feed.DotnetAsync(
            "msbuild", "src/A/A.proj", "-t:SetPackageVersion,SetProgramVersion",
            $"-p:Version=3.4.0,ReleaseCommit={_release},ShowsItsVersion=true{furtherProperties}",
            "-getProperty:PackageVersion,InformationalVersion"))!["Properties"]!;
        return ((string)properties["PackageVersion"]!, (string)properties["InformationalVersion"]!);
    }

    private async Task<string> CommitAsync()
    {
        await GitAsync("add", "eng", "src");
        await GitAsync(
            "-c", "user.name=test", "-c", "user.email=test@example.invalid", "commit", "--no-gpg-sign", "-m", "Change");
        return (await GitAsync("rev-parse", "HEAD")).Trim();
    }

    private Task<string> GitAsync(params string[] arguments) => _feed.RunAsync("git", arguments);

    private Task WriteAsync(string file, string text)
    {
        var path = Path.Combine(_feed.Directory, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.WriteAllTextAsync(path, text);
    }
}
