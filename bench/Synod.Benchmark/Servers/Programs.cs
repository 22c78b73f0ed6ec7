using System.Diagnostics;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>Finds and runs commands.</summary>
internal static class Programs
{
    /// <summary>The file with this absolute path, or with this name in <c>PATH</c>; null if there is none.</summary>
    public static string? Find(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Select(folder => Path.GetFullPath(Path.Combine(folder, name))).FirstOrDefault(File.Exists);

    /// <summary>Returns the output of a command that succeeds.</summary>
    public static string Run(string program, params string[] arguments) =>
        RunAsync(program, arguments).GetAwaiter().GetResult();

    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? texts[0]
            : throw new BenchmarkException(
                $"{Path.GetFileName(program)} has ended with {process.ExitCode}: {texts[1].Trim()}");
    }
}
