using System.Buffers;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Threads;
using Synod.Node.Settings;

namespace Synod.Hosting.Tests.Threads;

public sealed class InlineTurnTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-inline-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task The_thread_of_a_lone_request_runs_the_turn_of_the_core()
    {
        await using var node = await StartAsync(turnsInline: true);
        using var deadline = new CancellationTokenSource(Deadline);
        while (!await IsTakenInlineAsync(node)) // The core's own thread can be in a turn.
        {
            deadline.Token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task Without_the_option_it_never_does()
    {
        await using var node = await StartAsync(turnsInline: false);
        for (var i = 0; i < 20; i++)
        {
            Assert.False(await IsTakenInlineAsync(node));
        }
    }

    private static async Task<bool> IsTakenInlineAsync(NodeHost node)
    {
        using var bytes = new WatchedBytes();
        var request = new Request(bytes.Memory);
        using (Burst.Begin())
        {
            node.Store.Submit(request);
            bytes.Watched = Thread.CurrentThread;
        }
        bytes.Watched = null;
        await request.Ended.Task.WaitAsync(Deadline);
        return bytes.WasRead;
    }

    private Task<NodeHost> StartAsync(bool turnsInline)
    {
        var (client, peer) = (new NodeUrl("127.0.0.1", TestPorts.Take()), new NodeUrl("127.0.0.1", TestPorts.Take()));
        var options = new NodeHostOptions
        {
            Name = "n1",
            DataDirectory = _directory.FullName,
            ListenClientUrls = [client],
            AdvertiseClientUrls = [client],
            ListenPeerUrl = peer,
            InitialCluster = [new ClusterMember("n1", peer)],
            TurnsInline = turnsInline,
        };
        return NodeHost.StartAsync(options, NullLoggerFactory.Instance);
    }

    /// <summary>A command that notes whether one thread reads it. The core reads it to make the decree.</summary>
    private sealed class WatchedBytes : MemoryManager<byte>
    {
        private readonly byte[] _bytes = [0];

        public Thread? Watched { get; set; }

        public bool WasRead { get; private set; }

        public override Span<byte> GetSpan()
        {
            if (Thread.CurrentThread == Watched)
            {
                WasRead = true;
            }
            return _bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            // The array needs no release.
        }
    }

    private sealed class Request(ReadOnlyMemory<byte> command) : CommandRequest(command)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Applied(Outcome outcome, IStateMachine state) => Ended.SetResult();

        // Only the thread matters here. A request can time out while the node starts.
        public override void Fail(Failure failure) => Ended.SetResult();
    }
}
