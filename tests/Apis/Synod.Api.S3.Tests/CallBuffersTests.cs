using Synod.Api.S3.Transfers;
using Synod.Contracts.Memory;

namespace Synod.Api.S3.Tests;

public sealed class CallBuffersTests
{
    /// <summary>After a repair, the registers keep a long record in the frame in which it has arrived.</summary>
    [Fact]
    public async Task An_inline_content_is_sent_without_a_release_of_the_memory_of_its_record()
    {
        var record = LentMemory.Rent(200_000);
        record.Span.Fill(7);
        using (var buffers = new CallBuffers(new TransferMemory(), TimeProvider.System))
        {
            var answer = buffers.ForAnswer(record[..10], mayRefuse: false);
            await answer.LoadAsync();
            Assert.Equal(10, await answer.TakeAsync(new byte[10]));
        }

        Assert.Equal(7, record.Span[^1]);
    }
}
