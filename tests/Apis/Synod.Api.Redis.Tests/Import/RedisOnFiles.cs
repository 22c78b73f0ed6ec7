using System.Diagnostics;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Import;

/// <summary>A real redis-server that starts from the files of a directory.</summary>
internal sealed class RedisOnFiles : IDisposable
{
    private readonly Process _process;

    private RedisOnFiles(Process process, int port) => (_process, Client) = (process, new RespClient(port));

    public RespClient Client { get; }

    /// <summary>Returns null if Redis refuses the files.</summary>
    public static RedisOnFiles? TryStart(string directory, string options)
    {
        var (program, port) = (Path.Combine(directory, "redis-server"), TestPorts.Take());
        File.CreateSymbolicLink(program, "/usr/bin/redis-check-rdb");
        var process = Process.Start(new ProcessStartInfo(
            program, $"--port {port} --bind 127.0.0.1 --save \"\" --appendfsync no {options}")
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        })!;
        while (process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
            {
                _ = process.StandardOutput.ReadToEndAsync();
                return new RedisOnFiles(process, port);
            }
        }
        process.Dispose();
        return null;
    }

    public void Dispose()
    {
        Client.Dispose();
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
