using System.Diagnostics;
using System.Net.Sockets;

namespace Synod.Api.ZooKeeper.Tests.Differential;

/// <summary>Debian's ZooKeeper as one server. It takes many snapshots, and deletes no containers.</summary>
internal sealed class ReferenceServer : IAsyncDisposable
{
    private const string Jar = "/usr/share/java/zookeeper.jar";

    private readonly Process _process;

    private ReferenceServer(string directory, string[] moreSettings)
    {
        Assert.True(File.Exists(Jar), "This test needs the package zookeeper.");
        DataDirectory = Path.Combine(directory, "reference");
        var settings = Path.Combine(directory, "zoo.cfg");
        File.WriteAllLines(settings,
        [
            $"dataDir={DataDirectory}", $"clientPort={Port}", "clientPortAddress=127.0.0.1", "admin.enableServer=false",
            "maxSessionTimeout=600000", "extendedTypesEnabled=true", "forceSync=no", "snapCount=200", "preAllocSize=64",
            "4lw.commands.whitelist=*", .. moreSettings,
        ]);
        _process = Process.Start(new ProcessStartInfo(
            "java",
            [
                "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dzookeeper.jmx.log4j.disable=true",
                "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
                "-Dznode.container.checkIntervalMs=36000000", "-cp", Jar,
                "org.apache.zookeeper.server.ZooKeeperServerMain", settings,
            ])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        })!;
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    public int Port { get; } = TestPorts.Take();

    public string DataDirectory { get; }

    public static async Task<ReferenceServer> StartAsync(string directory, params string[] moreSettings)
    {
        var server = new ReferenceServer(directory, moreSettings);
        try
        {
            await ServerUnderTest.UntilAsync(server.IsServingAsync);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }

    private async Task<bool> IsServingAsync()
    {
        Assert.False(_process.HasExited, "ZooKeeper has ended.");
        try
        {
            // While it starts, ZooKeeper can leave a connection open without an answer.
            return (await RawClient.WordAsync(Port, "srvr").WaitAsync(TimeSpan.FromSeconds(2)))
                .Contains("Mode:", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is SocketException or IOException or TimeoutException)
        {
            return false;
        }
    }
}
