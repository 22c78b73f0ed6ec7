using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Synod.Api.S3.Protocol;
using Synod.Hosting.Limits;

namespace Synod.Api.S3.Tests;

/// <summary>Stalled clients hold limited memory, and lose it soon if other clients need it.</summary>
public sealed class OverloadTests : IDisposable
{
    private const int LongBytes = 200_000;
    private const int BlockingSecondsMax = 10;

    private static readonly string LongText = new('x', LongBytes);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ConcurrencyLimiter _transfers = new(new() { PermitLimit = 1, QueueLimit = 1 });
    private readonly ByteBudget _answers = new(LongBytes);
    private readonly Lifetime _connection = new();
    private readonly PeriodicTime _time = new();
    private readonly LogLines _log = [];

    [Fact]
    [Checklist("30")]
    public async Task Unread_answers_refuse_long_reads_but_never_the_result_of_a_write()
    {
        using var read = Calls.Of("GET", "/b", answers: _answers);
        using (var stalled = StalledCall())
        {
            Assert.False(stalled.SendAsync("List", LongText).IsCompleted);
            var error = await Assert.ThrowsAsync<S3Exception>(() => read.SendAsync("List", LongText));
            Assert.Equal("SlowDown", error.Code);
            await read.SendAsync("List", "short");
            using var write = Calls.Of("POST", "/b?delete", answers: _answers);
            await write.SendAsync("DeleteResult", LongText);
            Assert.True(IsAbortedAfter(BlockingSecondsMax));
        }
        await read.SendAsync("List", LongText);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public async Task A_stalled_transfer_ends_early_only_if_another_one_waits(bool isUpload)
    {
        using var call = StalledCall();
        await call.ReserveAsync(LongBytes);
        var buffer = new byte[LongBytes];
        _ = isUpload ? call.ReadBodyAsync(buffer).AsTask() : call.WriteBodyAsync(buffer, default).AsTask();
        Assert.False(IsAbortedAfter(2 * BlockingSecondsMax));
        _ = _transfers.AcquireAsync().AsTask();
        Assert.True(IsAbortedAfter(1));
        _time.Tick();
        Assert.Contains("has stalled for 21 seconds", Assert.Single(_log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(20_000, false)]
    [Checklist("30")]
    public async Task An_upload_keeps_its_permit_while_it_makes_progress(int bytesPerSecond, bool isAborted)
    {
        using var call = StalledCall();
        var body = new Pipe();
        call.Http.Features.Set<IRequestBodyPipeFeature>(new Body(body.Reader));
        await call.ReserveAsync(LongBytes);
        _ = _transfers.AcquireAsync().AsTask();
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
    public async Task The_wait_for_a_permit_ends_with_SlowDown()
    {
        using var taken = await _transfers.AcquireAsync();
        var time = new ManualTime();
        using var call = Calls.Of("PUT", "/b/k", time, transfers: _transfers);
        var waiting = call.ReserveAsync(LongBytes);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("SlowDown", (await Assert.ThrowsAsync<S3Exception>(() => waiting.WaitAsync(Patience))).Code);
    }

    public void Dispose() => _transfers.Dispose();

    private S3Call StalledCall()
    {
        var call = Calls.Of("GET", "/b", _time, transfers: _transfers, answers: _answers, log: _log);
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
