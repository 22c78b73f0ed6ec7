using System.Diagnostics;
using System.IO.Compression;
using System.Runtime.InteropServices;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>A temporary folder of packages, and a package cache that only sees this folder.</summary>
internal sealed class LocalFeed : IDisposable
{
    /// <summary>These builds have a low priority, so they are slow. A process that hangs still ends.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(20);

    /// <summary>The directory of the SDK that runs this test.</summary>
    private static readonly string DotnetRoot =
        Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    /// <summary>
    /// The packages of others that this repository was built with. It needs no connection, and has exactly the versions
    /// that the packages ask for.
    /// </summary>
    private static readonly string RestoredPackages = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    public LocalFeed()
    {
        System.IO.Directory.CreateDirectory(Packages);
        File.WriteAllText(
            Configuration,
            $"""
            <configuration>
              <packageSources>
                <clear />
                <add key="local" value="{Packages}" />
                <add key="restored" value="{RestoredPackages}" />
              </packageSources>
            </configuration>
            """);
    }

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("synod-packages-").FullName;

    public string Packages => Path.Combine(Directory, "packages");

    public string Configuration => Path.Combine(Directory, "nuget.config");

    private (string Name, string Value)[] Isolation =>
        [("NUGET_PACKAGES", Path.Combine(Directory, "cache")), ("DOTNET_ROOT", DotnetRoot)];

    /// <summary>Packs a project into the folder and opens its package.</summary>
    public async Task<ZipArchive> PackAsync(string project, string id)
    {
        // With the usual package cache, because this builds a project of the repository.
        await RunAsync(
            Path.Combine(DotnetRoot, "dotnet"),
            [],
            ["pack", Path.Combine(SynodExecutable.Root, project), "-c", "Release", "-o", Packages, "--nologo"]);
        return ZipFile.OpenRead(Assert.Single(System.IO.Directory.GetFiles(Packages, id + ".*.nupkg")));
    }

    /// <summary>Packs all libraries and the template into the folder.</summary>
    public async Task PackAllAsync()
    {
        var sources = Path.Combine(SynodExecutable.Root, "src");
        var projects = System.IO.Directory.GetFiles(sources, "*.csproj", SearchOption.AllDirectories)
            .Where(static project => Path.GetFileName(project) != "Synod.Server.csproj")
            .Append(Path.Combine(SynodExecutable.Root, "tools", "Synod.Simulation", "Synod.Simulation.csproj"))
            .Append(Path.Combine(SynodExecutable.Root, "templates", "Synod.Templates.csproj"))
            .Select(static project => $"""  <Project Path="{project}" />""");
        var solution = Path.Combine(Directory, "packages.slnx");
        await File.WriteAllTextAsync(solution, $"<Solution>\n{string.Join('\n', projects)}\n</Solution>\n");
        await RunAsync(
            Path.Combine(DotnetRoot, "dotnet"), [], ["pack", solution, "-c", "Release", "-o", Packages, "--nologo"]);
    }

    /// <summary>Creates a program outside the repository that uses a package, and runs it.</summary>
    /// <param name="package">The id of the package.</param>
    /// <param name="code">The program.</param>
    /// <param name="isNative">Whether the program is compiled in advance.</param>
    public async Task<string> RunProgramAsync(string package, string code, bool isNative)
    {
        var program = ProgramOf(package);
        await File.WriteAllTextAsync(Path.Combine(program, "Program.cs"), code);
        await File.WriteAllTextAsync(
            Path.Combine(program, "program.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk{(code.Contains("WebApplication", StringComparison.Ordinal) ? ".Web" : "")}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <UseAppHost>{isNative}</UseAppHost>
                <PublishAot>{isNative}</PublishAot>
                <InvariantGlobalization>true</InvariantGlobalization>
              </PropertyGroup>
            </Project>
            """);
        await DotnetAsync("add", program, "package", package);
        if (!isNative)
        {
            return await DotnetAsync("run", "--project", program);
        }
        var published = await DotnetAsync("publish", program, "-o", Path.Combine(program, "out"));
        Assert.DoesNotContain("warning", published, StringComparison.Ordinal);
        return await RunAsync(Path.Combine(program, "out", "program"));
    }

    /// <summary>Adds a source file of the repository to the program that uses a package.</summary>
    public void AddToProgram(string package, string file) => File.Copy(
        Path.Combine(SynodExecutable.Root, file),
        Path.Combine(ProgramOf(package), Path.GetFileName(file)));

    /// <summary>Opens a package in the folder.</summary>
    public ZipArchive Open(string id) => ZipFile.OpenRead(PathOf(id));

    /// <summary>The names of the assemblies that the build has put beside the program of a package.</summary>
    public string[] AssembliesOfProgram(string package) =>
    [
        .. System.IO.Directory.GetFiles(Path.Combine(ProgramOf(package), "bin"), "*.dll", SearchOption.AllDirectories)
            .Select(static path => Path.GetFileNameWithoutExtension(path)),
    ];

    public string VersionOf(string id) => Path.GetFileNameWithoutExtension(PathOf(id))[(id.Length + 1)..];

    /// <summary>Runs <c>dotnet</c> with the folder as its only source of packages, and returns its output.</summary>
    public Task<string> DotnetAsync(params string[] arguments) =>
        RunAsync(Path.Combine(DotnetRoot, "dotnet"), arguments);

    /// <summary>Runs a program that must succeed, and returns its output.</summary>
    public Task<string> RunAsync(string program, params string[] arguments) => RunAsync(program, Isolation, arguments);

    /// <summary>Starts <c>dotnet</c>. The caller reads its output, and ends it.</summary>
    public Process StartDotnet(params string[] arguments) =>
        Start(Path.Combine(DotnetRoot, "dotnet"), Isolation, arguments);

    public void Dispose() => System.IO.Directory.Delete(Directory, recursive: true);

    private string PathOf(string id) => Assert.Single(
        System.IO.Directory.GetFiles(Packages, id + ".*.nupkg"),
        path => char.IsAsciiDigit(Path.GetFileName(path)[id.Length + 1]));

    private string ProgramOf(string package) =>
        System.IO.Directory.CreateDirectory(Path.Combine(Directory, "program-" + package)).FullName;

    private Process Start(
        string program, IReadOnlyList<(string Name, string Value)> variables, IReadOnlyList<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // Build servers would keep the output pipes open after the command has ended.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "false";
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }
        return Process.Start(start)!;
    }

    private async Task<string> RunAsync(
        string program, IReadOnlyList<(string Name, string Value)> variables, IReadOnlyList<string> arguments)
    {
        using var process = Start(program, variables, arguments);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        using var deadline = new CancellationTokenSource(Deadline);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail(
                $"{program} {string.Join(' ', arguments)} did not end within {Deadline}: {await output}{await error}");
        }
        Assert.True(
            process.ExitCode == 0,
            $"{program} {string.Join(' ', arguments)} exited with {process.ExitCode}: {await output}{await error}");
        return (await output).ReplaceLineEndings("\n");
    }
}
