using System.Buffers;
using System.IO.Pipelines;
using Synod.Api.Redis.Connections;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class ClientInputTests
{
    private const int BudgetBytes = 1 << 20;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly ByteBudget _budget = new(BudgetBytes);
    private readonly TaskCompletionSource _aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);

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
    public async Task A_stalled_long_command_is_disconnected_when_memory_is_short()
    {
        var pipe = new Pipe();
        var input = InputOf(pipe.Reader);
        await pipe.Writer.WriteAsync(new byte[10_000]);
        Assert.True(input.TryTake(await input.ReadAsync()));
        var reading = input.ReadAsync();
        Assert.False(input.HoldsScarceMemory);
        _budget.Take(BudgetBytes);
        await _aborted.Task.WaitAsync(Deadline);
        await pipe.Writer.CompleteAsync();
        await reading;
    }

    [Fact]
    [Checklist("30")]
    public async Task Single_bytes_do_not_keep_scarce_memory()
    {
        var pipe = new Pipe();
        var input = new ClientInput(pipe.Reader, _budget, TimeSpan.FromSeconds(0.5), () => _aborted.TrySetResult());
        await pipe.Writer.WriteAsync(new byte[10_000]);
        Assert.True(input.TryTake(await input.ReadAsync()));
        _budget.Take(BudgetBytes);
        for (var sent = 0; sent < 2_000 && !_aborted.Task.IsCompleted; sent++)
        {
            var reading = input.ReadAsync();
            await Task.Delay(5);
            await pipe.Writer.WriteAsync(new byte[1]);
            Assert.True(input.TryTake(await reading));
        }
        Assert.True(_aborted.Task.IsCompleted);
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
        Assert.False(await input.TryTakeRestAsync());
        Assert.False(input.HasEnded);
        _budget.Return(BudgetBytes);
        Assert.True(input.TryTake(await input.ReadAsync()));
        Assert.Equal(10_000, input.Received.Span.Length);
    }

    private ClientInput InputOf(PipeReader reader) =>
        new(reader, _budget, TimeSpan.FromMilliseconds(1), () => _aborted.TrySetResult());
}
