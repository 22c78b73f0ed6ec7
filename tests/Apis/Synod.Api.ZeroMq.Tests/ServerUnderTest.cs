using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.ZeroMq.Requests;
using Synod.Client.ZeroMq;
using Synod.Engine.Requests;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Node.Settings;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>A cluster of one node in this process, with small limits, behind a socket file.</summary>
public sealed class ServerUnderTest : IAsyncLifetime
{
    public const int RequestBytesMax = 100_000;
    public const int PageKeysMax = 10;

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-zmq-").FullName;
    private readonly ConcurrentQueue<string> _errors = new();
    private NodeHost? _host;

    /// <summary>The address for ZeroMQ clients.</summary>
    public string Url => $"ipc://{_directory}/zmq";

    internal bool RefusesLongWrites { get; init; }

    internal KeyValueNode Node { get; private set; } = null!;

    internal Task ChangeAsync(Action<CommandWriter> operation) =>
        new StoreCalls(Node, RequestBytesMax).ChangeAsync(operation, Caller.Anonymous, null);

    public async ValueTask InitializeAsync()
    {
        var options = new ZeroMqApiOptions
        {
            ListenUrls = [$"unix://{_directory}/zmq"],
            RequestBytesMax = RequestBytesMax,
            RequestFramesMax = 100,
            ReceivedBytesMax = 10 * RequestBytesMax,
            PageKeysMax = PageKeysMax,
            PageBytesMax = 10_000,
            UnsentBytesPerConnectionMax = 200_000,
            SubscriptionsPerConnectionMax = 3,
            HeartbeatInterval = TimeSpan.FromMilliseconds(20),
            WaitMax = TimeSpan.FromMilliseconds(100),
        };
        var (client, peer) = (FreeUrl(), FreeUrl());
        _host = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = Path.Combine(_directory, "data"),
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = peer,
                InitialCluster = [new ClusterMember("n1", peer)],
                RefusesLongWrites = RefusesLongWrites,
                ConnectionApis =
                [
                    hosted =>
                    {
                        Node = hosted.Node;
                        return new ZeroMqApi(hosted.Node, options, new ErrorLog(_errors));
                    },
                ],
            },
            NullLoggerFactory.Instance);
        await using var first = Client();
        await first.PutAsync("ready", "yes"); // It tries again until there is a leader.
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
        Assert.Empty(_errors);
    }

    internal ZeroMqClient Client() => new(Url);

    /// <summary>Until the result is disposed, the node applies no commands and runs no reads.</summary>
    internal IDisposable HoldApplied()
    {
        var (begun, ended) = (new ManualResetEventSlim(), new Hold());
        Node.Submit(new HubCall((_, _) =>
        {
            begun.Set();
            ended.Wait();
        }));
        begun.Wait();
        return ended;
    }

    private sealed class Hold : IDisposable
    {
        private readonly TaskCompletionSource _ended = new();

        public void Wait() => _ended.Task.Wait();

        public void Dispose() => _ended.SetResult();
    }

    private static NodeUrl FreeUrl() => new("127.0.0.1", TestPorts.Take());
}
