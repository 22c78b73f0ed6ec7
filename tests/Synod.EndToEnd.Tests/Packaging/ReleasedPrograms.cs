using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>
/// The samples and the template of the last release, with their tests, built against the packages of today. They come
/// from the history, because a change of the present ones would hide a break.
/// </summary>
internal static partial class ReleasedPrograms
{
    private const string SampleTests = "tests/Synod.Samples.Tests";

    /// <summary>
    /// The edits that the changelog asks of users. It must show each old code, and an edit replaces the statements
    /// around that code. Empty this list with each release.
    /// </summary>
    private static readonly (string Code, string Old, string New)[] UpgradeSteps =
    [
        (
            "result is OutcomeUnknown",
            "result = await map.ExecuteAsync(command);\n    }\n    while (result is OutcomeUnknown);",
            "try { result = await map.ExecuteAsync(command); }"
            + " catch (SynodException e) when (e.IsOutcomeUnknown) { result = null!; } } while (result is null);"),
        (
            "result is not Done",
            "var result = await counter.ExecuteAsync(Counter.Add(1), CancellationToken.None);\n"
            + "        if (result is not Done)",
            "string? result = null; try { await counter.ExecuteAsync(Counter.Add(1), CancellationToken.None); }"
            + " catch (SynodException e) { result = e.Message; } if (result is not null)"),
        ("KeyRange.Prefix(\"locks/\")", "KeyRange.Prefix(\"locks/\")", "KeyRange.Prefix(\"locks/\").WithLocks()"),
        ("net10.0", "<TargetFramework>net10.0<", "<TargetFramework>net11.0<"),
        ("Synod.Storage", """<ProjectReference Include="../../src/Core/Synod.Storage/Synod.Storage.csproj" />""", ""),
    ];

    /// <summary>The exercise uses the explorer, which is no package.</summary>
    private static readonly string[] Paths =
    [
        "samples", SampleTests, "templates/content", "tests/Shared/*.cs", ":!samples/Synod.Samples.Exercise",
        $":!{SampleTests}/ExerciseTests.cs", $":!{SampleTests}/Answers", ":!*packages.lock.json",
    ];

    /// <summary>The versions of other packages are today's, because the feed has only those.</summary>
    private static readonly string[] BuildFiles =
        ["Directory.Build.props", "Directory.Packages.props", "eng/build/Version.props"];

    /// <summary>Builds the programs, and runs those of their tests that the filter selects.</summary>
    public static async Task CheckAsync(LocalFeed feed, string filter)
    {
        var root = Directory.CreateDirectory(Path.Combine(feed.Directory, "released")).FullName;
        var archive = Path.Combine(feed.Directory, "released.tar");
        await feed.RunAsync(
            "git", ["-C", SynodExecutable.Root, "archive", "-o", archive, Release.Commit, "--", .. Paths]);
        await feed.RunAsync("tar", "-xf", archive, "-C", root);
        foreach (var file in BuildFiles)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, file))!);
            File.Copy(Path.Combine(SynodExecutable.Root, file), Path.Combine(root, file));
        }
        // The template must not inherit those settings.
        var template = Path.Combine(feed.Directory, "released-template");
        Directory.Move(Path.Combine(root, "templates", "content"), template);

        var projects = FilesOf("*.csproj");
        string[] sources = [.. FilesOf("*.cs"), .. projects];
        foreach (var (code, old, @new) in UpgradeSteps)
        {
            Assert.Contains(code, old, StringComparison.Ordinal);
            Assert.True(Release.HasStep(code), $"The changelog must give the upgrade step for `{code}`.");
            Assert.NotEqual(0, Edit(sources, text => text.Replace(old, @new, StringComparison.Ordinal)));
        }
        var version = feed.VersionOf("Synod");
        Edit(projects, text => UsePackages(text, version));
        // The feed has only today's packages for tests.
        const string TemplateTests = "Synod-App.Tests/Synod-App.Tests.csproj";
        File.Copy(
            Path.Combine(SynodExecutable.Root, "templates/content", TemplateTests), Path.Combine(template, TemplateTests),
            overwrite: true);

        var solution = Path.Combine(feed.Directory, "released.slnx");
        await File.WriteAllLinesAsync(
            solution,
            ["<Solution>", .. projects.Select(static path => $"""<Project Path="{path}" />"""), "</Solution>"]);
        // A new warning breaks no program.
        await feed.DotnetAsync(
            "build", solution, "-c", "Release", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false");
        var tests = await feed.DotnetAsync(
            "test", solution, "-c", "Release", "--no-build", "--filter", filter,
            "-e", "Synod__RequestTimeout=00:01:00");
        Assert.Matches(@"Failed: +0, Passed: +[1-9].*Synod\.Samples\.Tests", tests);
        Assert.Matches(@"Failed: +0, Passed: +[1-9].*Synod-App\.Tests", tests);

        string[] FilesOf(string pattern) =>
        [
            .. Directory.GetFiles(root, pattern, SearchOption.AllDirectories),
            .. Directory.GetFiles(template, pattern, SearchOption.AllDirectories),
        ];
    }

    /// <returns>The number of changed files.</returns>
    private static int Edit(string[] files, Func<string, string> change)
    {
        var changed = 0;
        foreach (var file in files)
        {
            var before = File.ReadAllText(file);
            var after = change(before);
            File.WriteAllText(file, after);
            changed += before == after ? 0 : 1;
        }
        return changed;
    }

    private static string UsePackages(string project, string version) => LibraryReference()
        .Replace(
            ExerciseReference().Replace(project, ""),
            $"""<PackageReference Include="$1" VersionOverride="{version}" />""")
        .Replace("\"Synod.Embedding\"", "\"Synod\"", StringComparison.Ordinal)
        .Replace("SYNOD_VERSION", version, StringComparison.Ordinal);

    [GeneratedRegex("""<ProjectReference Include="\.\./\.\./src/[^"]*/([^"/]*)\.csproj" />""")]
    private static partial Regex LibraryReference();

    [GeneratedRegex("""<ProjectReference Include="[^"]*Exercise\.csproj" />""")]
    private static partial Regex ExerciseReference();
}
