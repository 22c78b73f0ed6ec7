using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Synod.Hosting.Serving;

namespace Synod.Hosting.Tests;

public sealed class LimitRefusalsTests
{
    private readonly Lines _lines = new();
    private readonly Clock _clock = new();

    [Fact]
    public async Task Each_refusal_is_counted_and_each_error_is_logged_once_in_a_minute()
    {
        var refusals = new LimitRefusals("redis", _lines, _clock);
        refusals.Add("full");
        Assert.EndsWith("api=redis: full", await _lines.NextAsync());

        refusals.Add("full");
        refusals.Add("a script's text\naction=x");
        Assert.EndsWith(": a script's text%0Aaction%3Dx", await _lines.NextAsync());

        _clock.Ticks += LimitRefusals.Interval.Ticks;
        refusals.Add("full");
        Assert.EndsWith(": full", await _lines.NextAsync());
        Assert.Equal(4, refusals.Count);
    }

    private sealed class Clock : TimeProvider
    {
        public long Ticks { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Ticks;
    }

    private sealed class Lines : ILogger
    {
        private readonly Channel<string> _all = Channel.CreateUnbounded<string>();

        public Task<string> NextAsync() => _all.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => _all.Writer.TryWrite(formatter(state, exception));

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;
    }
}
