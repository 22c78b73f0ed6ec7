using System.Diagnostics;
using System.Text.Json;

namespace Synod.Embedding.Registers;

/// <summary>Three instances of the application.</summary>
internal sealed class Processes : IDisposable
{
    public const int FirstPort = 24700;

    private readonly DirectoryInfo _data;
    private readonly List<Process> _instances;

    public Processes(string parent)
    {
        _data = Directory.CreateDirectory(Path.Combine(parent, $"registers-{Environment.ProcessId}"));
        _instances =
            [.. Enumerable.Range(0, 3).Select(i => Start(Environment.ProcessPath!, "instance", $"n{i}", $"n{i}"))];
    }

    /// <summary>Gives each instance a line, and returns their answers.</summary>
    public async Task<List<Load[]>> AskAsync(string line) =>
    [
        .. await Task.WhenAll(_instances.Select(async (instance, i) =>
        {
            await instance.StandardInput.WriteLineAsync(line);
            var answer = await instance.StandardOutput.ReadLineAsync() ?? throw new IOException($"n{i} has ended.");
            return JsonSerializer.Deserialize(answer, Json.Default.LoadArray)!;
        })),
    ];

    public async Task FreezeAsync(int instance, TimeSpan time)
    {
        var id = _instances[instance].Id;
        using var shell = Start("sh", "-c", $"kill -STOP {id}; sleep {time.TotalSeconds}; kill -CONT {id}");
        await shell.WaitForExitAsync();
    }

    public void Dispose()
    {
        foreach (var process in _instances)
        {
            process.Kill();
            process.WaitForExit();
        }
        _data.Delete(recursive: true);
    }

    private Process Start(string program, params string[] arguments) =>
        Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _data.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
}
