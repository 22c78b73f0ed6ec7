using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class ClientInputTests
{
    private const int BudgetBytes = 1 << 20;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly ByteBudget _budget = new(BudgetBytes);

    [Theory]
    [InlineData(BudgetBytes / 2)]
    [InlineData(BudgetBytes * 4)]
    [Checklist("30")]
    public async Task Reading_ahead_stays_within_the_budget_and_loses_no_byte(int length)
    {
        var sent = new byte[length];
        new Random(1).NextBytes(sent);
        using var socket = new MemoryStream(sent);
        var input = InputOf(PipeReader.Create(socket));
        var flush = new TaskCompletionSource();
        var reading = input.ReadAheadAsync(flush.Task);
        flush.SetResult();
        await reading.WaitAsync(Deadline);
        Assert.InRange(socket.Position, BudgetBytes / 2, BudgetBytes);
        Assert.Equal(length > BudgetBytes, input.HoldsScarceMemory);

        var taken = new ArrayBufferWriter<byte>();
        while (!input.HasEnded)
        {
            Assert.True(input.TryTake(await input.ReadAsync()));
            taken.Write(input.Received.Span);
            input.Received.Consume(input.Received.Span.Length);
        }
        Assert.True(taken.WrittenSpan.SequenceEqual(sent));
        Assert.True(_budget.TryTake(BudgetBytes));
    }

    [Fact]
    [Checklist("30")]
    public async Task Reading_ahead_continues_when_memory_is_free_again()
    {
        using var socket = new MemoryStream(new byte[BudgetBytes / 2]);
        _budget.Take(BudgetBytes);
        var reading = InputOf(PipeReader.Create(socket)).ReadAheadAsync(new TaskCompletionSource().Task);
        Assert.True(socket.Position < socket.Length);
        _budget.Return(BudgetBytes);
        await reading.WaitAsync(Deadline);
        Assert.Equal(socket.Length, socket.Position);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_failure_while_reading_ahead_is_thrown_by_the_next_read()
    {
        var pipe = new Pipe();
        var input = InputOf(pipe.Reader);
        var reading = input.ReadAheadAsync(new TaskCompletionSource().Task);
        await pipe.Writer.CompleteAsync(new IOException("a damaged record"));
        await reading.WaitAsync(Deadline);
        await Assert.ThrowsAsync<IOException>(() => input.ReadAsync().AsTask());
    }

    [Fact]
    [Checklist("30")]
    public async Task A_long_command_holds_scarce_memory_when_memory_is_short()
    {
        var input = InputOf(PipeReader.Create(new ReadOnlySequence<byte>(new byte[10_000])));
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.False(input.HoldsScarceMemory);
        _budget.Take(BudgetBytes);
        Assert.True(input.HoldsScarceMemory);
    }

    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 120)]
    [Checklist("30")]
    public async Task A_steady_pipeline_is_no_endless_command(bool endsCommands, int lastsSeconds)
    {
        var (time, wire, seconds) = (new ManualTimers(), new Wire(), 0);
        var channel = new ClientChannel(wire.Connection, new(0), new("Redis", NullLogger.Instance), time)
        {
            HoldsScarceInput = static () => true,
        };
        var input = new ClientInput(channel, new(long.MaxValue));
        Assert.True(input.Received.TryAppend(new(new byte[10_000])));
        for (; seconds < 200 && !channel.IsClosed; seconds++)
        {
            var reading = input.ReadAsync().AsTask();
            time.Pass(1);
            if (!channel.IsClosed)
            {
                await wire.Input.Writer.WriteAsync(new byte[10_000]);
                Assert.True(input.TryTake(await reading));
                input.Received.Consume(endsCommands ? 10_000 : 0);
            }
        }
        Assert.Equal(lastsSeconds, seconds);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_short_command_needs_no_free_memory()
    {
        _budget.Take(BudgetBytes);
        var input = InputOf(PipeReader.Create(new ReadOnlySequence<byte>("PING\r\n"u8.ToArray())));
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.False(input.HoldsScarceMemory);
    }

    [Fact]
    public async Task The_rest_of_a_pipeline_is_limited_and_counts_in_the_budget_until_the_next_read()
    {
        const int Sent = BudgetBytes / 2;
        var input = InputOf(PipeReader.Create(new ReadOnlySequence<byte>(new byte[Sent])));
        Assert.True(input.TryTake(await input.ReadAsync()));
        var taken = 0;
        do
        {
            taken += input.Received.Span.Length;
            input.Received.Consume(input.Received.Span.Length);
        }
        while (input.ExpectsRest && await input.TryTakeRestAsync());
        Assert.Equal(256 << 10, taken);
        Assert.Equal(Sent - (64 << 10), _budget.Bytes);
        await input.ReadAsync();
        Assert.Equal(Sent - taken, _budget.Bytes);
    }

    [Fact]
    public async Task A_rest_that_does_not_come_in_time_is_read_later()
    {
        var pipe = new Pipe();
        var input = InputOf(pipe.Reader);
        await pipe.Writer.WriteAsync("PI"u8.ToArray());
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.True(input.ExpectsRest);
        Assert.False(await input.TryTakeRestAsync().WaitAsync(Deadline));
        await pipe.Writer.WriteAsync("NG"u8.ToArray());
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.Equal("PING"u8, input.Received.Span);
    }

    [Fact]
    public async Task A_rest_without_memory_stays_in_the_connection()
    {
        var pipe = new Pipe();
        var input = InputOf(pipe.Reader);
        await pipe.Writer.WriteAsync(new byte[10_000]);
        await pipe.Writer.CompleteAsync();
        _budget.Take(BudgetBytes);
        Assert.True(await input.TryTakeRestAsync());
        Assert.False(await input.TryTakeRestAsync());
        Assert.Equal((false, ReceiveBuffer.BytesMin), (input.HasEnded, input.Received.Span.Length));
        _budget.Return(BudgetBytes);
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.Equal(10_000, input.Received.Span.Length);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_slow_command_waits_on_the_disk_during_each_of_its_values()
    {
        const int ValueBytes = 100_000;
        byte[][] values = [new byte[ValueBytes], new byte[ValueBytes]];
        Array.ForEach(values, new Random(1).NextBytes);
        byte[] sent = [.. "*2\r\n$100000\r\n"u8, .. values[0], .. "\r\n$100000\r\n"u8, .. values[1], .. "\r\n"u8];
        var budget = new ByteBudget(BudgetBytes) { Spill = new SpillFile(Path.GetTempPath(), NullLogger.Instance) };
        var othersBytes = budget.Take(budget.ShortAboveBytes);
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var input = InputOf(pipe.Reader, budget);
        await pipe.Writer.WriteAsync(sent.AsMemory(..(ValueBytes / 2)));
        Assert.True(input.TryTake(await input.ReadAsync()));
        foreach (var part in new[] { (ValueBytes / 2)..(ValueBytes + 100), (ValueBytes + 100).. })
        {
            Assert.Equal(ParseStatus.Incomplete, input.Parser.Read(input.Received.Span));
            var reading = input.ReadAsync().AsTask();
            using var deadline = new CancellationTokenSource(Deadline);
            while (budget.Bytes > othersBytes)
            {
                await Task.Delay(5, deadline.Token);
            }
            await pipe.Writer.WriteAsync(sent.AsMemory(part));
            Assert.True(input.TryTake(await reading.WaitAsync(Deadline)));
        }
        Assert.True(input.TryTake(await input.ReadAsync()));

        Assert.Equal(ParseStatus.Complete, input.Parser.Read(input.Received.Span));
        Assert.Equal(values, values.Select((_, index) => input.Parser.Argument(input.Received.Span, index).ToArray()));
        input.Release();
        Assert.Equal((othersBytes, 0), (budget.Bytes, budget.Spill.Bytes));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_long_command_without_memory_waits_on_the_disk_and_is_not_refused_after_its_return()
    {
        var value = new byte[100_000];
        new Random(1).NextBytes(value);
        byte[] sent = [.. "*1\r\n$100000\r\n"u8, .. value, .. "\r\n"u8];
        var budget = new ByteBudget(BudgetBytes) { Spill = new SpillFile(Path.GetTempPath(), NullLogger.Instance) };
        var othersBytes = budget.Take(BudgetBytes + 1);
        var input = InputOf(PipeReader.Create(new ReadOnlySequence<byte>(sent)), budget);
        var parsing = ParseAsync(input);
        using var deadline = new CancellationTokenSource(Deadline);
        while (!parsing.IsCompleted && (budget.Spill.Bytes == 0 || budget.Bytes > othersBytes))
        {
            await Task.Delay(5, deadline.Token);
        }
        Assert.False(parsing.IsCompleted);

        budget.Return(1);
        Assert.True(await parsing.WaitAsync(Deadline));
        Assert.Equal(value, input.Parser.Argument(input.Received.Span, 0).ToArray());
        input.Release();
        Assert.Equal((BudgetBytes, 0), (budget.Bytes, budget.Spill.Bytes));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_long_command_without_memory_and_disk_is_refused()
    {
        _budget.Take(BudgetBytes);
        byte[] sent = [.. "*1\r\n$100000\r\n"u8, .. new byte[100_000], .. "\r\n"u8];
        Assert.False(await ParseAsync(InputOf(PipeReader.Create(new ReadOnlySequence<byte>(sent)))));
    }

    /// <summary>Returns false if the first command is refused.</summary>
    private static async Task<bool> ParseAsync(ClientInput input)
    {
        while (input.Parser.Read(input.Received.Span) == ParseStatus.Incomplete)
        {
            if (!input.TryTake(await input.ReadAsync()))
            {
                return false;
            }
        }
        return true;
    }

    private ClientInput InputOf(PipeReader reader, ByteBudget? budget = null)
    {
        var connection = new DefaultConnectionContext { Transport = new Pipes(reader, PipeWriter.Create(Stream.Null)) };
        var log = new ClientLog("Redis", NullLogger.Instance);
        return new(new ClientChannel(connection, new(0), log, TimeProvider.System), budget ?? _budget);
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
