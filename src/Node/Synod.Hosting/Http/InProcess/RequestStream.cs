using System.IO.Pipelines;

namespace Synod.Hosting.Http.InProcess;

/// <summary>
/// The body of a request, as its client writes it. A client can still write after the request was aborted. It then gets
/// an <see cref="IOException"/>, as from a socket.
/// </summary>
internal sealed class RequestStream(PipeWriter pipe) : SequentialStream
{
    public override bool CanWrite => true;

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await pipe.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException completed)
        {
            throw new IOException("the request has ended", completed);
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer, offset, count).GetAwaiter().GetResult();
}
