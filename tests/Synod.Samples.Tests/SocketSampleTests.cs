using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Synod.Samples.Tests;

/// <summary>Three processes of basic Paxos are killed, and propose other values after their restart.</summary>
public sealed class SocketSampleTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-sockets-");
    private readonly int _port = TestPorts.Take(4);
    private readonly List<Process> _running = [];

    public void Dispose()
    {
        KillAll();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task The_choice_survives_the_death_of_all_processes()
    {
        var chosen = await AgreeAsync(Start(1, "apple"), Start(2, "pear"));
        Assert.Matches("^chosen: (apple|pear)$", chosen);
        KillAll();

        // In this majority, only the disk of process 2 has the value.
        Assert.Equal(chosen, await AgreeAsync(Start(2, "plum"), Start(3, "fig")));

        using var stranger = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await stranger.SendAsync("no frame"u8.ToArray(), new IPEndPoint(IPAddress.Loopback, _port + 2));
        Assert.StartsWith("a message is lost", await _running[0].StandardError.ReadLineAsync().WaitAsync(Patience));
        _running[1].Kill();
        Assert.Equal(chosen, await AgreeAsync(Start(1, "lime")));
    }

    private static async Task<string?> AgreeAsync(params Process[] processes)
    {
        var lines = Task.WhenAll(processes.Select(static process => process.StandardOutput.ReadLineAsync()));
        return Assert.Single((await lines.WaitAsync(Patience)).Distinct());
    }

    private Process Start(int number, string wish)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Synod.Samples.Sockets");
        _running.Add(Process.Start(new ProcessStartInfo(program, [$"{number}", wish, $"{_port}"])
        {
            WorkingDirectory = _directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!);
        return _running[^1];
    }

    private void KillAll()
    {
        foreach (var process in _running)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        _running.Clear();
    }
}
