using System.Diagnostics;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>How a split connection ends, and how it shares its thread.</summary>
public sealed class ConnectionLifetimeTests
{
    [Theory]
    [InlineData("application/grpc")]
    [InlineData(KestrelType)]
    public async Task A_write_in_progress_at_a_shutdown_gets_its_answer(string type)
    {
        await using var api = await RunningApi.OpenAsync(
            time: new FixedTimers(Timeout.InfiniteTimeSpan),
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], CloseGrace = Deadlines.Call });
        using var client = await StrictClient.ConnectAsync(api);
        api.Node.Open.Reset();
        client.Frames.Call(1, client.Frames.Block(PutPath, type), PutOf("k", []));
        await client.PingAsync();
        var stopping = api.Host.DisposeAsync().AsTask();
        await client.UntilAsync(() => client.GoAway is not null);
        api.Node.Open.Set();
        await client.UntilAsync(() => client[1].HasEnded);
        Assert.Equal("0", client[1].Fields["grpc-status"]);
        client.Dispose();
        await stopping;
    }

    [Fact]
    public async Task Frames_that_wait_for_the_window_are_sent_after_the_end_of_Kestrel()
    {
        await using var pipes = await PipedConnection.OpenAsync(Timeout.InfiniteTimeSpan);
        const int Frames = 4; // One byte more than the initial window.
        for (var frame = 0; frame < Frames; frame++)
        {
            pipes.Frames.Bytes.Frame(FrameType.Data, 0, 1, new byte[FrameReader.FrameBytesMax]);
        }
        await pipes.EndKestrelAsync();
        await pipes.ReadUntilAsync(frames => DataBytes(frames) == PeerSettings.WindowBytesInitial);
        pipes.Frames.Bytes.WindowUpdate(0, 1);
        await pipes.SendAsync();
        await pipes.ReadUntilAsync(frames => DataBytes(frames) == Frames * FrameReader.FrameBytesMax);
        await pipes.Serving.WaitAsync(Deadlines.Call);

        static int DataBytes(IEnumerable<FrameHeader> frames) =>
            frames.Where(frame => frame.Type == FrameType.Data).Sum(frame => frame.Length);
    }

    [Fact]
    public async Task An_unfinished_request_keeps_the_connection_only_until_the_time_limit()
    {
        await using var pipes = await PipedConnection.OpenAsync(TimeSpan.Zero);
        await pipes.BeginCallAsync();
        await pipes.EndKestrelAsync();
        await pipes.Serving.WaitAsync(Deadlines.Call);
        Assert.True(pipes.IsAborted);
        Assert.Equal(0, pipes.OpenCalls);
    }

    [Fact]
    public async Task A_connection_whose_client_has_ended_is_aborted_if_Kestrel_does_not_end()
    {
        await using var pipes = await PipedConnection.OpenAsync(TimeSpan.Zero);
        await pipes.Input.Writer.CompleteAsync();
        await pipes.Serving.WaitAsync(Deadlines.Call);
        Assert.True(pipes.IsAborted);
    }

    /// <summary>Kestrel's sockets pass this error on as it is, in both directions.</summary>
    [Fact]
    public async Task A_connection_ends_after_its_socket_has_timed_out()
    {
        await using var pipes = await PipedConnection.OpenAsync(Timeout.InfiniteTimeSpan);
        await pipes.BeginCallAsync();
        var error = new SocketException((int)SocketError.TimedOut);
        await pipes.Output.Reader.CompleteAsync(error);
        pipes.Frames.Bytes.Frame(FrameType.Data, 0, 1, [0]); // The server sends a window update.
        await pipes.SendAsync();
        await pipes.Input.Writer.CompleteAsync(error);
        await pipes.EndKestrelAsync();
        await pipes.Serving.WaitAsync(Deadlines.Call);
        Assert.Equal(0, pipes.OpenCalls);
    }

    [Fact]
    public async Task A_client_that_sends_without_a_pause_does_not_keep_its_thread()
    {
        await using var pipes = await PipedConnection.OpenAsync(Timeout.InfiniteTimeSpan);
        await pipes.BeginCallAsync();
        for (var frame = 0; frame < 1_000; frame++)
        {
            pipes.Frames.Bytes.WindowUpdate(0, 1); // It needs no answer, and Kestrel does not get it.
        }
        var packet = pipes.Frames.Take();
        var hasRunInline = false;
        for (var packets = 0; packets < 10_000; packets++)
        {
            // As a socket does: the reader runs within the flush, which completes at once unless the reader pauses.
            var flush = pipes.Input.Writer.WriteAsync(packet).AsTask();
            if (hasRunInline && !flush.IsCompleted)
            {
                await flush.WaitAsync(Deadlines.Call);
                return;
            }
            hasRunInline |= flush.IsCompleted;
            await flush.WaitAsync(Deadlines.Call);
        }
        Assert.Fail("The reader never left the thread.");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_shared_thread_whose_time_is_spent_parses_no_call()
    {
        await using var pipes = await PipedConnection.OpenAsync(Timeout.InfiniteTimeSpan);
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        var stream = -1;
        await Task.Factory.StartNew(
            RunSharedThread, deadline.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void RunSharedThread()
        {
            // The budget returns after 20 ms. So a round counts only if its last put comes well before that.
            for (var rounds = 0; rounds < 3; deadline.Token.ThrowIfCancellationRequested())
            {
                if (!ParsesPut())
                {
                    continue;
                }
                var spent = 0L;
                while (ConnectionThreads.HasThreadTime && !deadline.IsCancellationRequested)
                {
                    spent = Stopwatch.GetTimestamp();
                    using var parsing = ConnectionThreads.BeginParsing();
                    Thread.SpinWait(1000);
                }
                var hasParsed = ParsesPut();
                if (Stopwatch.GetElapsedTime(spent) < TimeSpan.FromMilliseconds(10))
                {
                    Assert.False(hasParsed);
                    rounds++;
                }
            }
        }

        bool ParsesPut()
        {
            pipes.Frames.Bytes.WindowUpdate(0, 1_000);
            pipes.Frames.Call(stream += 2, pipes.Frames.Block(PutPath), PutOf("k", []));
            pipes.SendAsync().Wait(deadline.Token);
            pipes.ReadUntilAsync(frames => frames is [.., var last] && last.StreamId == stream
                && last.Has(FrameFlags.EndStream)).Wait(deadline.Token);
            return !pipes.WasLastWriteFromPool;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_apply_actor_sends_answers_itself_only_for_writes_or_under_light_load(bool writes)
    {
        const int CallsMax = 2_000;
        await using var pipes = await PipedConnection.OpenAsync(Timeout.InfiniteTimeSpan);
        var stream = 1;
        for (; stream <= 5; stream += 2)
        {
            pipes.Frames.Bytes.Headers(stream, pipes.Frames.Block(PutPath), endsStream: false);
        }
        for (var calls = 0; calls < 100; calls++)
        {
            await CallAsync(isPut: false);
        }
        Assert.False(pipes.HasApplyActorSent);

        for (var unfinished = 1; !writes && unfinished <= 5; unfinished += 2)
        {
            pipes.Frames.Bytes.Reset(unfinished, Http2Error.Cancel);
        }
        // The reader sends an answer too, if the call ends before the reader has finished its packet.
        while (!pipes.HasApplyActorSent)
        {
            Assert.True(stream < 2 * CallsMax);
            await CallAsync(writes);
        }

        async Task CallAsync(bool isPut)
        {
            pipes.Frames.Bytes.WindowUpdate(0, 1_000);
            pipes.Frames.Call(
                stream, pipes.Frames.Block(isPut ? PutPath : RangePath), isPut ? PutOf("k", []) : RangeOf("k"));
            await pipes.SendAsync();
            await pipes.ReadUntilAsync(
                frames => frames is [.., var last] && last.StreamId == stream && last.Has(FrameFlags.EndStream));
            stream += 2;
        }
    }

    /// <summary>Gives every timer the same time.</summary>
    private sealed class FixedTimers(TimeSpan due) : TimeProvider
    {
        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, due, period);
    }

    /// <summary>Notes whether the thread of the node flushes.</summary>
    private sealed class WatchedWriter(PipeWriter inner, PipedConnection connection) : PipeWriter
    {
        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            connection.HasApplyActorSent |= Thread.CurrentThread.Name == "apply";
            return inner.FlushAsync(cancellationToken);
        }

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }

    /// <summary>A split connection on pipes. The test is both the client and Kestrel.</summary>
    private sealed class PipedConnection : DefaultConnectionContext, IDuplexPipe
    {
        private readonly SingleNode _node = new();
        private readonly TaskCompletionSource _kestrelEnded = new();
        private readonly List<FrameHeader> _received = [];
        private readonly HttpHost _host;
        private readonly ApiServices _services;
        private readonly PipeWriter _kestrel;

        private PipedConnection(TimeProvider time)
        {
            _host = new HttpHost(new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance, time);
            var authenticator = new Authenticator(_node, new AuthenticationOptions(), time, NullLogger.Instance);
            _services = new ApiServices(_node, authenticator, new EtcdApiOptions(), _host, NullLogger.Instance);
            Transport = this;
            Serving = SplitConnection.ServeAsync(this, _ => _kestrelEnded.Task, _services.Direct);
            _kestrel = Transport.Output;
        }

        /// <summary>From the client. A flush ends when the server has examined all bytes.</summary>
        public Pipe Input { get; } = new(new PipeOptions(
            readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 1, resumeWriterThreshold: 1,
            useSynchronizationContext: false));

        public Pipe Output { get; } = new();

        public RequestFrames Frames { get; } = new();

        public Task Serving { get; }

        public bool HasApplyActorSent { get; set; }

        public bool IsAborted { get; private set; }

        public bool WasLastWriteFromPool => _node.WasLastWriteFromPool;

        public long OpenCalls => _services.Direct.Methods.Sum(method => method.Method.Running);

        PipeReader IDuplexPipe.Input => Input.Reader;

        PipeWriter IDuplexPipe.Output => new WatchedWriter(Output.Writer, this);

        public static async Task<PipedConnection> OpenAsync(TimeSpan timers)
        {
            var pipes = new PipedConnection(new FixedTimers(timers));
            pipes.Frames.Bytes.Frame(FrameType.Settings, 0, 0, []);
            await pipes._kestrel.WriteAsync(pipes.Frames.Take());
            pipes.Frames.Bytes.Append(FrameReader.Preface);
            pipes.Frames.Bytes.Frame(FrameType.Settings, 0, 0, []);
            await pipes.SendAsync();
            return pipes;
        }

        /// <summary>Sends the written frames as the client.</summary>
        public Task<FlushResult> SendAsync() =>
            Input.Writer.WriteAsync(Frames.Take()).AsTask().WaitAsync(Deadlines.Call);

        public async Task BeginCallAsync()
        {
            Frames.Bytes.Headers(1, Frames.Block(PutPath), endsStream: false);
            await SendAsync();
            Assert.Equal(1, OpenCalls);
        }

        /// <summary>Sends the written frames as Kestrel's last ones.</summary>
        public async Task EndKestrelAsync()
        {
            Frames.Bytes.GoAway(0, Http2Error.None, []);
            await _kestrel.WriteAsync(Frames.Take());
            _kestrelEnded.SetResult();
        }

        public async Task ReadUntilAsync(Func<List<FrameHeader>, bool> condition)
        {
            using var deadline = new CancellationTokenSource(Deadlines.Call);
            var stream = Output.Reader.AsStream();
            var start = new byte[FrameHeader.Bytes];
            while (!condition(_received))
            {
                await stream.ReadExactlyAsync(start, deadline.Token);
                _received.Add(FrameHeader.Read(start));
                await stream.ReadExactlyAsync(new byte[_received[^1].Length], deadline.Token);
            }
        }

        public override void Abort(ConnectionAbortedException abortReason)
        {
            IsAborted = true;
            Input.Writer.Complete(abortReason);
            _kestrelEnded.TrySetResult();
        }

        public override async ValueTask DisposeAsync()
        {
            await Input.Writer.CompleteAsync();
            _kestrelEnded.TrySetResult();
            _services.Dispose();
            await _host.DisposeAsync();
            _node.Dispose();
            await base.DisposeAsync();
        }
    }
}
