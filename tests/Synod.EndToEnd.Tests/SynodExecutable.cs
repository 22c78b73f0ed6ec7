using System.Runtime.InteropServices;

namespace Synod.EndToEnd.Tests;

/// <summary>The executable that the tests start.</summary>
internal static class SynodExecutable
{
    /// <summary>The repository's directory.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>The build in <c>TESTED_SYNOD</c>, such as the native one, or that of the tests' own build.</summary>
    public static Task<string> PathAsync() =>
        Task.FromResult(Environment.GetEnvironmentVariable("TESTED_SYNOD") ?? UseBuildForTheRuntime());

    private static string UseBuildForTheRuntime()
    {
        // Without this variable, the executable does not find a runtime in the user's home directory.
        Environment.SetEnvironmentVariable(
            "DOTNET_ROOT", Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory()));
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(
            Root, "src", "Synod.Server", "bin", framework.Parent!.Name, framework.Name,
            RuntimeInformation.RuntimeIdentifier, OperatingSystem.IsWindows() ? "synod.exe" : "synod");
    }

    private static string FindRoot()
    {
        var directory = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(directory, "Synod.slnx")))
        {
            directory = Path.GetDirectoryName(directory) ?? throw new InvalidOperationException(
                "Not in the repository.");
        }
        return directory;
    }
}
