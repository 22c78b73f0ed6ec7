using System.IO.Pipelines;
using Synod.Hosting.Http;

namespace Synod.Hosting.Tests.Http;

public sealed class TransportStreamTests
{
    [Fact]
    public async Task A_cancellation_that_comes_too_late_for_its_read_does_not_fail_the_next_one()
    {
        using var late = new CancellationTokenSource();
        using var socket = new CancellingStream([1, 2], late);
        using var stream = new TransportStream(new Pipes(PipeReader.Create(socket), PipeWriter.Create(Stream.Null)));
        var bytes = new byte[2];
        Assert.Equal(1, await stream.ReadAsync(bytes.AsMemory(0, 1), late.Token));
        Assert.Equal(1, await stream.ReadAsync(bytes.AsMemory(1, 1)));
        Assert.Equal([1, 2], bytes);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stream.ReadAsync(bytes, late.Token).AsTask());
        Assert.Equal(0, await stream.ReadAsync(bytes));
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>Cancels a token when a read already has its bytes.</summary>
    private sealed class CancellingStream(byte[] bytes, CancellationTokenSource late) : MemoryStream(bytes)
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            await late.CancelAsync();
            return count;
        }
    }
}
