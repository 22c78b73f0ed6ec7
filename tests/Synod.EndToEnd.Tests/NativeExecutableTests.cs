using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// Parts that could fail only in a native executable, because they use reflection, events of the runtime, or native
/// libraries. Their other tests run in the .NET runtime.
/// </summary>
public sealed class NativeExecutableTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Objects_are_stored_in_RocksDB_and_described_in_JSON()
    {
        var port = TestPorts.Take();
        string[] flags = ["--listen-zeo-urls", $"zeo://127.0.0.1:{port}"];
        await using var cluster = await TestCluster.StartAsync(output, 1, flags);
        var node = cluster.Nodes[0];
        await using (var store = ObjectStore.Connect<Root>($"127.0.0.1:{port}"))
        {
            await store.WriteAsync(root => Task.FromResult(root.Text = "kept"));
        }
        Assert.Equal(0, await node.TerminateAsync());
        Assert.NotEmpty(Directory.GetFiles(node.DataDirectory, "*.sst", SearchOption.AllDirectories));
        node.Start(flags);
        await cluster.WaitUntilServingAsync(node);
        await using (var store = ObjectStore.Connect<Root>($"127.0.0.1:{port}"))
        {
            Assert.Equal("kept", await store.ReadAsync(root => Task.FromResult(root.Text)));
        }

        using var probe = new TcpClient();
        await probe.ConnectAsync(IPAddress.Loopback, port);
        await probe.GetStream().WriteAsync("\0\0\0\u0004ruok"u8.ToArray());
        using var answer = new StreamReader(probe.GetStream(), Encoding.Latin1);
        var status = await answer.ReadToEndAsync().WaitAsync(TestCluster.Patience);
        Assert.Contains("\"lock_time\":null,\"timeout-thread-is-alive\":true", status, StringComparison.Ordinal);
        foreach (var page in (string[])["/console/status", "/console/objects"])
        {
            Assert.StartsWith("{", (await cluster.GetTextAsync(node, page)).TrimStart('['), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_executable_without_its_libraries_says_what_to_do()
    {
        var (synod, directory) = (await SynodExecutable.PathAsync(), Directory.CreateTempSubdirectory("synod-test-"));
        try
        {
            foreach (var file in Directory.GetFiles(Path.GetDirectoryName(synod)!)
                .Where(file => file == synod || Path.GetExtension(file) is ".dll" or ".json"))
            {
                File.Copy(file, Path.Combine(directory.FullName, Path.GetFileName(file)));
            }
            var port = TestPorts.Take(4);
            var result = await RunningCommand.RunAsync(
                Path.Combine(directory.FullName, Path.GetFileName(synod)), "serve",
                "--data-dir", Path.Combine(directory.FullName, "data"),
                "--listen-client-urls", $"http://127.0.0.1:{port}",
                "--listen-peer-urls", $"http://127.0.0.1:{port + 1}",
                "--listen-redis-urls", $"redis://127.0.0.1:{port + 2}",
                "--listen-zeo-urls", $"zeo://127.0.0.1:{port + 3}");
            Assert.Equal(1, result.ExitCode);
            Assert.Contains("cannot start: a library cannot be loaded", result.Everything, StringComparison.Ordinal);
            Assert.Contains("glibc 2.34", result.Everything, StringComparison.Ordinal);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Pauses_of_the_garbage_collector_are_measured()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        await TestCluster.WaitAsync("a pause is reported", async () =>
        {
            await cluster.PutEventuallyAsync("garbage", new string('a', 1_000_000), cluster.Nodes[0]);
            return await cluster.MetricAsync(cluster.Nodes[0], "dotnet_gc_pause_longest_seconds") > 0;
        });
    }

    [Theory]
    [InlineData("DOTNET_GCHeapHardLimit=0x10000000")]
    [InlineData("COMPlus_GCHeapHardLimit=10000000")]
    public async Task A_limit_of_the_heap_is_never_ignored_without_a_warning(string variable)
    {
        var place = NodePlace.Here with { Launcher = ["env", variable] };
        await using var cluster = await TestCluster.StartAsync(output, [place], static _ => Task.CompletedTask);
        var node = cluster.Nodes[0];
        await node.WaitForLineAsync("limits in bytes");
        Assert.NotEqual(node.HasLine($"memory={0x10000000} "), node.HasLine("GCHeapHardLimit was ignored"));
    }

    private sealed class Root
    {
        public string Text { get; set; } = "";
    }
}
