using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Synod.Api.Etcd.Tests;

/// <summary>The result of a client process.</summary>
public sealed record ToolResult(int ExitCode, string Output, string Errors)
{
    /// <summary>The lines of the output.</summary>
    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}

/// <summary>Runs installed client programs. If one is missing, the test fails with the name of its package.</summary>
public static class Tool
{
    /// <summary>Runs a program and waits for its end.</summary>
    public static async Task<ToolResult> RunAsync(
        string program, string package, IReadOnlyList<string> arguments, string input = "",
        params (string Name, string Value)[] variables)
    {
        using var process = Start(program, package, arguments, variables);
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        using var deadline = new CancellationTokenSource(Deadlines.Process);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            var printed = await output + await errors;
            Assert.Fail($"{program} {string.Join(' ', arguments)} did not end within {Deadlines.Process}: {printed}");
        }
        return new ToolResult(process.ExitCode, await output, await errors);
    }

    /// <summary>Starts a program with redirected input, output and error output.</summary>
    public static Process Start(
        string program, string package, IReadOnlyList<string> arguments, params (string Name, string Value)[] variables)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            Assert.Fail($"'{program}' cannot be started ({e.Message}): install the package {package}.");
            throw;
        }
    }
}
