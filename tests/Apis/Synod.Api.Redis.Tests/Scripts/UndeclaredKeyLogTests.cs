using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

public sealed class UndeclaredKeyLogTests
{
    private const string Script = "return redis.call('get', ARGV[1])";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_script_that_fails_again_and_again_is_logged_once_with_the_remedy(bool isInTransaction)
    {
        using var log = new Warnings();
        var server = new RedisUnderTest { Loggers = log };
        await server.InitializeAsync();
        using (var client = new RespClient(server.Port))
        {
            for (var i = 0; i < 10; i++)
            {
                if (isInTransaction)
                {
                    client.Ask("MULTI");
                }
                var answer = client.Ask("EVAL", Script, "1", "declared", "secret");
                Assert.Contains("CROSSSLOT", isInTransaction ? client.Ask("EXEC") : answer, StringComparison.Ordinal);
            }
        }
        var line = await log.Lines.Reader.ReadAsync();
        await server.DisposeAsync();

        Assert.Contains("Pass every key in KEYS", line, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", line, StringComparison.Ordinal);
        Assert.Equal(0, log.Lines.Reader.Count);
    }

    private sealed class Warnings : ILoggerFactory, ILogger
    {
        public Channel<string> Lines { get; } = Channel.CreateUnbounded<string>();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Writer.TryWrite(formatter(state, exception));

        public void Dispose() => Lines.Writer.Complete();
    }
}
