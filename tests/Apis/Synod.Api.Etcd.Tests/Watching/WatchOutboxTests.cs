using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Watching;

namespace Synod.Api.Etcd.Tests;

public sealed class WatchOutboxTests
{
    [Theory]
    [InlineData(1_000)]
    [InlineData(500_000)]
    public async Task A_write_to_a_reset_stream_is_a_disconnect_and_returns_the_memory(int bytes)
    {
        var budget = new AnswerBudget(1_000_000, 1_000_000);
        var outbox = new WatchOutbox(1_000_000, budget, () => { });
        var frame = new PooledBuffer(budget);
        frame.Append(new byte[bytes]);
        outbox.Post(frame);
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => outbox.WriteAllAsync(
            new ResponseBodyTests.CancelledBody(), static _ => { }, static () => { }, default));
        Assert.Equal(1_000_000, budget.FreeBytes);
    }

    /// <summary>Otherwise each such client would reduce the budget permanently, until no watcher has room.</summary>
    [Fact]
    public async Task A_disconnect_during_a_write_returns_the_memory_to_the_budget()
    {
        var budget = new AnswerBudget(1_000_000, 1_000_000);
        var free = budget.FreeBytes;
        var outbox = new WatchOutbox(100_000, budget, () => { });
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 10, resumeWriterThreshold: 5));
        using var gone = new CancellationTokenSource();
        var frame = new PooledBuffer(budget);
        frame.Append(new byte[1000]);
        outbox.Post(frame);
        var writing = outbox.WriteAllAsync(pipe.Writer, static _ => { }, static () => { }, gone.Token);
        await pipe.Reader.ReadAsync(); // The write has started, and the client reads no further.
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
        Assert.Equal(free, budget.FreeBytes);
    }
}
