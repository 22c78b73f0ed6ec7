using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Transfers;
using Synod.Hosting.Limits;

namespace Synod.Api.S3.Tests;

/// <summary>Without room on the disk, stalled clients hold limited memory, and lose it if others need it.</summary>
public sealed class OverloadTests
{
    private const int LongBytes = 200_000;
    private const int BlockingSecondsMax = 10;

    private static readonly string LongText = new('x', LongBytes);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TransferMemory _memory = new()
    {
        Pieces = new ByteBudget(3 * TransferMemory.PieceBytes),
        Chunks = new ByteBudget(LongBytes + 1),
        Answers = new ByteBudget(LongBytes),
    };

    private readonly Lifetime _connection = new();
    private readonly PeriodicTime _time = new();
    private readonly LogLines _log = [];

    [Fact]
    [Checklist("30")]
    public async Task Unread_answers_refuse_long_reads_but_never_the_result_of_a_write()
    {
        using var read = Calls.Of("GET", "/b", memory: _memory);
        using (var stalled = StalledCall())
        {
            Assert.False(stalled.SendAsync("List", LongText).IsCompleted);
            var error = await Assert.ThrowsAsync<S3Exception>(() => read.SendAsync("List", LongText));
            Assert.Equal("SlowDown", error.Code);
            await read.SendAsync("List", "short");
            using var write = Calls.Of("POST", "/b?delete", memory: _memory);
            await write.SendAsync("DeleteResult", LongText);
            Assert.True(IsAbortedAfter(BlockingSecondsMax));
        }
        await read.SendAsync("List", LongText);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public async Task A_stalled_transfer_ends_early_only_if_others_need_its_memory(bool isUpload)
    {
        using var call = StalledCall();
        var (buffer, bytes) = (await call.BufferAsync(LongBytes), new byte[LongBytes]);
        buffer.BeginWith(Task.FromResult<ReadOnlyMemory<byte>>(bytes));
        _ = isUpload ? call.ReadBodyAsync(bytes).AsTask() : call.WriteBodyAsync(buffer).AsTask();
        Assert.False(IsAbortedAfter(2 * BlockingSecondsMax));
        _memory.Chunks.Take(LongBytes);
        Assert.True(IsAbortedAfter(1));
        _time.Tick();
        Assert.Contains("has stalled for 21 seconds", Assert.Single(_log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(20_000, false)]
    [Checklist("30")]
    public async Task An_upload_keeps_its_memory_while_it_makes_progress(int bytesPerSecond, bool isAborted)
    {
        using var call = StalledCall();
        var body = new Pipe();
        call.Http.Features.Set<IRequestBodyPipeFeature>(new Body(body.Reader));
        await call.BufferAsync(LongBytes);
        _memory.Chunks.Take(LongBytes);
        for (var i = 0; i < 2 * BlockingSecondsMax; i++)
        {
            var reading = call.ReadBodyAsync(new byte[bytesPerSecond]).AsTask();
            _time.Tick();
            await body.Writer.WriteAsync(new byte[bytesPerSecond]);
            await reading;
        }
        // The node now commits slowly, which is no fault of the client.
        Assert.Equal(isAborted, IsAbortedAfter((int)S3Call.StalledMax.TotalSeconds));
    }

    [Fact]
    [Checklist("30")]
    public async Task The_wait_for_memory_ends_with_SlowDown()
    {
        _memory.Chunks.Take(2 * LongBytes);
        var time = new ManualTime();
        using var call = Calls.Of("PUT", "/b/k", time, memory: _memory);
        var waiting = call.BufferAsync(LongBytes).AsTask();
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("SlowDown", (await Assert.ThrowsAsync<S3Exception>(() => waiting.WaitAsync(Patience))).Code);
    }

    [Fact]
    [Checklist("30")]
    public async Task Too_many_long_transfers_refuse_a_further_one_but_no_short_one()
    {
        _memory.Pieces.Take(_memory.Pieces.BytesMax);
        using var call = Calls.Of("PUT", "/b/k", memory: _memory);
        await call.BufferAsync(TransferMemory.PieceBytes);
        var error = await Assert.ThrowsAsync<S3Exception>(() => call.BufferAsync(LongBytes).AsTask());
        Assert.Equal("SlowDown", error.Code);
    }

    private S3Call StalledCall()
    {
        var call = Calls.Of("GET", "/b", _time, memory: _memory, log: _log);
        call.Http.Features.Set<IHttpRequestLifetimeFeature>(_connection);
        call.Http.Request.Body = new Pipe().Reader.AsStream();
        call.Http.Response.Body = new Pipe().Writer.AsStream();
        return call;
    }

    private bool IsAbortedAfter(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _time.Tick();
        }
        return _connection.IsAborted;
    }

    private sealed record Body(PipeReader Reader) : IRequestBodyPipeFeature;

    private sealed class LogLines : List<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Add(formatter(state, exception));
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }

    /// <summary>A clock on which only the periodic timer runs.</summary>
    private sealed class PeriodicTime : TimeProvider
    {
        public Action Tick { get; private set; } = () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Tick = period > TimeSpan.Zero ? () => callback(state) : Tick;
            return new ManualTime().CreateTimer(callback, state, dueTime, period);
        }
    }
}
