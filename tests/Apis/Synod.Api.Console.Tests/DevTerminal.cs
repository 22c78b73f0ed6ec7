using System.Diagnostics;
using System.Threading.Channels;
using Synod.EndToEnd.Tests;

namespace Synod.Api.Console.Tests;

/// <summary><c>synod dev</c> on a real terminal, which <c>script</c> of util-linux provides.</summary>
public sealed class DevTerminal : IAsyncLifetime
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-console-").FullName;
    private readonly int _firstPort = TestPorts.TakeForDev();
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private Process _script = null!;

    public int RedisPort => _firstPort + 4_000;

    public int ZooKeeperPort => _firstPort - 198;

    public string S3Url => $"http://127.0.0.1:{_firstPort + 6_621}";

    public string ZeoUrl => $"zeo://127.0.0.1:{_firstPort + 5_721}";

    public string UrlOf(int node) => $"http://127.0.0.1:{_firstPort + (node == 1 ? 0 : node * 10_000)}";

    public async ValueTask InitializeAsync()
    {
        var command = $"stty cols 100 rows 30; exec '{await SynodExecutable.PathAsync()}' dev --zodb --s3 "
            + $"--zookeeper --data-dir '{_directory}' --first-client-port {_firstPort}";
        _script = Process.Start(new ProcessStartInfo("script", ["-qefc", command, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["TERM"] = "xterm-256color", ["SHELL"] = "/bin/sh" },
        })!;
        _script.OutputDataReceived += (_, line) =>
            _ = line.Data is null ? _lines.Writer.TryComplete() : _lines.Writer.TryWrite(line.Data);
        _script.BeginOutputReadLine();
        await PressAsync("", "leads, 3 of 3 up");
    }

    /// <summary>Presses keys, and waits until the terminal draws a text afterwards.</summary>
    public async Task PressAsync(string keys, string expected)
    {
        List<string> seen = [];
        while (_lines.Reader.TryRead(out var earlier))
        {
            seen.Add(earlier);
        }
        await _script.StandardInput.WriteAsync(keys);
        using var deadline = new CancellationTokenSource(Patience);
        using var ending = deadline.Token.Register(() => _lines.Writer.TryComplete());
        await foreach (var line in _lines.Reader.ReadAllAsync())
        {
            if (line.Contains(expected, StringComparison.Ordinal))
            {
                return;
            }
            seen.Add(line);
        }
        Assert.Fail($"The terminal did not show \"{expected}\":\n{string.Join('\n', seen.TakeLast(30))}");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await PressAsync("q", "Stopped.");
        }
        finally
        {
            _script.Kill(entireProcessTree: true);
            _script.Dispose();
            Directory.Delete(_directory, recursive: true);
        }
    }
}
