using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests;

public sealed class ResponseBodyTests
{
    /// <summary>
    /// Otherwise the log would report a disconnect as a fault of the API; see <see cref="ClientGone"/>.
    /// </summary>
    [Fact]
    public void A_write_to_a_reset_stream_throws_a_connection_exception() =>
        Assert.Throws<ConnectionAbortedException>(() => new CancelledBody().Append("answer"u8));

    [Fact]
    public async Task A_long_response_is_written_completely()
    {
        var pipe = new Pipe(new PipeOptions(minimumSegmentSize: 16));
        var bytes = Enumerable.Range(0, 10_000).Select(number => (byte)number).ToArray();
        pipe.Writer.Append(bytes);
        await pipe.Writer.CompleteAsync();
        using var copy = new MemoryStream();
        await pipe.Reader.CopyToAsync(copy);
        Assert.Equal(bytes, copy.ToArray());
    }

    /// <summary>Behaves like Kestrel's response body after the client has reset the stream.</summary>
    internal sealed class CancelledBody : PipeWriter
    {
        public override void Advance(int bytes) => Assert.Equal(0, bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => default;

        public override Span<byte> GetSpan(int sizeHint = 0) => default;

        public override void CancelPendingFlush()
        {
        }

        public override void Complete(Exception? exception = null)
        {
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => default;
    }
}
