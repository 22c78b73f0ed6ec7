using System.Diagnostics;
using Synod.EndToEnd.Tests;

namespace Synod.Api.Console.Tests;

/// <summary>Runs the programs that fill the stores.</summary>
internal static class Programs
{
    public static Task PythonAsync(string script, params string[] arguments) =>
        RunAsync("/usr/bin/python3", ["-c", script, .. arguments]);

    public static async Task SynodAsync(params string[] arguments) =>
        await RunAsync(await SynodExecutable.PathAsync(), arguments);

    public static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, string.Concat(texts));
    }
}
