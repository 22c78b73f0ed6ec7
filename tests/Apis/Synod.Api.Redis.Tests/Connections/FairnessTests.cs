using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class FairnessTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_client_that_sends_without_a_pause_does_not_keep_its_thread_of_the_pool()
    {
        await using var api = new RedisApi(
            server.Registers, new RedisApiOptions { ListenUrls = [] }, NullLoggerFactory.Instance);
        using var pings = new EndlessPings();
        await using var connection = new DefaultConnectionContext
        {
            Transport = new Pipes(PipeReader.Create(pings), PipeWriter.Create(Stream.Null)),
        };
        // Reads and flushes never wait, so the call returns only when the connection yields.
        var serving = await Task.Run<Task>(() => api.ServeAsync(connection)).WaitAsync(Deadline);
        Assert.False(serving.IsCompleted);
        await api.DisposeAsync();
        await serving.WaitAsync(Deadline);
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class EndlessPings() : MemoryStream("PING\r\n"u8.ToArray())
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Position = 0;
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
