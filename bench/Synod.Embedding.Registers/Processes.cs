using System.Diagnostics;
using System.Text.Json;

namespace Synod.Embedding.Registers;

/// <summary>Three instances of the application, and a second cluster of three servers.</summary>
internal sealed class Processes(string synod, string parent) : IDisposable
{
    public const int FirstPort = 24700;

    private readonly DirectoryInfo _data =
        Directory.CreateDirectory(Path.Combine(parent, $"registers-{Environment.ProcessId}"));

    private readonly List<Process> _instances = [];
    private readonly List<Process> _servers = [];

    public static IReadOnlyList<string> RedisAddresses { get; } = Addresses(3);

    public async Task StartAsync()
    {
        var peers = Addresses(6).ConvertAll(static address => $"http://{address}");
        var clients = Addresses(9).ConvertAll(static address => $"http://{address}");
        for (var i = 0; i < 3; i++)
        {
            _instances.Add(Start(Environment.ProcessPath!, "instance", $"n{i}", $"instance{i}"));
            _servers.Add(Start(
                synod, "serve", "--name", $"s{i}", "--data-dir", $"server{i}", "--log-level", "error",
                "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
                "--listen-client-urls", clients[i], "--advertise-client-urls", clients[i],
                "--initial-cluster", string.Join(',', peers.Select(static (url, place) => $"s{place}={url}")),
                "--listen-redis-urls", $"redis://{RedisAddresses[i]}"));
        }
        await AskAsync(static _ => "read 0 0");
    }

    /// <summary>Gives each instance a line, and returns their answers.</summary>
    public async Task<List<Load[]>> AskAsync(Func<int, string> lineOf) =>
    [
        .. await Task.WhenAll(_instances.Select(async (instance, i) =>
        {
            await instance.StandardInput.WriteLineAsync(lineOf(i));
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
        foreach (var process in _instances.Concat(_servers))
        {
            process.Kill();
            process.WaitForExit();
        }
        _data.Delete(recursive: true);
    }

    private static List<string> Addresses(int offset) =>
        [.. Enumerable.Range(FirstPort + offset, 3).Select(static port => $"127.0.0.1:{port}")];

    private Process Start(string program, params string[] arguments) =>
        Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _data.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
}
