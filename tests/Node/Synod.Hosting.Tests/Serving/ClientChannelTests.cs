using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using static Synod.Testing.ManualTimers;

namespace Synod.Hosting.Tests.Serving;

/// <summary>The one rule for slow clients of Redis, ZooKeeper, ZEO and ZeroMQ.</summary>
public sealed class ClientChannelTests
{
    private const int MiB = 1 << 20;
    private const int Step = StallRule.ProgressBytesMin;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly ByteBudget _budget = new(16 * MiB);
    private readonly ManualTimers _time = new();
    private readonly Wire _wire = new();
    private readonly ClientChannel _channel;

    public ClientChannelTests() => _channel = new(_wire.Connection, _budget, new("test", NullLogger.Instance), _time);

    private ClientOutbox Outbox => _channel.Outbox;

    [Fact]
    public async Task Copied_and_shared_messages_arrive_in_order_and_in_short_writes_also_after_the_close()
    {
        var (random, sent) = (new Random(1), new ArrayBufferWriter<byte>());
        var running = RunAsync();
        for (var i = 0; i < 200; i++)
        {
            var message = new byte[random.Next(1, 1 << random.Next(1, 21))];
            random.NextBytes(message);
            sent.Write(message);
            Send(message, isShared: i % 2 == 0);
        }
        _channel.Close(null);
        Send([1]);
        var received = new ArrayBufferWriter<byte>();
        while (received.WrittenCount < sent.WrittenCount)
        {
            var buffer = (await _wire.Output.Reader.ReadAsync()).Buffer;
            Assert.InRange(buffer.Length, 1, Step + BlockQueue.SharedBlockBytesMax);
            received.Write(buffer.ToArray());
            _wire.Output.Reader.AdvanceTo(buffer.End);
        }
        await running;
        Assert.True(sent.WrittenSpan.SequenceEqual(received.WrittenSpan));
        Assert.Equal((0, false, 0), (_budget.Bytes, _wire.IsReset, _time.Periodic));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_client_that_does_not_read_stays_until_others_need_the_memory()
    {
        var running = RunAsync();
        Send(new byte[MiB]);
        _time.Pass(1000);
        Assert.False(_channel.IsClosed);
        _budget.Take(12 * MiB);
        _time.Pass(1);
        await running;
        Assert.Equal((12 * MiB, true), (_budget.Bytes, _wire.IsReset));
    }

    [Theory]
    [InlineData(12 * MiB, 1000, 10)]
    [InlineData(0, 30, 30)]
    [Checklist("30")]
    public void An_unread_answer_ends_early_only_if_it_blocks_others(int bytesOfOthers, int stalledMax, int seconds)
    {
        Outbox.StalledMax = TimeSpan.FromSeconds(stalledMax);
        _budget.Take(bytesOfOthers);
        Send(new byte[MiB]);
        _time.Pass(seconds - 1);
        Assert.False(_channel.IsClosed);
        _time.Pass(1);
        Assert.True(_channel.IsClosed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public void A_client_that_does_not_read_gets_two_seconds_while_another_one_waits(bool asksAgain)
    {
        var other = new ClientChannel(new Wire().Connection, _budget, new("test", NullLogger.Instance), _time);
        Send(new byte[17 * MiB]);
        _ = asksAgain ? Task.CompletedTask : other.Outbox.WaitForRoomAsync(MiB);
        for (var second = 0; second < 2; second++)
        {
            Assert.False(_channel.IsClosed || (asksAgain && other.Outbox.HasRoom(MiB)));
            _time.Pass(1);
        }
        Assert.True(_channel.IsClosed);
    }

    [Theory]
    [InlineData(2 * MiB, true)]
    [InlineData(0, false)]
    [Checklist("30")]
    public async Task A_slow_reader_delays_others_for_two_minutes_at_most_and_stays_if_it_is_alone(
        int bytesOfOthers, bool isClosed)
    {
        _budget.Take(bytesOfOthers);
        Send(new byte[15 * MiB]);
        for (var seconds = 0; seconds < 120; seconds += 5)
        {
            Assert.False(_channel.IsClosed);
            var unsent = Outbox.UnsentBytes;
            _wire.Output.Reader.AdvanceTo((await _wire.Output.Reader.ReadAsync()).Buffer.End);
            await UntilAsync(() => Outbox.UnsentBytes < unsent);
            _time.Pass(5);
        }
        Assert.Equal(isClosed, _channel.IsClosed);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_reader_that_keeps_up_with_a_stream_stays_while_others_hold_the_memory()
    {
        const int Bytes = ClientOutbox.OwnBytes / 2;
        var output = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));
        _wire.Connection.Transport = new Pipes(_wire.Input.Reader, output.Writer);
        var channel = new ClientChannel(_wire.Connection, _budget, new("test", NullLogger.Instance), _time);
        _budget.Take(13 * MiB);
        channel.Outbox.Add(new byte[Bytes]);
        channel.Outbox.Flush();
        for (var seconds = 0; seconds < 200; seconds++)
        {
            var read = await output.Reader.ReadAsync();
            channel.Outbox.Add(new byte[Bytes]); // The queue is never empty.
            _time.Pass(1);
            Assert.False(channel.IsClosed);
            output.Reader.AdvanceTo(read.Buffer.End);
        }
    }

    [Theory]
    [InlineData(true, 1, 10)]
    [InlineData(true, Step, 120)]
    [InlineData(false, 1, 200)]
    [Checklist("30")]
    public async Task An_incomplete_request_must_continue_only_while_others_need_its_memory(
        bool isScarce, int bytesPerSecond, int lastsSeconds)
    {
        _channel.HoldsScarceInput = () => isScarce;
        var seconds = 0;
        for (; seconds < 200 && !_channel.IsClosed; seconds++)
        {
            var reading = _channel.ReadAsync(isInRequest: true).AsTask();
            _time.Pass(1);
            if (!_channel.IsClosed)
            {
                var writing = _wire.Input.Writer.WriteAsync(new byte[bytesPerSecond]);
                _channel.Input.AdvanceTo((await reading).Buffer.End);
                await writing;
            }
        }
        Assert.Equal(lastsSeconds, seconds);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_backlog_waits_while_memory_is_short_and_short_answers_pass_a_full_budget()
    {
        var roomAgain = new TaskCompletionSource();
        Outbox.RoomAgain = roomAgain.SetResult;
        _budget.Take(17 * MiB);
        Assert.Equal((true, false), (Outbox.HasRoom(ClientOutbox.OwnBytes), Outbox.CheckRoom(MiB)));
        _budget.Return(4 * MiB);
        await roomAgain.Task.WaitAsync(Patience);
        Assert.True(Outbox.HasRoom(MiB));
        Send(new byte[MiB]);
        var waiting = Outbox.WaitForRoomAsync();
        Assert.False(waiting.IsCompleted);
        _budget.Return(13 * MiB); // The client writes its whole pipeline before it reads.
        await waiting.WaitAsync(Patience);
    }

    [Fact]
    [Checklist("30")]
    public async Task Events_exceed_the_budget_at_most_twice()
    {
        var (running, message, admitted) = (RunAsync(), new byte[MiB], 0);
        for (; admitted < 100 && Outbox.Admit(message.Length); admitted++)
        {
            Send(message, isShared: true);
        }
        await running;
        Assert.Equal((33, 0, true), (admitted, _budget.Bytes, _wire.IsReset));
    }

    /// <summary>Every client of ZEO gets the same array with the objects of a commit.</summary>
    [Fact]
    [Checklist("30")]
    public void Shared_events_end_only_a_client_whose_own_backlog_is_twice_the_budget()
    {
        var (message, admitted) = (new byte[MiB], 0);
        _budget.Take(100 * MiB); // A hundred other clients are reading the first one.
        for (; admitted < 100 && Outbox.Admit(copiedBytes: 0); admitted++)
        {
            Send(message, isShared: true);
        }
        Assert.Equal(33, admitted);
    }

    [Fact]
    public async Task The_last_messages_wait_for_a_limited_time()
    {
        var running = RunAsync();
        Send(new byte[MiB]);
        await _wire.Input.Writer.CompleteAsync();
        await UntilAsync(() => _time.Count == 2);
        _time.Pass((int)ClientChannel.LingerMax.TotalSeconds);
        await running;
        Assert.Equal((0, true), (_budget.Bytes, _wire.IsReset));
    }

    /// <summary>Linux accepts more bytes only after a third of its queue has left, which can be megabytes.</summary>
    [Fact]
    public async Task The_system_queues_few_bytes_so_that_a_slow_reader_shows_its_progress()
    {
        const int Tcp = 6, NotSentLowWater = 25;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        _wire.Connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        await _channel.RunAsync(static () => Task.CompletedTask);
        if (OperatingSystem.IsLinux())
        {
            var bytes = new byte[sizeof(int)];
            socket.GetRawSocketOption(Tcp, NotSentLowWater, bytes);
            Assert.InRange(BitConverter.ToInt32(bytes), 1, 256 * 1024);
        }
    }

    private Task RunAsync() =>
        _channel.RunAsync(() => _channel.TryReadAsync(long.MaxValue, null).AsTask()).WaitAsync(Patience);

    private void Send(byte[] message, bool isShared = false)
    {
        if (isShared)
        {
            Outbox.AddShared(message);
        }
        else
        {
            Outbox.Add(message);
        }
        Outbox.Flush();
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;
}
