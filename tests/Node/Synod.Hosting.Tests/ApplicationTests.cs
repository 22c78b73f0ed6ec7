using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Http;
using Synod.Node.Settings;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Storage.Memory;

namespace Synod.Hosting.Tests;

/// <summary>What an application's settings, tokens, files and threads may do to its node.</summary>
[Trait("Category", "Slow")]
public sealed class ApplicationTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-application-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_node_with_the_shortest_heartbeat_starts_and_stops()
    {
        var options = Options() with { HeartbeatInterval = TimeSpan.FromMilliseconds(1) };

        var node = await StartAsync(options).WaitAsync(Deadline);

        await ReadyAsync(node);
        await node.StopAsync().WaitAsync(Deadline);
    }

    /// <summary>Without an answer, the node takes its directory for that of another cluster.</summary>
    [Fact]
    public async Task A_start_that_is_cancelled_during_an_inquiry_does_not_blame_the_directory()
    {
        var options = Options();
        await using (var node = await StartAsync(options))
        {
            await ReadyAsync(node);
        }
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var other = new ClusterMember("other", new NodeUrl("127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port));
        using var cancellation = new CancellationTokenSource();
        var changed = options with { InitialCluster = [.. options.InitialCluster, other] };

        var start = StartAsync(changed, cancellation.Token);
        using var inquiry = await silent.AcceptSocketAsync().WaitAsync(Deadline);
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    [Theory]
    [InlineData("begun-registers")]
    [InlineData("restoring")]
    public async Task A_node_in_memory_ignores_the_files_at_its_path(string file)
    {
        var options = Options() with { FilesInMemory = new MemoryMedium() };
        File.Create(Path.Combine(Directory.CreateDirectory(options.DataDirectory).FullName, file)).Dispose();

        await using var node = await StartAsync(options);

        Assert.Equal([StoreName.Keys], node.State.Stores.Select(static status => status.Store));
    }

    [Fact]
    public async Task An_export_does_not_continue_in_the_context_of_its_caller()
    {
        await using var node = await StartAsync(WithRegisters(Options()));
        await ReadyAsync(node);
        using var export = new WholeTransactions(node.Registers!);

        Assert.Equal(0, await CountingContext.PostsOfAsync(() => export.BeginAsync(default)));
        Assert.Equal(0, await CountingContext.PostsOfAsync(() => export.FinishAsync(default)));
    }

    /// <summary>The first attempt of the start has opened registers, and their actor would read the clients.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_has_lost_its_registers_during_the_start_serves_inline_clients()
    {
        var (damaged, other) = (WithRegisters(Options()), Options("other"));
        await using (var before = await StartAsync(Discovering(damaged, damaged)))
        {
            await ReadyAsync(before);
        }
        Directory.Delete(Path.Combine(damaged.DataDirectory, "registers"), recursive: true);
        await using var cluster = await StartAsync(Discovering(other, other));
        await ReadyAsync(cluster);
        var port = TestPorts.Take();

        await using var node = await StartAsync(Discovering(damaged, other) with
        {
            Registers = null,
            Standby = new StandbyStores { Registers = damaged.Registers },
            ConnectionApis = [_ => new Echo(port)],
        }).WaitAsync(Deadline);

        Assert.Null(node.Registers);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        await client.Client.SendAsync(new byte[1]);
        Assert.Equal(1, await client.Client.ReceiveAsync(new byte[1]).WaitAsync(Deadline));

        static NodeHostOptions Discovering(NodeHostOptions options, NodeHostOptions listed) => options with
        {
            ClusterSecret = "only the instances know this",
            Discovery = new DiscoveryOptions
            {
                Find = _ => Task.FromResult<IReadOnlyList<NodeUrl>>([listed.ListenPeerUrl]),
                Autopilot = new() { Voters = 1 },
            },
        };
    }

    private static Task<NodeHost> StartAsync(NodeHostOptions options, CancellationToken cancellation = default) =>
        NodeHost.StartAsync(options, NullLoggerFactory.Instance, cancellation);

    private static async Task ReadyAsync(NodeHost node)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (node.State.Phase != NodePhase.Ready)
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    private static NodeHostOptions WithRegisters(NodeHostOptions options) => options with
    {
        Registers = new RegisterHostOptions
        {
            Function = new NoChange(),
            Limits = new RegisterOptions { RequestTimeout = TimeSpan.FromMilliseconds(500) },
        },
    };

    private static NodeUrl FreeUrl() => new("127.0.0.1", TestPorts.Take());

    private NodeHostOptions Options(string name = "node")
    {
        var peer = FreeUrl();
        return new NodeHostOptions
        {
            Name = name,
            DataDirectory = Path.Combine(_directory.FullName, name),
            ListenClientUrls = [],
            AdvertiseClientUrls = [],
            ListenPeerUrl = peer,
            InitialCluster = [new ClusterMember(name, peer)],
            HeartbeatInterval = TimeSpan.FromMilliseconds(20),
            ElectionTimeout = TimeSpan.FromMilliseconds(200),
        };
    }

    private sealed class Echo(int port) : IConnectionApi
    {
        public string Scheme => "echo";

        public IReadOnlyList<string> ListenUrls => [$"echo://127.0.0.1:{port}"];

        public bool RunsInline => true;

        public Task ServeAsync(ConnectionContext connection) =>
            connection.Transport.Input.CopyToAsync(connection.Transport.Output);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class NoChange : IChangeFunction
    {
        public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change) => default;
    }

    /// <summary>The context of a user interface would not run these posts while its thread waits.</summary>
    private sealed class CountingContext : SynchronizationContext
    {
        private int _posts;

        public static async Task<int> PostsOfAsync(Func<Task> call)
        {
            var (outer, context) = (Current, new CountingContext());
            SetSynchronizationContext(context);
            var called = call();
            SetSynchronizationContext(outer);
            await called.WaitAsync(Deadline);
            return context._posts;
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref _posts);
            base.Post(d, state);
        }
    }
}
