using System.Diagnostics;

namespace Synod.Api.Redis.Tests.Servers;

/// <summary>
/// A real redis-server, whose answers Synod's are compared with. Debian's package redis-tools contains it: the program
/// redis-check-rdb is the server if it is called by that name.
/// </summary>
public sealed class RealRedis : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-redis-");
    private Process? _process;

    /// <summary>The port for clients.</summary>
    public int Port { get; private set; }

    public string DataDirectory => _directory.FullName;

    public async ValueTask InitializeAsync()
    {
        var program = Path.Combine(_directory.FullName, "redis-server");
        File.CreateSymbolicLink(program, "/usr/bin/redis-check-rdb");
        Port = TestPorts.Take();
        _process = Process.Start(new ProcessStartInfo(program, $"--port {Port} --bind 127.0.0.1 --save \"\"")
        {
            WorkingDirectory = _directory.FullName,
            RedirectStandardOutput = true,
        })!;
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
            {
                _ = _process.StandardOutput.ReadToEndAsync();
                return;
            }
        }
        Assert.Fail("redis-server did not start");
    }

    public async ValueTask DisposeAsync()
    {
        _process!.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Delete(recursive: true);
    }
}
